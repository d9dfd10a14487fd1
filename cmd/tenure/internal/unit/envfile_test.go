package unit

import (
	"strings"
	"testing"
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

func FuzzLostFlags(f *testing.F) {
	f.Add("A=1\nexport FLAGS=-q\r\n")
	f.Fuzz(func(t *testing.T, text string) {
		if line, why := lostFlags(text); (line == 0) != (why == "") || line > strings.Count(text, "\n")+1 {
			t.Errorf("%q: line %d, %q", text, line, why)
		}
	})
}
