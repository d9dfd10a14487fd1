package embedded

import (
	"crypto/x509"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestTheWarningBeforeAnExpiryFitsTheCertificatesLife(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for _, c := range []struct {
		life, left time.Duration
		warns      bool
	}{{825 * day, 31 * day, false}, {825 * day, 29 * day, true}, {day, 7 * time.Hour, false}, {day, 5 * time.Hour, true}} {
		r := report{Troubles: map[string]string{}}
		end := time.Now().Add(c.left)
		r.noteExpiry([]*x509.Certificate{{NotBefore: end.Add(-c.life), NotAfter: end}})
		if warns := r.Troubles[aboutExpiry] != ""; warns != c.warns {
			t.Errorf("%v left of %v: %v", c.left, c.life, r.Troubles)
		}
	}
}

func TestTheMonitorLogsEachChangeOnce(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	m := monitor{log: slog.New(slog.NewTextHandler(&log, nil)), servers: []string{"b", "c"}, logged: map[string]bool{}}
	for i, step := range []struct{ servers, trouble, line string }{
		{"b c", "refused", ""},
		{"b c", "", ""},
		{"b c", "refused", ""},
		{"b c", "refused", "refused"},
		{"b c", "no answer", ""},
		{"b c", "", "server c answers again"},
		{"b c", "refused", ""},
		{"b c", "refused", "refused"},
		{"b", "", "server c was removed"},
		{"b c", "", "server c has joined"},
	} {
		log.Reset()
		troubles := map[string]string{}
		if step.trouble != "" {
			troubles[aboutServer+"c"] = step.trouble
		}
		m.seeServers(strings.Fields(step.servers))
		m.seeTroubles(troubles)
		if got := log.String(); !strings.Contains(got, step.line) || strings.Count(got, "\n") != min(len(step.line), 1) {
			t.Errorf("step %d: got %q, want %q", i, got, step.line)
		}
	}
}

func TestNoRestoreIsAdvisedWhileOthersHaveAMajority(t *testing.T) {
	t.Parallel()
	for _, majority := range []bool{false, true} {
		all := make([]surveyed, 2)
		for i := range all {
			all[i].report = report{Health: Health{Member: Member{Voter: true}, Majority: majority && i == 1}, Troubles: map[string]string{}}
			all[i].noteMajority()
		}
		reconcile(all)
		if text := all[0].Troubles[aboutMajority]; strings.Contains(text, "restore") == majority {
			t.Errorf("the other has a majority: %v; %s", majority, text)
		}
	}
}

func TestNoStartIsAdvisedWhereAnotherClusterAnswers(t *testing.T) {
	t.Parallel()
	if text := lostText("c", errors.New("a server from another cluster answers")); !strings.Contains(text, "--peers") {
		t.Error(text)
	}
}

func TestARemovalWaitsForAnElectionButNotForDeadServers(t *testing.T) {
	t.Parallel()
	states := map[string]Health{
		"works":   {Member: Member{Voter: true}, Answers: true, Majority: true},
		"answers": {Member: Member{Voter: true}, Answers: true},
		"dead":    {Member: Member{Voter: true}},
		"joins":   {Answers: true},
	}
	for servers, waits := range map[string]bool{
		"answers works dead": true, "answers answers dead": true,
		"works works dead": false, "answers dead dead": false, "answers dead joins": false, "works joins": false,
	} {
		var all []surveyed
		for state := range strings.FieldsSeq(servers) {
			all = append(all, surveyed{Health: states[state]})
		}
		if mayBeElecting(all) != waits {
			t.Errorf("%s: want %t", servers, waits)
		}
	}
}
