//go:build unix

package run

import (
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestLimitsOfARunAreChecked(t *testing.T) {
	refuses(t, map[string]string{
		"--restart often":                      "want no, on-failure or always",
		"--pod-label leader":                   "want KEY=VALUE",
		"--pod-label a=b --slots 2":            "does not work with slots or shards",
		"--grace -1s":                          "invalid --grace -1s: want 0s to 24h",
		"--grace 25h":                          "invalid --grace 25h0m0s: want 0s to 24h",
		"--wait-timeout -1s":                   "invalid --wait-timeout -1s: want 0s or more",
		"--max-hold 999ms":                     "invalid --max-hold 999ms: want at least 1s",
		"--max-hold -1s":                       "invalid --max-hold -1s: want at least 1s",
		"--max-stopped 999ms":                  "invalid --max-stopped 999ms: want at least 1s",
		"--health-cmd true --health-grace -1s": "invalid --health-grace -1s",
		"--health-grace 1s":                    "--health-grace needs --health-cmd",
		"--check-start 5s":                     "--check-start needs --check-cmd",
		"--check-cmd true --check-start 0s":    "invalid --check-start 0s: want at least 1s",
		"--check-cmd true --shards 2":          "--check-cmd does not work with --shards: use --health-cmd",
		"--failback 0s":                        "invalid --failback 0s: want at least 1s",
		"--failback 1s --max-hold 1h":          "--failback would undo each hand-over of --max-hold",
		"--failback 1s --slots 2":              "--failback does not work with --slots",
		"--failback 1s --shards 2":             "--failback does not work with --shards",
	})
}

func TestBadReleasesAndURLsOfChecks(t *testing.T) {
	refuses(t, map[string]string{
		"--release $(POD_TEMPLATE_HASH)":        "not expanded",
		"--release " + strings.Repeat("x", 129): "at most 128",
		"--release a --slots 2":                 "slots",
		"--release a --shards 2":                "shards",
		"--release a --failback 1m":             "--failback",
		"--release a --max-hold 1m":             "more than 1m0s",
		"--check-cmd tcp://localhost":           "tcp://HOST:PORT",
		"--health-cmd http://localhost:http/":   "a number as PORT",
		"--check-cmd https://localhost/":        "https://",
	})
}

func TestFlagsOfGroupsAreChecked(t *testing.T) {
	refuses(t, map[string]string{
		"--shards 0":                   "invalid --shards 0: want 1 to",
		"--slots -1":                   "invalid --slots -1",
		"--shards 100000000":           "invalid --shards 100000000",
		"--shards 2 --slots 2":         "exclude each other",
		"--shard-names 'a,b,a'":        "twice",
		"--shard-names 'a,,b'":         "empty",
		"--weight 2":                   "--weight needs --shards",
		"--slots 2 --max-shards 2":     "--max-shards needs --shards",
		"--slots 2 --priority 1":       "--priority does not work",
		"--shards 2 --weight 0":        "invalid --weight 0",
		"--shards 2 --max-shards 0":    "invalid --max-shards 0",
		"--shards 2 --max-moves 0":     "invalid --max-moves 0",
		"--slots 2 --max-moves 1":      "--max-moves needs --shards",
		"--shards 2 --settle 0s":       "invalid --settle 0s",
		"--shards 2 --restart no":      "--restart no does not work",
		"--shards 2 --priority 1":      "--priority does not work",
		"--shards 2 --wait-timeout 1s": "--wait-timeout does not work",
		"--shards 2 --max-hold 1s":     "--max-hold does not work",
		"--shards 2 --max-stopped 1s":  "--max-stopped does not work",
		"--shards 2 --pre-stop true":   "--pre-stop does not work",
	})
}

func TestBadStopCommandsAreRefused(t *testing.T) {
	refuses(t, map[string]string{
		"--stop-timeout=1s":                      "needs --stop-cmd",
		"--stop-cmd=x --stop-timeout=0s":         "want 100ms to 10m",
		"--stop-cmd=x --stop-timeout=15s":        "with --ttl 23s --heartbeat 3s",
		"--stop-cmd=x --peer-listen=127.0.0.1:0": "with --ttl 10s --peer-timeout 8s",
	})
}

func TestDaemonsAreRefusedWhereTheyCannotWork(t *testing.T) {
	if runtime.GOOS != "linux" {
		refuses(t, map[string]string{"--daemons": "only on Linux"})
		return
	}
	refuses(t, map[string]string{
		"--daemons --stop-cmd x": "use --pre-stop",
	})
}

func TestBadStopSignals(t *testing.T) {
	for _, name := range []string{"", "0", "KILL", "CHLD", "QIUT"} {
		refuses(t, map[string]string{"--stop-signal=" + name: "want one of"})
	}
	refuses(t, map[string]string{"--stop-signal QUIT --unit nginx --": "KillSignal="})
}

func TestPeerFlagsThatAreRefused(t *testing.T) {
	refuses(t, map[string]string{
		"--peer-timeout=1s":                         "--peer-timeout needs --peer-listen",
		"--peer-advertise=127.0.0.1:1":              "--peer-advertise needs --peer-listen",
		"--peer-listen=127.0.0.1:70000":             "127.0.0.1:70000",
		"--peer-listen=127.0.0.1 --peer-timeout=0":  "invalid --peer-timeout 0s",
		"--peer-listen=127.0.0.1 --peer-timeout=1m": "less than the --ttl of 10s",
	})
}

func TestTheFlagSetsTheHeartbeat(t *testing.T) {
	simulate(t, func(w *world) {
		for _, heartbeat := range []string{"0s", "-1s", "1ms", "41s"} {
			w.start("a", "--ttl 2m --heartbeat "+heartbeat).exits(125).saysTimes(1, "want 10ms to a third of the --ttl of 2m0s")
		}
		a := w.start("a", "--ttl 2m --heartbeat 7s")
		before := a.st.Calls().Renew
		w.pass(73 * time.Second)
		w.equal(a.st.Calls().Renew-before, 10)
	})
}

func TestPortInUse(t *testing.T) {
	simulate(t, func(w *world) {
		taken, err := net.Listen("tcp", "127.0.0.1:0")
		w.check(err)
		defer taken.Close()
		w.start("a", "--listen "+taken.Addr().String()).exits(125).says(fmt.Sprintf("--listen %q", taken.Addr()), "address already in use").saysTimes(1, "\n")
	})
}

func TestAMemberEndsIfItsPeerAddressIsTaken(t *testing.T) {
	simulate(t, func(w *world) {
		taken, err := net.ListenPacket("udp", "127.0.0.1:0")
		w.check(err)
		defer taken.Close()
		w.start("a", "--peer-listen "+taken.LocalAddr().String()).exits(125).says(taken.LocalAddr().String())
	})
}
