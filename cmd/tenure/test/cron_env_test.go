//go:build unix

package test

import (
	"os/user"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// A unit without User= has none of these variables, and an image may have set its own.
func TestCronJobsKnowTheirUser(t *testing.T) {
	t.Parallel()
	me, err := user.Current()
	testenv.Check(t, err)
	for given, home := range map[string]string{"OTHER=": me.HomeDir, "HOME=/data": "/data"} {
		w := newWorld(t)
		w.crontab(`@every 1s echo "is $HOME,$USER,$LOGNAME;"`)
		p := w.command("cron", "crontab", "--name", "shop", "--ttl", keptTTL).unsetenv("HOME").unsetenv("USER").unsetenv("LOGNAME").setenv(given).begin()
		p.stdout.await(p, ";\n")
		p.printed(&p.stdout, "is "+home+","+me.Username+","+me.Username+";")
	}
}
