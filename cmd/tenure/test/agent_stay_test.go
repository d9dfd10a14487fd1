//go:build unix

package test

import (
	"database/sql"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/once"
)

func TestAnAgentThatStaysSaysWhyAndFreesThePipeOfItsLog(t *testing.T) {
	t.Parallel()
	testenv.Slow(t)
	for name, hasReader := range map[string]bool{"the reader waits": true, "the reader has gone": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			file := w.path("own.db")
			p := w.command("agent", "--stdio", "-q", "--ttl", keptTTL, "--store", "sqlite:"+file)
			log, logEnd, err := os.Pipe()
			testenv.Check(t, err)
			defer log.Close()
			p.cmd.Stderr = logEnd
			input, err := p.cmd.StdinPipe()
			testenv.Check(t, err)
			c := agentClient{p.begin(), input, &p.stdout}
			testenv.Check(t, logEnd.Close())
			c.say(`{"op":"once","v":1,"job":"report","schedule":"@yearly","patient":true,"stay":true}`)
			c.lead()

			db, err := sql.Open("sqlite", file)
			testenv.Check(t, err)
			defer db.Close()
			_, err = db.ExecContext(t.Context(), "PRAGMA busy_timeout = 60000; BEGIN IMMEDIATE") // holds up the record
			testenv.Check(t, err)
			c.say(`{"op":"done","complete":true,` + regexp.MustCompile(`"token":\d+`).FindString(c.heard.String()) + `}`)
			testenv.Check(t, input.Close())
			if hasReader {
				testenv.Check(t, log.SetReadDeadline(time.Now().Add(patience)))
				text, err := io.ReadAll(log)
				if err != nil || !strings.Contains(string(text), "the result of report") || !strings.Contains(string(text), "24 hours") {
					t.Errorf("the log has %q: %v", text, err)
				}
			} else {
				testenv.Check(t, log.Close())
				time.Sleep(3 * time.Second) // the agent's write to the closed pipe has no event
			}
			testenv.Check(t, db.Close())
			p.expect(0)
			w.do("jobs", "report", "--store", "sqlite:"+file).expect(0).prints(string(once.Done))
		})
	}
}
