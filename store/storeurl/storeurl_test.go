package storeurl_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/memstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

// failing returns a driver whose Open returns the error that fail makes of the URL.
func failing(scheme string, fail func(url string) error) storeurl.Driver {
	return storeurl.Driver{Schemes: []string{scheme}, Form: scheme + "://HOST", Open: func(_ context.Context, url string, _ storeurl.Options) (store.Store, error) {
		return nil, fail(url)
	}}
}

func TestFromEnv(t *testing.T) {
	st := memstore.New()
	defer func() { _ = st.Close() }()
	var got string
	drivers := []storeurl.Driver{
		failing("away", func(string) error { return store.ErrUnavailable }),
		failing("wrong", func(string) error { return errors.New("no such parameter") }),
		{Schemes: []string{"good"}, Form: "good://HOST", Open: func(_ context.Context, url string, _ storeurl.Options) (store.Store, error) {
			got = url
			return st, nil
		}},
	}
	t.Setenv(storeurl.Env, "\ufeff\"GOOD://Host\"\r\n")
	if opened, err := storeurl.FromEnv(t.Context(), drivers...); err != nil || opened != store.Store(st) || got != "good://Host" {
		t.Errorf("opened %q: %v", got, err)
	}
	for url, want := range map[string]struct {
		kind error
		text string
	}{
		" ":          {store.ErrInvalid, "TENURE_STORE is not set: want away://HOST, wrong://HOST or good://HOST"},
		"zk://h":     {store.ErrInvalid, `store "zk://h": unknown scheme: want away://HOST, wrong://HOST or good://HOST`},
		"wrong://h":  {store.ErrInvalid, `store "wrong://h": no such parameter`},
		"away://u@h": {store.ErrUnavailable, `store "away://u@h": store: unavailable`},
	} {
		t.Setenv(storeurl.Env, url)
		_, err := storeurl.FromEnv(t.Context(), drivers...)
		if !errors.Is(err, want.kind) || errors.Is(err, store.ErrInvalid) && errors.Is(err, store.ErrUnavailable) || err.Error() != want.text {
			t.Errorf("%q: got %v, want %v: %s", url, err, want.kind, want.text)
		}
	}
}

func TestRedacted(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"postgres://u@h/d":                        "postgres://u@h/d",
		"sqlite:/a:b@c":                           "sqlite:/a:b@c",
		"postgres://u:se@cr/et@h/d":               "postgres://u:xxxxx@h/d",
		"u:secret@h/d":                            "u:xxxxx@h/d",
		"tls://secret@h":                          "tls://xxxxx@h",
		"nats://secret@h":                         "nats://xxxxx@h",
		"redis://h/?db=1&sentinel_password=s@t&b": "redis://h/?db=1&sentinel_password=xxxxx",
		"redis://[::1]:6379?password=s@t":         "redis://[::1]:6379?password=xxxxx",
		"redis://h?cert=C:a.pem&password=s@t":     "redis://h?cert=C:a.pem&password=xxxxx",
		"host=h password=secret dbname=d":         "host=h password=xxxxx dbname=d",
		`password = 'a b\' ://c' host=h`:          "password = xxxxx host=h",
		`"host=h sslpassword=a\ b"`:               `"host=h sslpassword=xxxxx"`,
		"postgres:host=h password=secret":         "postgres:host=h password=xxxxx",
		"Host=h;Username=u;Password=secret":       "Host=h;Username=u;Password=xxxxx",
	} {
		if got := storeurl.Redacted(text); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
	}
}

func TestAnErrorShowsNoPieceOfAPassword(t *testing.T) {
	t.Parallel()
	d := failing("db", func(url string) error { // as a client that ends the password at the first "@"
		_, host, _ := strings.Cut(url, "@")
		return fmt.Errorf("%w: cannot look up %s", store.ErrUnavailable, host)
	})
	_, err := storeurl.Open(t.Context(), "db://u:Open@Sesame/Now!@host", d)
	if want := `store "db://u:xxxxx@host": store: unavailable: cannot look up xxxxx/xxxxx@host`; !errors.Is(err, store.ErrUnavailable) || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func FuzzRedacted(f *testing.F) {
	f.Add("etcd", "app", "s3cret", "etcd-1:2379/p")
	f.Add("etcds", "a@b", "p:a@s/s?w#d", "h?cacert=x")
	f.Add("zk", "", "://@", "")
	f.Add("0", "app", " pass=", "h")
	f.Add("redis", "app", "a?password=b", "h")
	f.Add("redis", "who?", "a&password=b", "h")
	f.Add("redis", "[app]", "a&password=b", "h")
	f.Fuzz(func(t *testing.T, scheme, user, password, host string) {
		const mark = "S3CRET"
		if strings.Contains(scheme+user+host, mark) || strings.ContainsAny(scheme+user, ":/=") || scheme == "sqlite" {
			t.Skip("no password is there")
		}
		quoted := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(password)
		for _, text := range []string{
			scheme + "://" + user + ":" + mark + password + mark + "@" + host,
			"user=app password='" + mark + quoted + mark + "' host=h",
		} {
			if shown := storeurl.Redacted(text); strings.Contains(shown, mark) {
				t.Errorf("%q is shown as %q", text, shown)
			}
		}
	})
}
