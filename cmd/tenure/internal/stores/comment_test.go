//go:build unix

package stores

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestACommentMakesNoStoreButKeepsOneWithData(t *testing.T) {
	t.Parallel()
	for _, kind := range []storeenv.Kind{storeenv.SQLite, storeenv.Etcd, storeenv.Postgres, storeenv.Redis} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			url := storeenv.Shared(t, kind).URL
			if kind == storeenv.Redis { // the comment must follow the key
				url = strings.Replace(storeenv.Strict(url), "?", "?accept=data-loss&", 1)
			}
			url += "  # production"
			ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
			defer cancel()
			for range 2 { // systemd starts a refused member again
				if _, err := OpenToWrite(ctx, url); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "alone on its line") {
					t.Fatalf("an empty store: %v", err)
				}
			}

			released, err := storeurl.Open(ctx, url, Drivers...)
			must(t, err)
			testenv.CloseAtEnd(t, released)
			m, err := tenure.Join(ctx, released, tenure.Options{TTL: testenv.Patience, History: true})
			must(t, err)
			_, err = m.Campaign(ctx, "web", tenure.CampaignOptions{})
			must(t, errors.Join(err, m.Close()))

			var warning string
			must(t, checkStrayText(ctx, url, func(message string) { warning = message }))
			st, err := OpenToWrite(ctx, url)
			must(t, err)
			testenv.CloseAtEnd(t, st)
			found, err := st.List(ctx, store.Prefix(""))
			if len(found.Entries) == 0 || !strings.Contains(warning, "tenure move") {
				t.Errorf("a store with data has %d keys, %v; the warning is %q", len(found.Entries), err, warning)
			}
		})
	}
}

func TestOnlyTheRestOfALineCountsAsAComment(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]bool{
		"etcd://h/p  # ask ops@example.com":      true,
		"etcd://h/p#production":                  true,
		"etcd://h/p\t; production":               true,
		"etcd://h/p // production":               true,
		"etcd://h/p / production":                true, // as Absolute spells it
		"etcd://h/p FLAGS=-q":                    true,
		"etcd://h/${APP}":                        true,
		"redis://h/?name=$APP":                   true,
		"postgres://u:se$Cret@h/d":               false,
		"postgres://h/d?password=se$Cret":        false,
		"etcd://h/p;":                            true,
		`etcd://h/p"`:                            true,
		"postgres://u:secret@h/d?schema=s#main":  true,
		"postgres://h/d?password=secret# main":   true,
		"redis://h/?name=n #production":          true,
		"sqlite:/x# production":                  true,
		"sqlite:/x.db#production":                true,
		"'etcd://h/my own%20%23%201'\r\n":        false,
		"postgres://u:secret#1@h/d":              false,
		"postgres://h/d?password=secret#1;":      false,
		"postgres://h/d?options=-c work_mem=1MB": false,
		"redis://h/?name=n# production":          false,
		"sqlite:/my app/C#/x.db":                 false,
	} {
		if got := hasComment(storeurl.Clean(url)); got != want {
			t.Errorf("%q: got %v", url, got)
		}
	}
}

func TestAURLWithACommentOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	_, err := OpenToWrite(t.Context(), "postgres://app:secret@127.0.0.1:1/app?schema=s # production")
	if !Away(err) || !strings.Contains(err.Error(), "comment") || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v", err)
	}
}
