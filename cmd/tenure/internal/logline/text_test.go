package logline

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode"
)

func TestTextOfAnotherProgramStaysInItsLine(t *testing.T) {
	t.Parallel()
	line := Line{Message: "\"502\"\tü\r\ntenure: elected\x1b[2K\u009b\x7f\u2028.\n"}
	if got, want := line.Text(), "tenure: \"502\"\tü; "+`tenure: elected\x1b[2K\u009b\x7f\u2028.`+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	var back Line
	text, ends := strings.CutSuffix(line.JSON(), "\n")
	if err := json.Unmarshal([]byte(text), &back); err != nil || back != line || !ends || strings.ContainsFunc(text, unicode.IsControl) {
		t.Errorf("%q gives %q, %v", text, back.Message, err)
	}
}
