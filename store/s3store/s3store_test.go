package s3store

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/suites/clustertest"
	"github.com/tenure-go/tenure/internal/suites/operatetest"
	"github.com/tenure-go/tenure/internal/suites/registerstest"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestDriver(t *testing.T) {
	round.Also(t, "stores/breadth")
	t.Parallel()
	endpoint := server(t).Endpoint()
	registerstest.Run(t, clustertest.Sample(clustertest.OverRegisters()),
		func(ctx context.Context, name string) (regstore.Registers, error) {
			return connect(ctx, s3test.Bucket, Options{Name: name, Endpoint: endpoint})
		},
		func(ctx context.Context, name string) (*Store, error) {
			return Open(ctx, s3test.Bucket, Options{Name: name, Endpoint: endpoint})
		})
}

// A server on files may replace an object in several steps.
func TestAnObjectNeverSeemsAbsentDuringAWrite(t *testing.T) {
	t.Parallel()
	r := opened(t, at(server(t).Endpoint())).registers
	version, err := r.Swap(t.Context(), "a", "", []byte("a"))
	testenv.Check(t, err)
	var done atomic.Bool
	var readers sync.WaitGroup
	defer readers.Wait()
	defer done.Store(true)
	for range 2 {
		readers.Go(func() {
			for !done.Load() {
				if value, _, err := r.Load(t.Context(), "a"); err != nil || string(value) != "a" {
					t.Errorf("read %q, %v", value, err)
					return
				}
			}
		})
	}
	for range 200 {
		version, err = r.Swap(t.Context(), "a", version, []byte("a"))
		testenv.Check(t, err)
	}
}

func TestSilentConnectionsAreLeft(t *testing.T) {
	t.Parallel()
	opts, balancer := at(server(t).Endpoint()), testenv.ProxyTo(t, server(t).Addr())
	other := opened(t, opts)
	opts.Endpoint = "http://" + balancer.Addr
	st := opened(t, opts)
	list := func() {
		if _, err := st.List(t.Context(), store.Keys("a")); err != nil {
			t.Error(err)
		}
	}
	testenv.Check(t, operatetest.OutlivesSilence(t.Context(), t, st, other, func() {
		var reads sync.WaitGroup
		for range 8 { // they leave idle connections
			reads.Go(list)
		}
		reads.Wait()
		list() // or a busy machine would look like a slow network
		balancer.Silence()
	}))
}

func TestAMemberLeadsAgainInAnEmptiedBucket(t *testing.T) {
	t.Parallel()
	s := s3test.New(t)
	testenv.Check(t, operatetest.LeadsAgain(t.Context(), opened(t, at(s.Endpoint())), func() {
		testenv.Check(t, s.Erase())
		testenv.Check(t, s.Run(t.Context()))
	}))
}

func TestOpenLeavesNoObject(t *testing.T) {
	t.Parallel()
	opts := at(server(t).Endpoint())
	if warning := opened(t, opts).Warning(); warning != "" {
		t.Error(warning)
	}
	if left, _ := os.ReadDir(filepath.Join(server(t).Data(), s3test.Bucket, opts.Name)); len(left) > 0 {
		t.Error(left)
	}
}

func TestReadersAndRestedStoresDoNotProbe(t *testing.T) {
	t.Parallel()
	var writes atomic.Int64
	url := s3test.URL(strings.TrimPrefix(front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method != http.MethodGet {
			writes.Add(1)
		}
		pass.ServeHTTP(w, r)
	}), "http://"), at("").Name)
	d := Driver()
	for i, c := range []struct {
		how    storeurl.Options
		probes bool
	}{{storeurl.Options{ReadOnly: true}, false}, {storeurl.Options{Frugal: true}, true}, {storeurl.Options{Frugal: true}, false}, {storeurl.Options{}, true}} {
		st, _, err := c.how.Open(t.Context(), url, d)
		testenv.Check(t, err)
		_, err = st.List(t.Context(), store.Prefix(""))
		testenv.Check(t, err)
		testenv.Check(t, st.Close())
		if n := writes.Swap(0); n > 0 != c.probes {
			t.Errorf("store %d with %+v has written %d times", i, c.how, n)
		}
	}
}
