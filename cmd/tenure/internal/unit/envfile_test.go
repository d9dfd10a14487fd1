package unit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

func TestLostFlagsAreFound(t *testing.T) {
	for text, want := range map[string]int{
		"TENURE_STORE=etcd://a\r\n# export FLAGS=-q\r\nFLAGS=\"-q\"\r\n": 0,
		"A=1\n  export FLAGS=secret":                                     2,
		"\ufeffFLAGS=secret":                                             1,
		"FLAGS=secret\n\nFLAGS =secret":                                  3,
		"flags=secret":                                                   1,
		"TENURE_FLAGS=secret":                                            1,
	} {
		if line, why := lostFlags(text); line != want || strings.Contains(why, "secret") {
			t.Errorf("%q: got line %d, %q; want line %d", text, line, why, want)
		}
	}
}

func TestADroppedLineRefusesOnlyANewServer(t *testing.T) {
	used := t.TempDir()
	file, fresh := filepath.Join(used, "env"), filepath.Join(used, "absent")
	for _, c := range []struct{ text, flags, data, want string }{
		{"export PGPASSWORD=secret", "", "", "warns"},
		{"\ufeffPGHOST=secret", "", "", "warns"},
		{"OPTS=-v\r\n# export A=1\r\n", "", "", ""},
		{"export FLAGS=secret", "", fresh, "refuses"},
		{"export FLAGS=secret", "", used, "warns"},
		{"export A=secret\nFLAGS=--data=/srv", "--data=/srv", fresh, "warns"},
		{"FLAGS=--name a \\\r\n --peers secret\r\n", "--name a", fresh, "refuses"},
		{"FLAGS=\"--name a \\\n --peers b \\\n --insecure\"\n", "--name a  --peers b  --insecure", fresh, ""},
	} {
		t.Setenv(flagsVariable, c.flags)
		testenv.Check(t, os.WriteFile(file, []byte(c.text), 0o600))
		var got, said string
		if err := beforeStart(file, c.data, func(text string) { got, said = "warns", text }); err != nil {
			got, said = "refuses", err.Error()
		}
		if got != c.want || strings.Contains(said, "secret") {
			t.Errorf("%q: %s %q; want %q", c.text, got, said, c.want)
		}
	}
}

func FuzzLostFlags(f *testing.F) {
	f.Add("A=1\nexport FLAGS=-q\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		if line, why := lostFlags(text); (line == 0) != (why == "") || line > strings.Count(text, "\n")+1 {
			t.Errorf("%q: line %d, %q", text, line, why)
		}
	})
}
