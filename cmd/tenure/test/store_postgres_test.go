//go:build unix

package test

import (
	"strings"
	"syscall"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/pgtest"
)

func TestAListOfSettingsIsRefusedWithoutItsPassword(t *testing.T) {
	t.Parallel()
	p := newWorldOver(t, t.TempDir(), "host=127.0.0.1 port=1 password='open Sesame' dbname=app").do("run", "n", "--", "true")
	if text := p.stdout.String() + p.stderr.String(); strings.Contains(text, "Sesame") || !strings.Contains(text, "postgres://USER@HOST") {
		t.Errorf("the command says %q", text)
	}
}

func TestMembersOverPostgres(t *testing.T) {
	t.Parallel()
	srv := pgtest.New(t)
	w := newWorldOver(t, t.TempDir(), srv.URL("postgres")+"&schema=jobs")
	args := append([]string{"n", "--ttl", "1h"}, forever...)
	a := w.lead("a", args...)
	a.stdout.await(a, "works") // so its guard runs, and can end the session
	b := w.member("b", args...)
	a.signal(syscall.SIGKILL)
	b.stdout.await(b, "works")
	b.signal(syscall.SIGTERM)
	b.expect(128 + 15)
	for _, p := range []*proc{a, b, w.do("leader", "n", "--store", strings.Replace(w.store, "/postgres", "/none", 1)).expect(1)} {
		if text := p.stdout.String() + p.stderr.String(); strings.Contains(text, pgtest.Password) {
			t.Errorf("the password is in %q", text)
		}
	}
	w.expectEmpty()
}
