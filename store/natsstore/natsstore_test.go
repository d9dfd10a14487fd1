package natsstore

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/registerstest"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestDriver(t *testing.T) {
	t.Parallel()
	url := address(t)
	registerstest.Run(t, clustertest.OverRegisters(),
		func(ctx context.Context, name string) (regstore.Registers, error) {
			return connect(ctx, url, Options{Name: name})
		},
		func(ctx context.Context, name string) (*Store, error) { return Open(ctx, url, Options{Name: name}) })
}

// An error of Open says what is wrong and what helps, and never has the password.
func TestOpenIsRefused(t *testing.T) {
	t.Parallel()
	locked := natstest.New(t, 1, "authorization {user: u, password: right}")
	conn, err := nats.Connect(address(t))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	client, err := jetstream.New(conn)
	if err != nil {
		t.Fatal(err)
	}
	for name, history := range map[string]uint8{"direct": 1, "history": 5} { // as "nats kv add" makes them
		if _, err := client.CreateKeyValue(t.Context(), jetstream.KeyValueConfig{Bucket: name, History: history}); err != nil {
			t.Fatal(err)
		}
	}
	aging := jetstream.StreamConfig{Name: "KV_aging", Subjects: []string{"$KV.aging.>"}, MaxMsgsPerSubject: 1, MaxAge: time.Minute}
	if _, err := client.CreateStream(t.Context(), aging); err != nil {
		t.Fatal(err)
	}
	for says, c := range map[string]struct {
		url  string
		opts Options
		is   error
	}{
		"Authorization Violation":    {strings.Replace(locked.URL(), "nats://", "nats://u:s3cret@", 1), Options{}, store.ErrDenied},
		"invalid name of a store":    {address(t), Options{Name: "a b"}, store.ErrInvalid},
		"keeps 5 values of each key": {address(t), Options{Name: "history"}, store.ErrInvalid},
		"allows direct reads":        {address(t), Options{Name: "direct"}, store.ErrInvalid},
		"(max_age)":                  {address(t), Options{Name: "aging"}, store.ErrInvalid},
		"no servers available":       {"nats://127.0.0.1:1", Options{}, store.ErrUnavailable},
	} {
		s, err := Open(t.Context(), c.url, c.opts)
		if err == nil {
			t.Errorf("%s: opened", says)
			_ = s.Close() // it should not be open
			continue
		}
		if !errors.Is(err, c.is) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("got %v, want %v that says %q", err, c.is, says)
		}
	}
}
