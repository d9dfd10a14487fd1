//go:build unix

package kubestore

import (
	"bytes"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

func TestSilentConnectionsAreLeft(t *testing.T) {
	round.Also(t, "stores/kube")
	testenv.Representative(t, false) // it waits for most of a minute; the tests of Consul and S3 stand for it
	t.Parallel()
	opts, conf := Options{Namespace: namespace(t, "")}, config(t, kubetest.Admin)
	balancer := testenv.ProxyTo(t, strings.TrimPrefix(conf.Host, "https://"))
	conf.Host = "https://" + balancer.Addr
	st, err := Open(t.Context(), conf, opts)
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, st)
	testenv.Check(t, operatetest.OutlivesSilence(t.Context(), t, st, open(t, kubetest.Admin, opts), balancer.Silence))

	// Heartbeats also show changes. Only the watch brings one into the mirror.
	other := open(t, kubetest.Admin, opts)
	_, err = other.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put("later", nil, store.NoLease)}})
	testenv.Check(t, err)
	testenv.Eventually(t, "a notification", func() bool {
		stored, _, err := other.objects.Load(t.Context(), regstore.Book)
		mirrored, _, _ := st.objects.Peek(regstore.Book)
		return err == nil && bytes.Equal(mirrored, stored)
	})
}
