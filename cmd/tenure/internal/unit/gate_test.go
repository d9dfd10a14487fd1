//go:build unix

package unit

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestTheGateIsThereWhileTheMemberRunsOrIsEnabled(t *testing.T) {
	const own, mount = `my\x2dmember.service`, `srv-my\x2ddata.mount`
	for _, c := range []struct {
		file           string
		gated, enabled bool
	}{
		{"run/tenure/app/member", true, false},
		{"run/tenure/app/term", true, false},
		{"etc/systemd/system/multi-user.target.wants/" + own, true, true},
		{"etc/systemd/system/other.target.requires/tenure-unit@app.service", true, true},
		{"etc/systemd/system/multi-user.target.wants/tenure-unit@web.service", false, false},
	} {
		f, out := folder{root: t.TempDir(), key: "app"}, t.TempDir()
		link := filepath.Join(f.root, c.file)
		testenv.Check(t, os.MkdirAll(filepath.Dir(link), 0o700))
		testenv.Check(t, os.Symlink("elsewhere", link))
		if said, err := exec.CommandContext(t.Context(), "sh", "-ec", f.script(own, setOf(t, "app.service "+mount, "app.service", mount).units), "-", out).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, said)
		}
		gate := "[Unit]\nConditionPathExists=" + f.path(leadsFile) + "\n"
		for name, want := range map[string]string{"app.service": gate + "[Service]\nEnvironmentFile=-" + f.path(envFile) + "\n", mount: gate} {
			if got, err := os.ReadFile(filepath.Join(out, name+".d", f.dropIn())); c.gated && string(got) != want || !c.gated && err == nil {
				t.Errorf("%s: %s has %q", c.file, name, got)
			}
		}
		if got := f.enabled(own); got != c.enabled {
			t.Errorf("%s: enabled is %v", c.file, got)
		}
	}
}

func TestAnElectionHasAMemberThatRunsOrIsEnabled(t *testing.T) {
	for file, want := range map[string]bool{
		"run/tenure/app/member":    true,
		"run/tenure/app/term":      true,
		"run/tenure/app/addresses": false,

		"etc/systemd/system/multi-user.target.wants/tenure-address@app.service": true,
		"etc/systemd/system/multi-user.target.wants/tenure-unit@app.service":    true,
		"etc/systemd/system/multi-user.target.wants/tenure-address@web.service": false,
	} {
		f := folder{root: t.TempDir(), key: "app"}
		testenv.Check(t, installFile(filepath.Join(f.root, file), "", 0o600))
		if got := f.hasMember(); got != want {
			t.Errorf("%s: got %v", file, got)
		}
	}
}

func FuzzElectionNamesStayText(f *testing.F) {
	for _, name := range []string{"app", "..", "-x", "a/b", "a b", "%i", "'$(id)'", "a\nb", strings.Repeat("ä", 128)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		key := keyOf(name)
		if name != "" && (len(key) > maxKey || strings.ContainsAny(key, "/ %'\"$`\\\n*?[") || key[0] == '.' || key == keyOf(name+"/")) {
			t.Errorf("%q has the key %q", name, key)
		}
	})
}

func TestUnitsGetTheTermButNotTheStore(t *testing.T) {
	vars := map[string]string{"TENURE_TOKEN": "7", "TENURE_ELECTION": `a "b" $c\`, "TENURE_STORE": "redis://:secret@host"}
	if got := environmentFile(func(name string) string { return vars[name] }); got != `TENURE_TOKEN="7"`+"\n"+`TENURE_ELECTION="a \"b\" \$c\\"`+"\n" {
		t.Errorf("got %s", got)
	}
}
