//go:build unix

package test

import (
	"testing"

	"github.com/tenure-go/tenure/internal/web"
)

func TestTheFlagSetsTheHeartbeat(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, heartbeat := range []string{"0s", "-1s", "1ms", "41s"} {
		p := w.refuse(args("run", "n", "--ttl", "2m", "--heartbeat", heartbeat, forever)...)
		if p.code == 0 || count(p, "want 10ms to a third of the --ttl of 2m0s") != 1 {
			t.Errorf("--heartbeat %s: exit code %d: %s", heartbeat, p.code, p.stderr.String())
		}
	}
	a := w.lead("a", args("n", "--ttl", "2m", "--heartbeat", "7s", listening, forever)...)
	if m := read[web.MemberJSON](a.site(), "/v1/member"); m.Heartbeat != "7s" {
		t.Errorf("member: %+v", m)
	}
}
