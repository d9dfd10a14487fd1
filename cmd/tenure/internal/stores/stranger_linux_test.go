package stores

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/storeenv"
	"github.com/tenure-go/tenure/store"
)

// A store that looks new may be a stranger at a stale address. The test is not parallel, because it replaces the process's resolver.
func TestDriversLeaveAnAddressThatDNSHasDropped(t *testing.T) {
	testenv.Slow(t)
	var zone sync.Map // from name to address
	usual := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = usual })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go answerQuery(server, &zone)
		return client, nil
	}}
	for _, kind := range []storeenv.Kind{
		storeenv.Etcd, storeenv.Postgres, storeenv.Redis, storeenv.RedisFull, storeenv.NATS, storeenv.Consul, storeenv.MySQL, storeenv.S3,
	} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			s, name := storeenv.Shared(t, kind), string(kind)+".test"
			old, other := s.Link(), s.Link()
			forward(t, strings.Replace(old.Proxy.Addr, "127.0.0.1", "127.0.0.2", 1), other.Proxy.Addr)
			zone.Store(name+".", [4]byte{127, 0, 0, 1})
			url := strings.ReplaceAll(old.URL, "127.0.0.1", name)
			if kind == storeenv.MySQL {
				url += "&ssl-mode=DISABLED"
			}
			st, err := OpenToWrite(t.Context(), url)
			testenv.Check(t, err)
			testenv.CloseAtEnd(t, st)
			write := func() bool {
				_, err := st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("k", nil, store.NoLease)}})
				return err == nil
			}
			testenv.Eventually(t, "a commit", write)
			zone.Store(name+".", [4]byte{127, 0, 0, 2})
			testenv.Eventually(t, "a commit at the new address only", func() bool { return write() && !old.Proxy.Connected() })
		})
	}
}

// answerQuery answers one DNS query on a stream.
func answerQuery(conn net.Conn, zone *sync.Map) {
	defer conn.Close()
	var m dnsmessage.Message
	query := make([]byte, 512)
	n, _ := conn.Read(query)
	if n < 2 || m.Unpack(query[2:n]) != nil {
		return
	}
	m.Response, m.Authoritative, m.Additionals = true, true, nil
	q := m.Questions[0]
	found, _ := zone.Load(q.Name.String())
	if ip, ok := found.([4]byte); ok && q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: ip}}}
	}
	reply, _ := m.Pack()
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
}

// forward passes the connections to one address on to another, until the test ends.
func forward(t *testing.T, from, to string) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", from)
	testenv.Check(t, err)
	var running sync.WaitGroup
	t.Cleanup(func() { _ = listener.Close(); running.Wait() })
	pass := func(dst, src net.Conn) { _, _ = io.Copy(dst, src); _ = dst.Close() }
	running.Go(func() {
		for {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			out, err := new(net.Dialer).DialContext(t.Context(), "tcp", to)
			if err != nil {
				_ = in.Close()
				continue
			}
			running.Go(func() { pass(in, out) })
			running.Go(func() { pass(out, in) })
		}
	})
}
