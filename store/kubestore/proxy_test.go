package kubestore

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// A proxy that has lost its route answers by itself. Its answer says nothing about the store.
func TestAnswersOfAProxyAreAnOutage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		code       int
		kind, body string
	}{
		"404 as text":            {http.StatusNotFound, "text/plain", "no route"},
		"409 as text":            {http.StatusConflict, "text/plain", "no route"},
		"404 for the whole path": {http.StatusNotFound, "application/json", `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","details":{},"code":404}`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", c.kind)
				w.WriteHeader(c.code)
				_, _ = w.Write([]byte(c.body)) // the client checks it
			}))
			defer proxy.Close()
			o, err := newObjects(&rest.Config{Host: proxy.URL}, Options{Namespace: "default"})
			testenv.Check(t, err)
			testenv.CloseAtEnd(t, o)
			if _, _, err := o.Load(t.Context(), "x"); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("Load: %v, want %v", err, store.ErrUnavailable)
			}
			if _, err := o.Swap(t.Context(), "x", "1 id", []byte("v")); !errors.Is(err, store.ErrUnavailable) {
				t.Errorf("Swap: %v, want %v", err, store.ErrUnavailable)
			}
		})
	}
}

// If the 404 meant that the pod is gone, the label of an earlier leader would stay, and no error would say so.
func TestA404OfAProxyIsNoMissingPod(t *testing.T) {
	t.Parallel()
	for name, pods := range map[string]string{"this pod": `[]`, "another pod": `[{"metadata": {"name": "a"}}, {"metadata": {"name": "b"}}]`} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				http.NotFound(w, r)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			items := pods
			if r.URL.Query().Has("fieldSelector") {
				items = `[{"metadata": {"name": "a"}}]`
			}
			_, _ = w.Write([]byte(`{"items": ` + items + `}`)) // the client checks it
		}))
		t.Cleanup(proxy.Close)
		_, err := LabelPod(t.Context(), &rest.Config{Host: proxy.URL}, PodLabel{Pod: "a", Key: "leader", Value: "yes"})
		if !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("the label of %s: %v, want %v", name, err, store.ErrUnavailable)
		}
	}
}
