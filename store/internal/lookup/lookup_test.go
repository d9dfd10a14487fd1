package lookup

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// reply is what a name server does with one lookup. Without an address, the name does not exist.
type reply struct {
	after     time.Duration
	addresses string
}

// resolver expects one lookup for each reply.
func resolver(t *testing.T, replies ...reply) *Resolver {
	r := &Resolver{ask: func(ctx context.Context, host string) (found []net.IPAddr, _ error) {
		next := replies[0]
		replies = replies[1:]
		select {
		case <-time.After(next.after):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		for address := range strings.FieldsSeq(next.addresses) {
			found = append(found, net.IPAddr{IP: net.ParseIP(address)})
		}
		if found == nil {
			return nil, &net.DNSError{Name: host, Err: "no such host", IsNotFound: true}
		}
		return found, nil
	}}
	t.Cleanup(r.Close)
	return r
}

func TestWhatEachAttemptGets(t *testing.T) {
	const (
		first, second = "192.0.2.1", "192.0.2.2"
		late, gone    = "lookup db: no answer in time", "lookup db: no such host"
		slow          = 5 * time.Second
	)
	for name, c := range map[string]struct {
		replies []reply
		pause   time.Duration // between attempts of 3 s
		want    []string
	}{
		"the running lookup":            {[]reply{{slow, first}}, 0, []string{late, first}},
		"the answer that came too late": {[]reply{{slow, first}, {slow, first}}, slow, []string{late, first}},
		"a quick failover at once":      {[]reply{{0, first}, {overdue / 2, second}}, 0, []string{first, second}},
		"a slow failover a lookup late": {[]reply{{0, first}, {slow, second}, {slow, second}}, slow, []string{first, first, second}},
		"the same error each time":      {[]reply{{time.Hour, first}}, 0, []string{late, late, late}},
		"no old answer":                 {[]reply{{0, first}, {slow, second}}, recent, []string{first, late}},
		"no address of a removed name":  {[]reply{{0, first}, {0, ""}, {slow, ""}}, 0, []string{first, gone, late}},
		"a new lookup after the limit":  {[]reply{{time.Hour, first}, {0, second}}, limit, []string{late, second}},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := resolver(t, c.replies...)
			for i, want := range c.want {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				got, err := r.Host(ctx, "db")
				cancel()
				if err != nil {
					got = []string{err.Error()}
				}
				if got[0] != want {
					t.Errorf("%s: attempt %d got %q; want %q", name, i, got, want)
				}
				time.Sleep(c.pause) // of virtual time
			}
		})
	}
}

func TestCloseEndsAllLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := resolver(t, reply{time.Hour, ""}), time.Now()
		time.AfterFunc(time.Second, r.Close)
		for _, want := range []error{context.Canceled, net.ErrClosed} {
			if _, err := r.Host(t.Context(), "db"); !errors.Is(err, want) || time.Since(began) != time.Second {
				t.Errorf("got %v after %v; want %v", err, time.Since(began), want)
			}
		}
	})
}

func TestDialPassesDeadAddressesAndLeavesOneConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		winner, _ := net.Pipe()
		loser, peer := net.Pipe()
		dial := resolver(t, reply{0, "192.0.2.1 2001:db8::1 192.0.2.3"}).Dial(func(ctx context.Context, _, address string) (net.Conn, error) {
			switch address {
			case "[2001:db8::1]:1":
				<-ctx.Done()
				return loser, nil
			case "192.0.2.3:1":
				return winner, nil
			}
			return nil, errors.New("refused")
		})
		began := time.Now()
		if conn, err := dial(t.Context(), "tcp", "db:1"); conn != winner || time.Since(began) != stagger {
			t.Errorf("got %v, %v after %v", conn, err, time.Since(began))
		}
		if _, err := peer.Read(nil); !errors.Is(err, io.EOF) {
			t.Errorf("the late connection: %v", err)
		}
	})
}
