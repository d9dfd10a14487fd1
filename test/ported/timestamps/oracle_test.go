package main

import (
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/store/etcdstore"
)

// A leader that has not noticed the end of its term cannot move the window of the next one.
func TestNothingIsHandedOutAfterTheTerm(t *testing.T) {
	t.Parallel()
	client, err := clientv3.New(clientv3.Config{Endpoints: etcdtest.New(t, etcdtest.Options{}).Endpoints()})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	st, err := etcdstore.New(t.Context(), client, "timestamps/")
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	m, err := tenure.Join(t.Context(), st, tenure.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	term, err := m.Campaign(t.Context(), "oracle", tenure.CampaignOptions{})
	if err != nil {
		t.Fatal(err)
	}
	o := &oracle{client: client, st: st}
	if err := o.reserve(t.Context(), term); err != nil {
		t.Errorf("refused in its term: %v", err)
	}
	if _, ok := o.next(); !ok {
		t.Error("no timestamp in the term")
	}
	if err := term.Resign(t.Context()); err != nil {
		t.Fatal(err)
	}
	if o.reserve(t.Context(), term) == nil {
		t.Error("reserved after the term")
	}
	if timestamp, ok := o.next(); ok {
		t.Errorf("handed out %d after the term", timestamp)
	}
}
