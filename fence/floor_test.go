package fence_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/internal/paused"
	"github.com/tenure-go/tenure/fence/internal/recount"
	"github.com/tenure-go/tenure/internal/testenv"
)

// ownMarks are a user's marks, which know no epochs.
type ownMarks map[string]tenure.Token

func (m ownMarks) Raise(_ context.Context, t fence.Term) error {
	if m[t.Election] > t.Token {
		return fence.ErrStale
	}
	m[t.Election] = t.Token
	return nil
}

func groupGate(t *testing.T, marks fence.Marks) *fence.Gate {
	g, err := fence.NewGate(marks, fence.GateOptions{Elections: recount.Groups("")})
	testenv.Check(t, err)
	return g
}

func nothing(context.Context) error { return nil }

func TestFencesRefuseTheHoldersOfAnEarlierCount(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	ctx, marks, file := t.Context(), paused.Folder(t), filepath.Join(paused.Folder(t), "file")
	kept, running := ownMarks{}, groupGate(t, ownMarks{})
	handler := groupGate(t, fence.FileMarks(paused.Folder(t))).Handler(http.NotFoundHandler())
	server := httptest.NewServer(handler)
	defer server.Close()
	for name, try := range map[string]func(fence.Term) error{
		"FileMarks":            func(term fence.Term) error { return fence.FileMarks(marks).Raise(ctx, term) },
		"WriteFile":            func(term fence.Term) error { return fence.WriteFile(ctx, file, strings.NewReader("x"), 0o600, term) },
		"own marks":            func(term fence.Term) error { return running.Do(ctx, term, nothing) },
		"own marks, restarted": func(term fence.Term) error { return groupGate(t, kept).Do(ctx, term, nothing) },
		"HTTP": func(term fence.Term) error {
			req, err := http.NewRequestWithContext(ctx, http.MethodGet, server.URL, nil)
			testenv.Check(t, err)
			res, err := fence.Transport(server.Client().Transport, term).RoundTrip(req)
			testenv.Check(t, err)
			testenv.Check(t, res.Body.Close())
			if res.StatusCode == http.StatusPreconditionFailed {
				return fence.ErrStale
			} else if res.StatusCode != http.StatusNotFound {
				return errors.New(res.Status)
			}
			return nil
		},
	} {
		if err := recount.Check("", name != "own marks, restarted", try); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	// Programs that know no floors look only at the mark of their shard.
	if mark, err := os.ReadFile(filepath.Join(marks, "orders%2f3")); string(mark) != "30\n" {
		t.Errorf("the mark of a shard of the first count is %q, %v", mark, err)
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(file), ".file.fence", "orders%2f3=30")); err != nil {
		t.Error(err)
	}
}

// meanwhile is content that calls a function while it is written.
type meanwhile func()

func (f meanwhile) Read([]byte) (int, error) { f(); return 0, io.EOF }

func TestANewCountOvertakesAnOpenWriteOfAFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(paused.Folder(t), "file")
	err := fence.WriteFile(t.Context(), file, meanwhile(func() {
		if _, err := fence.ReadFile(t.Context(), file, fence.Term{Election: "orders/0", Token: 21, Epoch: 20}); !errors.Is(err, os.ErrNotExist) {
			t.Error(err)
		}
	}), 0o600, fence.Term{Election: "orders/1", Token: 11, Epoch: 10})
	if !errors.Is(err, fence.ErrStale) {
		t.Errorf("the old holder: %v", err)
	}
	err = fence.WriteFile(t.Context(), file, strings.NewReader("x"), 0o600, fence.Term{Election: "orders/2", Token: 12, Epoch: 10})
	if !errors.Is(err, fence.ErrStale) {
		t.Errorf("an old holder without a mark: %v", err)
	}
	// A program that knows no floors sees the folder as if the floor's mark were missing.
	testenv.Check(t, os.Remove(filepath.Join(filepath.Dir(file), ".file.fence", "orders%2f=20")))
	err = fence.WriteFile(t.Context(), file, strings.NewReader("x"), 0o600, fence.Term{Election: "orders/1", Token: 11})
	if !errors.Is(err, fence.ErrStale) {
		t.Errorf("the old holder, in a program that knows no floors: %v", err)
	}
}

func TestANewCountEndsTheRequestsOfEarlierHolders(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		marks := ownMarks{}
		g := groupGate(t, marks)
		running, finish := make(chan context.Context, 9), make(chan struct{})
		do := func(shard string, token, epoch tenure.Token) {
			go func() {
				if err := g.Do(t.Context(), fence.Term{Election: "orders/" + shard, Token: token, Epoch: epoch}, func(ctx context.Context) error {
					running <- ctx
					<-finish
					return nil
				}); err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait()
		}
		do("1", 11, 10)
		do("2", 22, 0) // of the new count, from a sender that knows no epochs
		old, bare := <-running, <-running
		do("0", 21, 20)
		do("3", 21, 20)
		if len(running) != 0 || !errors.Is(context.Cause(old), fence.ErrStale) || bare.Err() != nil {
			t.Errorf("%d new requests run; the old one has %v, and one of the new count %v", len(running), context.Cause(old), bare.Err())
		}
		close(finish)
		synctest.Wait()
		clear(marks) // tokens begin anew
		do("0", 2, 1)
		if len(running) != 3 {
			t.Errorf("%d new requests have run, want 3", len(running))
		}
	})
}

func TestGateRefusesWrongGroupsAndEpochs(t *testing.T) {
	t.Parallel()
	handler := groupGate(t, ownMarks{}).Handler(http.NotFoundHandler())
	for _, sent := range [][]string{
		{"order/1=5"}, {"orders/=5"}, {"orders/1/2=5"}, {"orders=5", "4"}, {"orders/eu=5", "4"},
		{"orders/1=5", "6"}, {"orders/1=5", "-1"}, {"orders/1=5", "x"}, {"orders/1=5", "3", "4"},
	} {
		req, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
		req.Header = http.Header{fence.Header: sent[:1], fence.EpochHeader: sent[1:]}
		if handler.ServeHTTP(w, req); w.Code != http.StatusBadRequest {
			t.Errorf("%q: status %d", sent, w.Code)
		}
	}
	if got := (fence.Term{Election: "orders/7", Token: 57, Epoch: 40}).String(); got != "orders%2F7=57" {
		t.Errorf("released receivers cannot read %q", got)
	}
}
