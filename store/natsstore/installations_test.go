package natsstore

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/election/failover"
	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

// opened opens a URL until the test ends.
func opened(t *testing.T, url string) *Store {
	t.Helper()
	st, err := OpenURL(t.Context(), url)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	return st
}

// lead opens a URL, leads for a moment and closes the store. It returns the store's warning.
func lead(t *testing.T, url string) (warning string, err error) {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	st, err := OpenURL(ctx, url)
	if err != nil {
		return "", err
	}
	defer st.Close()
	return st.Warning(), tenure.Lead(ctx, st, "job", func(context.Context, tenure.Term) error { return nil })
}

func leads(t *testing.T, url, warning string) {
	t.Helper()
	if got, err := lead(t, url); err != nil || !strings.Contains(got, warning) || warning == "" && got != "" {
		t.Errorf("%s: %v, with the warning %q; want a term and the warning %q", url, err, got, warning)
	}
}

func refused(t *testing.T, url string, kind error, says string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	// A server that refuses a certificate may reset the connection before it says why. A member then tries again.
	var err error
	_ = store.Await(ctx, func(context.Context) error {
		_, err = lead(t, url)
		return err
	}, nil)
	if !errors.Is(err, kind) || errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), says) {
		t.Errorf("%s: %v; want %v that says %q", url, err, kind, says)
	}
}

// waits checks that a member gets an error after which it tries again.
func waits(t *testing.T, url, says string) {
	t.Helper()
	if _, err := lead(t, url); !errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrDenied) || !strings.Contains(err.Error(), says) {
		t.Errorf("%s: %v; want an outage that says %q", url, err, says)
	}
}

func admin(t *testing.T, url string) jetstream.JetStream {
	t.Helper()
	conn, err := nats.Connect(url, nats.Timeout(testenv.Patience))
	testenv.Check(t, err)
	t.Cleanup(conn.Close)
	client, err := jetstream.New(conn)
	testenv.Check(t, err)
	return client
}

func noStream(t *testing.T, client jetstream.JetStream, name string) {
	t.Helper()
	if _, err := client.Stream(t.Context(), "KV_"+name); !errors.Is(err, jetstream.ErrStreamNotFound) {
		t.Errorf("looking for the stream of %s: %v; want none", name, err)
	}
}

func loginAt(srv *natstest.Server, user string) string { return "nats://" + user + ":p@" + srv.Addr() }

func TestAccountsWithLimits(t *testing.T) {
	t.Parallel()
	conf := "accounts {\nplain {users: [{user: plain, password: p}]}\n"
	for name, limits := range map[string]string{
		"sized": "max_file: 100MB, max_bytes_required: true", "small": "max_file: 1MB, max_bytes_required: true",
		"streams": "max_streams: 1", "consumers": "max_consumers: 1", "full": "max_file: 10",
	} {
		conf += fmt.Sprintf("%s {jetstream {%s}, users: [{user: %[1]s, password: p}]}\n", name, limits)
	}
	srv := natstest.New(t, 1, conf+"}")[0]
	leads(t, loginAt(srv, "sized"), "")
	refused(t, loginAt(srv, "small"), store.ErrDenied, "max_file")
	waits(t, loginAt(srv, "full"), "max_file")
	refused(t, loginAt(srv, "plain"), store.ErrUnsupported, "enable JetStream in the user's account")
	leads(t, loginAt(srv, "streams"), "")
	refused(t, loginAt(srv, "streams")+"/second", store.ErrDenied, "max_streams")
	first := opened(t, loginAt(srv, "consumers"))
	waits(t, loginAt(srv, "consumers"), "max_consumers")
	second := opened(t, loginAt(srv, "consumers"))
	testenv.Check(t, first.Close())
	testenv.Eventually(t, "a term once the consumer is free", func() bool {
		return tenure.Lead(t.Context(), second, "job", func(context.Context, tenure.Term) error { return nil }) == nil
	})
}

func TestLeafNodes(t *testing.T) {
	t.Parallel()
	hub, leaf := natstest.NewLeaf(t, "edge", "")
	refused(t, leaf.URL()+"/local", store.ErrInvalid, "domain=edge")
	noStream(t, admin(t, leaf.URL()), "local")
	reader, err := Open(t.Context(), leaf.URL(), Options{Name: "local", ReadOnly: true})
	testenv.Check(t, err)
	testenv.Check(t, reader.Close())
	leads(t, leaf.URL()+"/local?domain=edge", "")
	leads(t, hub.URL()+"/far", "")
	refused(t, leaf.URL()+"/three?domain=edge&replicas=3", store.ErrInvalid, "leave out replicas")
	leads(t, leaf.URL()+"/far?domain=hub", "")
	leads(t, hub.URL()+"/far?domain=hub", "")
	noStream(t, admin(t, leaf.URL()), "far")
	noStream(t, admin(t, hub.URL()), "local")
	if _, err := lead(t, leaf.URL()+"?domain=other"); !errors.Is(err, store.ErrUnavailable) || !strings.Contains(err.Error(), `domain "other"`) {
		t.Errorf("an unknown domain: %v", err)
	}
}

// Records fill the store, and the link of the leaf node must still carry the book.
func TestASmallMaxPayloadBehindALeafNodeWithoutJetStream(t *testing.T) {
	t.Parallel()
	_, leaf := natstest.NewLeaf(t, "", "max_payload: 32KB")
	if _, ok := any(&nats.Conn{}).(jetStreamReporter); ok {
		refused(t, leaf.URL(), store.ErrUnsupported, "domain=")
	} else {
		waits(t, leaf.URL(), "domain=")
	}
	url := leaf.URL() + "?domain=hub"
	st := opened(t, url)
	var err error
	for i := 0; err == nil && i < 100; i++ {
		_, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{{Key: fmt.Sprint("record/", i), Value: make([]byte, 500)}}})
	}
	if !errors.Is(err, store.ErrTooLarge) || !strings.Contains(err.Error(), "lasting keys") {
		t.Errorf("filling the store: %v", err)
	}
	leads(t, url, "")
}

func TestStreamsOfAnAdministrator(t *testing.T) {
	t.Parallel()
	client := admin(t, address(t))
	type config = jetstream.StreamConfig
	errRisk := errors.New("refused unless accepted")
	for says, c := range map[string]struct {
		conf config
		kind error // nil: a warning
	}{
		"memory":       {config{Storage: jetstream.MemoryStorage}, errRisk},
		"discard":      {config{MaxBytes: 1 << 20}, errRisk},
		"deny_purge":   {config{DenyPurge: true}, nil},
		"persist_mode": {config{PersistMode: jetstream.AsyncPersistMode}, errRisk},
		"retention":    {config{Retention: jetstream.InterestPolicy}, store.ErrInvalid},
		"max_msgs":     {config{MaxMsgs: 3}, store.ErrInvalid},
		"no_ack":       {config{NoAck: true}, store.ErrInvalid},
		"subjects":     {config{Subjects: []string{"elsewhere"}}, store.ErrInvalid},
		"mirror":       {config{Mirror: &jetstream.StreamSource{Name: "origin"}}, store.ErrInvalid},
		"max_bytes":    {config{MaxBytes: 1000}, store.ErrUnsupported},
		"max_msg_size": {config{MaxMsgSize: 1000}, store.ErrUnsupported},
	} {
		name := client.Conn().NewInbox()[len("_INBOX."):] // random, so that only the reason has the expected word
		c.conf.Name, c.conf.MaxMsgsPerSubject = "KV_"+name, 1
		if c.conf.Subjects == nil && c.conf.Mirror == nil {
			c.conf.Subjects = []string{"$KV." + name + ".>"}
		}
		_, err := client.CreateStream(t.Context(), c.conf)
		testenv.Check(t, err)
		switch url := address(t) + "/" + name; {
		case c.kind == nil:
			leads(t, url, says)
		case errors.Is(c.kind, errRisk):
			refused(t, url, store.ErrInvalid, says)
			leads(t, url+"?accept=data-loss", "")
			reader, err := Open(t.Context(), address(t), Options{Name: name, ReadOnly: true})
			testenv.Check(t, err)
			testenv.Check(t, reader.Close())
		default:
			refused(t, url, c.kind, says)
		}
	}
}

func TestAMemberRemovesItsConsumer(t *testing.T) {
	t.Parallel()
	leads(t, address(t)+"/tidy", "")
	stream, err := admin(t, address(t)).Stream(t.Context(), "KV_tidy")
	testenv.Check(t, err)
	for ended := time.Now(); stream.CachedInfo().State.Consumers > 0; {
		if time.Since(ended) > abandonTime*8/10 {
			t.Fatal("the consumer is left until the server removes it")
		}
		_, err = stream.Info(t.Context())
		testenv.Check(t, err)
	}
}

// The subjects that docs/stores/nats.md lists for a member. A reader needs the first two.
var rights = []string{
	"$JS.API.STREAM.INFO.KV_NAME", "$JS.API.STREAM.MSG.GET.KV_NAME", "$JS.API.STREAM.CREATE.KV_NAME", "$JS.API.STREAM.PURGE.KV_NAME",
	"$JS.API.CONSUMER.CREATE.KV_NAME.*", "$JS.API.CONSUMER.MSG.NEXT.KV_NAME.*", "$KV.NAME.>", "$JS.API.CONSUMER.DELETE.KV_NAME.*",
}

func userWith(name, inbox string, publish ...string) string {
	return fmt.Sprintf(`{user: %s, password: p, permissions: {subscribe: [%q], publish: ["%s"]}}`+"\n", name, inbox, strings.Join(publish, `", "`))
}

func TestAMemberNeedsExactlyTheListedSubjects(t *testing.T) {
	t.Parallel()
	users := userWith("admin", ">", ">") + userWith("member", "_INBOX.>", rights...) + userWith("private", "_IN.app.>", rights...)
	for i := range rights {
		users += userWith(fmt.Sprint("lacks", i), "_INBOX.>", append(rights[:i:i], rights[i+1:]...)...)
	}
	srv := natstest.New(t, 1, "authorization {timeout: 60, users: ["+users+"]}")[0]
	last := len(rights) - 1
	for i, right := range rights[:last] {
		refused(t, loginAt(srv, fmt.Sprint("lacks", i))+"/NAME", store.ErrDenied, right)
	}
	refused(t, loginAt(srv, "private")+"/NAME", store.ErrDenied, "inbox_prefix=")
	noStream(t, admin(t, loginAt(srv, "admin")), "NAME")
	leads(t, loginAt(srv, "member")+"/NAME", "")
	leads(t, loginAt(srv, "private")+"/NAME?inbox_prefix=_IN.app", "")
	leads(t, loginAt(srv, fmt.Sprint("lacks", last))+"/NAME", rights[last])

	// The check of the rights neither writes nor purges.
	state := func() jetstream.StreamState {
		stream, err := admin(t, loginAt(srv, "admin")).Stream(t.Context(), "KV_NAME")
		testenv.Check(t, err)
		return stream.CachedInfo().State
	}
	before := state()
	opened(t, loginAt(srv, "member")+"/NAME")
	if after := state(); after.LastSeq != before.LastSeq || after.Msgs != before.Msgs {
		t.Errorf("Open has changed the stream from %+v to %+v", before, after)
	}
}

func TestAReaderMakesNoStreamAndSeesItAppear(t *testing.T) {
	t.Parallel()
	srv := natstest.New(t, 1, "authorization {timeout: 60, users: ["+userWith("admin", ">", ">")+userWith("reader", "_INBOX.>", rights[:2]...)+"]}")[0]
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	r, err := connect(ctx, loginAt(srv, "reader"), Options{Name: "NAME", ReadOnly: true})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	st, _, err := storeurl.Options{ReadOnly: true}.Open(ctx, loginAt(srv, "admin")+"/NAME", Driver())
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	if l, err := st.List(ctx, store.Prefix("")); err != nil || len(l.Entries) > 0 {
		t.Errorf("a missing store: %v, %v", l, err)
	}
	if _, err := st.Grant(ctx, time.Minute); !errors.Is(err, store.ErrUnsupported) {
		t.Errorf("a write: %v", err)
	}
	noStream(t, admin(t, loginAt(srv, "admin")), "NAME")
	leads(t, loginAt(srv, "admin")+"/NAME", "")
	if _, version, err := r.Next(ctx, "book", ""); err != nil || version == "" {
		t.Errorf("waiting for the book: version %q, %v", version, err)
	}
}

func TestTLS(t *testing.T) {
	t.Parallel()
	certs, err := testenv.NewCerts(t.TempDir())
	testenv.Check(t, err)
	srv := natstest.New(t, 1, fmt.Sprintf("tls {cert_file: %q, key_file: %q, ca_file: %q, verify: true, timeout: 60}", certs.Server, certs.ServerKey, certs.CA))[0]
	url := "tls://" + srv.Addr()
	trusting := url + "?cacert=" + certs.CA
	leads(t, trusting+"&cert="+certs.Client+"&certkey="+certs.ClientKey, "")
	leads(t, trusting+"&cert="+certs.Client+"&key="+certs.ClientKey, "")
	refused(t, url, store.ErrDenied, "cacert=")
	refused(t, trusting, store.ErrDenied, "certkey=")
	refused(t, strings.Replace(address(t), "nats", "TLS", 1), store.ErrInvalid, "has no TLS")
	refused(t, address(t)+"?creds="+certs.CA+".missing", store.ErrInvalid, ".missing")
}

func TestOpenKeepsItsStoreAndWarnsOfTheRestOfAURL(t *testing.T) {
	t.Parallel()
	for rest, warns := range map[string]bool{"/ignored": true, "?replicas=3": true, "/kept": false, "/": false} {
		st, err := Open(t.Context(), address(t)+rest, Options{Name: "kept"})
		testenv.Check(t, err)
		if strings.Contains(st.Warning(), "OpenURL") != warns {
			t.Errorf("%s: the warning is %q", rest, st.Warning())
		}
		testenv.Check(t, st.Close())
	}
	noStream(t, admin(t, address(t)), "ignored")
	if _, err := Open(t.Context(), "nats://u:s3cret%@127.0.0.1:1", Options{}); !errors.Is(err, store.ErrInvalid) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("a password that is not escaped: %v", err)
	}
}

func TestAClusterKeepsThreeCopiesOrWarns(t *testing.T) {
	t.Parallel()
	srv := natstest.New(t, 3, "")[0]
	for rest, warns := range map[string]bool{"/three": false, "/one?replicas=1": true} {
		ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
		testenv.Check(t, store.Await(ctx, func(context.Context) error { // the servers may not know each other yet
			warning, err := lead(t, srv.URL()+rest)
			if err == nil && strings.Contains(warning, "--replicas 3") != warns {
				t.Errorf("%s: the warning is %q", rest, warning)
			}
			return err
		}, nil))
		cancel()
	}
}

func TestNoTermBeginsInAStreamThatWasEditedToForget(t *testing.T) {
	t.Parallel()
	st, err := Open(t.Context(), address(t), Options{Name: "edited"})
	testenv.Check(t, err)
	defer st.Close()
	js := admin(t, address(t))
	stream, err := js.Stream(t.Context(), "KV_edited")
	testenv.Check(t, err)
	conf := stream.CachedInfo().Config
	conf.MaxAge = time.Hour
	_, err = js.UpdateStream(t.Context(), conf)
	testenv.Check(t, err)
	st.settings.Expire()
	testenv.Eventually(t, "the store warns", func() bool { return strings.Contains(st.Warning(), "max_age") })
	lease, err := st.Grant(t.Context(), time.Minute)
	testenv.Check(t, err)
	_, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.LeadersPrefix+"job", nil, lease.ID)}})
	if _, refused := errors.AsType[*failover.RiskError](err); !refused {
		t.Errorf("taking a seat returned %v, want a refusal", err)
	}
}
