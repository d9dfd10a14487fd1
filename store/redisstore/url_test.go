package redisstore

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/redistest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestAnExplicitNumberOfReplicasStays(t *testing.T) {
	t.Parallel()
	for param, want := range map[string]Options{"": {}, "&replicas=0": {NoReplicas: true}, "&replicas=2": {Replicas: 2}} {
		if _, got, err := parseURL("redis://sentinel/?master_name=main" + param); err != nil || got != want {
			t.Errorf("%q: got %+v, %v; want %+v", param, got, err, want)
		}
	}
}

func TestOnlyReadersMayOmitTheName(t *testing.T) {
	t.Parallel()
	server := redistest.New(t)
	url := "redis://" + server.Addr() + "/"
	if _, err := OpenURL(t.Context(), url); !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), "key=tenure") {
		t.Errorf("got %v, want a refusal", err)
	}
	reader, _, err := storeurl.Options{ReadOnly: true}.Open(t.Context(), url, Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, reader)
	_, err = reader.List(t.Context(), store.Keys("k"))
	testenv.Check(t, err)
	if keys, err := server.Do(t.Context(), "DBSIZE"); err != nil || keys != ":0\r\n" {
		t.Errorf("a reader has created the store: %q, %v", keys, err)
	}

	writer, err := OpenURL(t.Context(), url+"?key=tenure&accept=data-loss")
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, writer)
	_, err = writer.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
	testenv.Check(t, err)
	if l, err := reader.List(t.Context(), store.Keys("k")); err != nil || len(l.Entries) != 1 {
		t.Errorf("the reader sees %+v, %v", l, err)
	}
}

func TestAWrongURLSaysWhatToDo(t *testing.T) {
	t.Parallel()
	check := func(url string, err error, says string) {
		if !errors.Is(err, store.ErrInvalid) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want %q", url, err, says)
		}
	}
	for url, says := range map[string]string{
		"redis://127.0.0.1:1/?cacert=ca.pem":              "use rediss://",
		"rediss://127.0.0.1:1/?cacert=missing.pem":        "missing.pem",
		"rediss://127.0.0.1:1/?cacert=a&skip_verify=true": "remove one",
		"rediss://127.0.0.1:1/?cert=a.pem&key=a-key.pem":  "certkey=FILE",
		"unix://run/redis.sock":                           "absolute path",
		"redis://127.0.0.1,127.0.0.2/":                    "addr=",
		"redis://:s3cret/x@h":                             "%2F",
		"redis://127.0.0.1:1/?name=a&accept=yes":          "its only value is data-loss",
	} {
		_, err := OpenURL(t.Context(), url)
		check(url, err, says)
	}
	for url, says := range map[string]string{
		"redis://127.0.0.1:1/?key=jobs": "OpenURL", "valkey://127.0.0.1:1": "OpenURL", "redis+unix:///s": "OpenURL", "rediss://127.0.0.1:1?cacert=a": "OpenURL",
		"redis://:s3cret/x@h": "%2F", "redis://:1/s3cret@h": "%2F", "redis://:a@b?s3cret@h": "%3F", "redis://:1#s3cret@h": "%23",
	} {
		_, err := parseClientURL(url)
		check(url, err, says)
	}
}

func TestFileNamesBecomeAbsolute(t *testing.T) {
	t.Parallel()
	spelled, err := storeurl.Spell("Valkeys://127.0.0.1:1/?key=a&cacert=ca.pem", Driver())
	u, _ := parseText(spelled)
	if err != nil || u.Scheme != "rediss" || u.Query().Get("key") != "a" || !filepath.IsAbs(u.Query().Get("cacert")) {
		t.Errorf("got %q, %v", spelled, err)
	}
}

// FuzzURL puts a password with any characters into a URL with any end.
func FuzzURL(f *testing.F) {
	for _, end := range []string{"h", "h:1/2?key=a&replicas=1", "h?master_name=m&addr=b:1", "h?cacert=a b#c", "/s?db=x", "%zz"} {
		f.Add(uint8(len(end)), "a/", end)
		f.Add(uint8(1), "", end)
	}
	f.Fuzz(func(t *testing.T, scheme uint8, begin, end string) {
		const secret = "s3cret"
		schemes := Driver().Schemes
		url := schemes[int(scheme)%len(schemes)] + "://user:" + begin + secret + "@" + end
		spelled, err := storeurl.Spell(url, Driver())
		if again, _ := storeurl.Spell(spelled, Driver()); err != nil || again != spelled {
			t.Fatalf("%q is %q, %v, and that %q", url, spelled, err, again)
		}
		_, err = parseClientURL(url)
		if !strings.Contains(url, "cert") { // reads no files
			_, _, refused := parseURL(spelled)
			err = errors.Join(err, refused)
		}
		if err != nil && strings.Contains(err.Error(), secret) && !strings.Contains(begin+" "+end, secret) {
			t.Errorf("%q: %v", url, err)
		}
	})
}

// The command opens stores through the driver. "tenure verify" and "tenure cron" warn by this capability.
func TestEachFormOfTheDriverReportsTheWaitAfterAFailover(t *testing.T) {
	t.Parallel()
	url := "redis://" + redistest.New(t).Addr() + "/"
	for _, query := range []string{"?key=tenure", "?name=shop"} {
		st, err := storeurl.Open(t.Context(), url+query, Driver())
		testenv.Check(t, err)
		testenv.CloseAtEnd(t, st)
		if !st.Capabilities().FailoverWait {
			t.Errorf("%q: FailoverWait is false", query)
		}
	}
}
