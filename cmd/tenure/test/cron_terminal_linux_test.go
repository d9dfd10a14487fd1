package test

import "testing"

func TestCronGivesAJobNoTerminal(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.crontab("# tenure: n", "@every 1s (read answer </dev/tty) || echo no terminal")
	p, _ := w.onTerminal(t, "cron", "crontab", "--name", "shop", "--ttl", keptTTL)
	p.stdout.await(p, "n | no terminal\n")
}
