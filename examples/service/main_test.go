package main

import (
	"os"
	"strings"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
)

// With this variable, the binary of the tests is a replica.
const replicaVariable = "SERVICE_TEST_REPLICA"

func TestMain(m *testing.M) {
	if os.Getenv(replicaVariable) != "" {
		main()
		return
	}
	os.Exit(testenv.Main(m, 2))
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTheGuideQuotesThisProgram(t *testing.T) {
	program := read(t, "main.go") + read(t, "ledger.go")
	_, section, _ := strings.Cut(read(t, "../../docs/guide/programs.md"), "\n## A replicated service\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := strings.Split(section, "```go\n")[1:]
	if len(blocks) == 0 {
		t.Error("the guide has no code")
	}
	words := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	for _, block := range blocks {
		if code, _, _ := strings.Cut(block, "```"); !strings.Contains(words(program), words(code)) {
			t.Errorf("the program lacks this code of the guide:\n%s", code)
		}
	}
}
