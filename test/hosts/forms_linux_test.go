package hosts

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv/measured"
)

// form is a way to run Podman under systemd. Its name is an argument of testdata/podman-form.
type form struct {
	name, title string
	containers  []string
}

var forms = []form{
	{"container", "`.container`", []string{"one"}},
	{"pod", "`.pod`", []string{"one", "two"}},
	{"part", "`.container` with `PartOf=`", []string{"one"}},
	{"run", "`podman run`", []string{"one"}},
}

var strikes = []fault{transfer, kill, killBoth, freeze, cut}

// peerFlags is the manual's row for a unit with peers. An address follows.
const peerFlags = "--ttl 135s --heartbeat 3s --peer-listen "

func TestEachFormOfPodman(t *testing.T) {
	t.Parallel()
	var rows []*[]string
	for _, f := range forms {
		for _, flags := range []string{"default", "peers"} {
			for _, s := range systems {
				ends, begins := &[]string{f.title, flags, "the work ends after"}, &[]string{f.title, flags, "the next host works after"}
				if s == debian13 { // the page shows one system
					rows = append(rows, ends, begins)
				}
				t.Run(f.name+"/"+flags+"/"+s.systemd, func(t *testing.T) {
					ended, began := newGuest(t, s).strikeForm(f, flags == "peers")
					*ends, *begins = append(*ends, ended...), append(*begins, began...)
					t.Log(measured.TableRow(*ends) + measured.TableRow(*begins))
				})
			}
		}
	}
	t.Cleanup(func() { // after the parallel subtests
		head := []string{"form", "flags", "time"}
		for _, f := range strikes {
			head = append(head, f.name)
		}
		table := measured.TableRow(head) + strings.Repeat("|---", len(head)) + "|\n"
		for _, row := range rows {
			if len(*row) < len(head) { // it has failed, or was not chosen
				return
			}
			table += measured.TableRow(*row)
		}
		writeTable(t, "podman", table+"\n*Each cell once, under systemd "+debian13.systemd+". "+measured.Origin(t)+".*\n")
	})
}

// strikeForm returns two cells for each strike: the times until the work ends, and until the next host works.
func (g *guest) strikeForm(f form, peers bool) (ends, begins []string) {
	g.run("/mnt/podman-form " + f.name)
	var othersFlags []string
	if peers {
		g.write("/etc/tenure/app/env", "FLAGS="+peerFlags+g.address)
		othersFlags = strings.Fields(peerFlags + "10.78.0.1 --peer-timeout 8s") // that of a unit
	}
	g.follow("unit")
	g.addOther(othersFlags...)
	g.awaitToken(f.containers)
	for _, s := range strikes {
		g.step(s.name, func() {
			if peers {
				g.awaitSaying("deputy: other", "status", "app")
			}
			ended, began := g.survive(s)
			g.awaitToken(f.containers)
			ends = append(ends, fmt.Sprintf("%.1f s", ended.Seconds()))
			begins = append(begins, fmt.Sprintf("%.1f s", began.Seconds()))
		})
	}
	return ends, begins
}

// awaitToken waits until each container works with the token of the guest's term.
func (g *guest) awaitToken(containers []string) {
	g.t.Helper()
	from := len(g.log.beats())
	for _, name := range containers {
		var found beat
		g.eventually("the container "+name+" works", func() bool {
			beats := g.log.beats()[from:]
			i := slices.IndexFunc(beats, func(b beat) bool { return b.host == g.name && b.name == name })
			if i >= 0 {
				found = beats[i]
			}
			return i >= 0
		})
		g.run(fmt.Sprintf(". /run/tenure/app/env; echo the container %s has %d, and the term $TENURE_TOKEN; [ $TENURE_TOKEN = %[2]d ]", name, found.token))
	}
}
