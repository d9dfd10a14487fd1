package redact_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/secrets/redact"
)

// stored is the most that a job's record keeps of an error.
const stored = 256

// longErrors maps names to errors of about the given size.
func longErrors(size int) map[string]string {
	fill := func(part string) string {
		return strings.Repeat(part, size)[:size]
	}
	return map[string]string{
		"spaces":        fill(`502 <div class="box" style="margin:0"><span>The server does not answer.</span></div>` + "\n"),
		"no spaces":     fill(`{"id":17,"state":"failed","owner":"bob@example.com"},`),
		"a late digest": fill(`{"id":17},`)[:size*3/4] + `{"image":"nginx@sha256:abc"}`,
		"quoted JSON":   fill(`{\"id\":17},`)[:size*3/4] + `{\"owner\":\"bob@example.com\"}`,
		"a stack trace": fill(`{"id":17},`)[:size/2] + "\n    at send (/app/node_modules/@aws-sdk/client/index.js:7:1)",
		"a late query":  "/" + fill("QUJD")[:size/2] + strings.Repeat(" word", 20) + " /a?b=c",
		"one word":      fill("QUJD"),
		"many URLs":     fill(`<a href="https://example.com/a?b=c">a</a>`),
		"one URL":       `Get "https://h/?q=` + fill("Sesame") + `": EOF`,
		"one token":     "token=" + fill("Sesame") + " has expired",
		"many settings": fill("password=Sesame "),
	}
}

func TestFailureKeepsTheHeadOfALongError(t *testing.T) {
	t.Parallel()
	for name, text := range longErrors(4000) {
		want := redact.Whole(text)
		for keep, got := range map[int]string{stored: redact.Failure(text), 600: redact.FailureHead(text, 600)} {
			if got[:min(len(got), keep+1)] != want[:min(len(want), keep+1)] {
				t.Errorf("%s:\n got %s\nwant %.700s", name, got, want)
			}
		}
	}
}

func TestFailureHidesASecretThatIsMarkedFarBehindTheHead(t *testing.T) {
	t.Parallel()
	for _, form := range []string{
		"app:%s@tcp(h)/d", "app:%s a b c@/d", "app:%s@h:5432", "app:%s@db.example", "app:%s@localhost", "scott/%s@db:1521", "scott/%s@//db",
		"a /%s?k=v", "https://%s@h", `"https://%s a b c d e f@h"`, "password=a %s b c d e;", "app:%s",
		`{"auth":"%s","dsn":"amqp:\/\/guest@mq\/vhost"}`,
	} {
		for size := 270; size < 295; size++ { // cut each marker at each of its bytes, in both windows
			for _, more := range []int{0, 1788, 2500} {
				text := fmt.Sprintf(form, "Sesame"+strings.Repeat("a", size-6+more))
				if got := redact.Failure(text); strings.Contains(got, "Sesame") && (len(text) >= 1000 || form != "app:%s") {
					t.Fatalf("%s with %d bytes: got %s", form, size+more, got)
				}
			}
		}
	}
}

// pieces are the parts from which generate builds an error.
var pieces = []string{
	" ", " ", " ", "\n", ":", "/", "@", "?", "&", "=", ";", `"`, "'", `\`, ",", "...", "{", "}", "app:", "scott/", "https://", `Get "https://`,
	"url: /", "h:80/", "@tcp(h)/d", "@h:5432", "@db.example", "@localhost", "@//", "?k=", "password=", ";Pwd=", "token=", "token=1", "api_key = ",
	`"secret": "`, "Password:", "DB_PASS=", "invalid port '", `:\/\/`, "%3A%2F%2F",
}

// generate turns each byte of plan into a piece, or into a run of numbered words such as "Q17Z", none of which occurs twice.
func generate(plan []byte) string {
	var b strings.Builder
	words := 0
	for _, c := range plan[:min(len(plan), 100)] {
		if c < 160 {
			b.WriteString(pieces[int(c)%len(pieces)])
			continue
		}
		for range []int{1, 1, 1, 2, 5, 20, 60, 170}[c%8] {
			words++
			fmt.Fprintf(&b, "Q%dZ%s", words, []string{"", "", "", "", " ", " pwd=1 "}[int(c/8)%6])
		}
	}
	return b.String()
}

// compareWithWhole checks that Failure shows no word that redacting the whole text hides, and that both agree on a short text.
func compareWithWhole(t *testing.T, plan []byte) {
	t.Helper()
	text := generate(plan)
	got, whole := redact.Failure(text), redact.Whole(text)
	if len(text) < 100 && len(whole) <= stored && got != whole {
		t.Fatalf("%q:\n got %q\nwant %q", text, got, whole)
	}
	for _, word := range strings.Split(got, "Q")[1:] {
		if number, _, complete := strings.Cut(word, "Z"); complete && isHidden("Q"+number+"Z", text, whole) {
			t.Fatalf("%q shows word %s:\n got %q\nwant %.300q", text, number, got, whole)
		}
	}
}

// isHidden reports whether word is missing from whole, the redacted text. A marker on a later line, or many words later, doesn't count: it
// reaches the word only by chance, if the text between them is masked.
func isHidden(word, text, whole string) bool {
	if strings.Contains(whole, word) {
		return false
	}
	before, after, _ := strings.Cut(text, word)
	line, _, _ := strings.Cut(after, "\n")
	words := strings.SplitAfter(line, " ")
	near := strings.Join(words[:min(len(words), 16)], "")
	return near == after || !strings.Contains(redact.Whole(before+word+near+"\n"), word)
}

func TestFailureShowsNothingThatTheWholeTextHides(t *testing.T) {
	t.Parallel()
	random := rand.NewChaCha8([32]byte{})
	for i := range 500 {
		plan := make([]byte, 2+i%30)
		_, _ = random.Read(plan)
		compareWithWhole(t, plan)
	}
}

func FuzzFailureAgainstTheWholeText(f *testing.F) {
	f.Add([]byte{18, 167, 167, 24})
	f.Fuzz(compareWithWhole)
}

func BenchmarkFailure(b *testing.B) {
	for _, name := range slices.Sorted(maps.Keys(longErrors(200))) {
		for _, size := range []int{200, 16 << 10} {
			text := longErrors(size)[name]
			b.Run(fmt.Sprintf("%s/%d", name, size), func(b *testing.B) {
				for b.Loop() {
					redact.Failure(text)
				}
			})
		}
	}
}
