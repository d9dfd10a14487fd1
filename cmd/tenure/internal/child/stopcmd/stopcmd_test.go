package stopcmd

import (
	"strings"
	"testing"
	"time"
)

func TestClient(t *testing.T) {
	for line, want := range map[string]string{
		"docker run --rm app":                       "docker",
		"/opt/tools/podman run app":                 "podman",
		"cd /srv && A=b docker compose up >log":     "docker",
		"sudo -u app /usr/bin/systemctl start app":  "systemctl",
		`sh -c 'exec docker-compose up'`:            "docker-compose",
		"timeout 1h flock /run/x docker exec db ls": "docker",
		"/bin/sh -c exec docker run app":            "docker",
		"nice with-secrets docker run app":          "docker",
		"./backup.sh docker":                        "",
		"nice du /var/lib/docker":                   "",
		"TOOL=/usr/bin/docker ./report":             "",
		"service app start":                         "service",
		"./service --port 80":                       "",
		"docker-gc":                                 "",
	} {
		if got := (Options{}).Client(line); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
		if got := (Options{Line: none}).Warning(line); got != "" {
			t.Errorf("%s with none: %s", line, got)
		}
	}
}

func TestDoubtfulStopCommands(t *testing.T) {
	for line, want := range map[string]bool{
		"docker run --rm -d app": true, "docker compose up -d": true, "docker run app psql -d db": false, "docker run -d app && docker wait app": false,
	} {
		if got := (Options{Line: "true"}).Warning(line); (got != "") != want {
			t.Errorf("%s: %q", line, got)
		}
	}
	for line, want := range map[string]bool{"docker rm -f app": true, "docker rm -f app-$TENURE_SHARD": false, "./stop": false} {
		if got := (Options{Line: line}).IgnoresShard(); got != want {
			t.Errorf("%s ignores the shard: %v", line, got)
		}
	}
}

func TestARefusalNamesALeaseThatFits(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		timeout     time.Duration
		short, fits Lease
		remedy      string
	}{
		{0, Lease{TTL: 3 * s}, Lease{TTL: 5 * s, Heartbeat: s}, "with --ttl 5s --heartbeat 1s"},
		{15 * s, Lease{TTL: 25 * s}, Lease{TTL: 25 * s, Heartbeat: 3 * s}, "with --ttl 25s --heartbeat 3s"},
		{100 * s, Lease{TTL: 10 * s}, Lease{TTL: 109 * s, Heartbeat: 3 * s}, "with --ttl 1m49s --heartbeat 3s"},
		{100 * s, Lease{TTL: 10 * s, Watchdog: 40 * s}, Lease{TTL: 109 * s, Heartbeat: 3 * s}, "with --ttl 1m49s --heartbeat 3s, and set WatchdogSec=233s"},
		{15 * s, Lease{TTL: 10 * s, Heartbeat: s}, Lease{TTL: 19 * s, Heartbeat: s}, "with --ttl 19s --heartbeat 1s"},
		{0, Lease{TTL: 120 * s, PeerTimeout: 3 * s}, Lease{TTL: 120 * s, PeerTimeout: 8 * s}, "with --ttl 2m0s --peer-timeout 8s"},
		{5 * s, Lease{TTL: 10 * s, PeerTimeout: 3 * s}, Lease{TTL: 21 * s, Heartbeat: 3 * s, PeerTimeout: 20 * s}, "with --ttl 21s --heartbeat 3s --peer-timeout 20s"},
		{maxTimeout, Lease{TTL: 10 * s, PeerTimeout: 3 * s}, Lease{TTL: time.Hour, PeerTimeout: 40 * time.Minute}, "--peer-timeout 40m0s"},
	} {
		o := Options{Line: "true", Timeout: c.timeout}
		if err := o.Fits(c.short); err == nil || !strings.HasSuffix(err.Error(), c.remedy) {
			t.Errorf("%v in %+v: got %v, want %q", c.timeout, c.short, err, c.remedy)
		}
		if err := o.Fits(c.fits); err != nil {
			t.Errorf("%v in %+v: %v", c.timeout, c.fits, err)
		}
	}
}
