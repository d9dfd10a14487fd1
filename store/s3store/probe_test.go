package s3store

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/internal/testenv/s3test"
	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/storeurl"
)

func TestGarageIsRefused(t *testing.T) {
	round.Only(t, "stores")
	_, err := OpenURL(t.Context(), s3test.URL(s3test.Garage(t), "jobs"))
	fails(t, err, store.ErrUnsupported, "ignores If-Match", "two members could lead")
	t.Log(err)
}

func TestTheProbeRefusesUnfitServers(t *testing.T) {
	t.Parallel()
	// ignoring repeats a write without its condition, if the server has refused it with a status.
	ignoring := func(condition string, status int) func(http.ResponseWriter, *http.Request, http.Handler) {
		return func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.Method == http.MethodPut && r.Header.Get(condition) != "" {
				look := httptest.NewRequestWithContext(r.Context(), http.MethodGet, "http://"+r.Host+r.URL.Path, nil)
				if exists := record(sign(t, look), pass).Code == http.StatusOK; exists == (status == http.StatusPreconditionFailed) {
					r.Header.Del(condition)
				}
			}
			pass.ServeHTTP(w, sign(t, r))
		}
	}
	var cache sync.Map
	for want, handle := range map[string]func(http.ResponseWriter, *http.Request, http.Handler){
		"ignores If-Match on an object that does not exist": ignoring("If-Match", http.StatusNotFound),
		"ignores If-Match with an old ETag":                 ignoring("If-Match", http.StatusPreconditionFailed),
		"ignores If-None-Match":                             ignoring("If-None-Match", http.StatusPreconditionFailed),
		"NotImplemented": func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.Method == http.MethodPut {
				refuse(w, http.StatusNotImplemented, "NotImplemented")
			} else {
				pass.ServeHTTP(w, r)
			}
		},
		"refuses If-Match with the current ETag": func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.Header.Get("If-Match") != "" {
				refuse(w, http.StatusPreconditionFailed, "PreconditionFailed")
			} else {
				pass.ServeHTTP(w, r)
			}
		},
		"does not return the last write": func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			kept := record(r, pass)
			if r.Method == http.MethodGet {
				first, _ := cache.LoadOrStore(r.URL.Path, kept)
				kept = first.(*httptest.ResponseRecorder)
			}
			replay(w, kept)
		},
	} {
		t.Run(want, func(t *testing.T) { openFails(t, at(front(t, handle)), store.ErrUnsupported, want) })
	}
}

func TestServersWithHarmlessHabitsWork(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]func(*http.Request) (status int){
		"wants ETags without quotes": func(r *http.Request) int {
			return when(strings.Contains(r.Header.Get("If-Match"), `"`), http.StatusPreconditionFailed)
		},
		"has no conditional deletion": func(r *http.Request) int {
			return when(r.Method == http.MethodDelete && r.Header.Get("If-Match") != "", http.StatusNotImplemented)
		},
		"demands a checksum": func(r *http.Request) int {
			return when(r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "", http.StatusBadRequest)
		},
	} {
		t.Run(name, func(t *testing.T) {
			st := opened(t, at(front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
				if status := refusal(r); status != 0 {
					refuse(w, status, "No")
				} else {
					pass.ServeHTTP(w, r)
				}
			})))
			lease, err := st.Grant(t.Context(), testenv.Patience)
			testenv.Check(t, err)
			testenv.Check(t, st.Revoke(t.Context(), lease.ID))
		})
	}
}

func when(applies bool, status int) int {
	if applies {
		return status
	}
	return 0
}

func TestAVersionedBucketGetsAWarning(t *testing.T) {
	t.Parallel()
	s := s3test.New(t)
	administer(t, s, http.MethodPut, "/app?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	st := opened(t, at(s.Endpoint()))
	if warning := store.Warning(st); !strings.Contains(warning, "is versioned") {
		t.Errorf("the warning is %q", warning)
	}
	lease, err := st.Grant(t.Context(), testenv.Patience)
	testenv.Check(t, err)
	testenv.Check(t, st.Revoke(t.Context(), lease.ID))

	administer(t, s, http.MethodDelete, "/app/"+st.registers.folder+"book", "")
	_, err = st.registers.Swap(t.Context(), "book", "", []byte("a")) // Amazon S3 would accept it
	fails(t, err, store.ErrDenied, "delete markers")
}

func TestARuleThatExpiresObjectsIsRefused(t *testing.T) {
	t.Parallel()
	var expires atomic.Bool
	endpoint := front(t, func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if expires.Load() {
			w.Header().Set("X-Amz-Expiration", `expiry-date="Fri, 23 Dec 2050 00:00:00 GMT", rule-id="all"`)
		}
		pass.ServeHTTP(w, r)
	})
	url := "s3://" + s3test.Bucket + "/" + at(endpoint).Name + "?endpoint=" + endpoint
	driver := Driver()
	takeSeat := func(how storeurl.Options, url string) error {
		st, err := driver.Open(t.Context(), url, how)
		if err != nil {
			return err
		}
		defer st.Close()
		lease, err := st.Grant(t.Context(), testenv.Patience)
		testenv.Check(t, err)
		_, err = st.Commit(t.Context(), store.Tx{Then: []store.Op{store.Put(keyspace.LeadersPrefix+"job", nil, lease.ID)}})
		return err
	}
	running := storeurl.Options{Frugal: true} // reopens the same client
	testenv.Check(t, takeSeat(running, url))

	expires.Store(true)
	fails(t, takeSeat(storeurl.Options{}, url), store.ErrInvalid, "lifecycle rule", "accept=data-loss")
	for range 2 {
		fails(t, takeSeat(running, url), store.ErrUnavailable, "lifecycle rule")
	}
	testenv.Check(t, takeSeat(storeurl.Options{}, url+"&accept=data-loss"))
	reader, err := driver.Open(t.Context(), url, storeurl.Options{ReadOnly: true})
	testenv.Check(t, err)
	testenv.Check(t, reader.Close())

	expires.Store(false)
	testenv.Check(t, takeSeat(running, url))
}

func TestABucketThatIsVersionedLaterGetsAWarning(t *testing.T) {
	t.Parallel()
	s := s3test.New(t)
	st := opened(t, at(s.Endpoint()))
	administer(t, s, http.MethodPut, "/app?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
	_, err := st.Grant(t.Context(), testenv.Patience)
	if warning := store.Warning(st); err != nil || !strings.Contains(warning, "is versioned") {
		t.Errorf("%v, and the warning is %q", err, warning)
	}
}
