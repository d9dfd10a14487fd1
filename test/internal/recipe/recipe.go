// Package recipe adapts the manual's recipes, which have one job, for tests with many jobs.
package recipe

import (
	"slices"
	"strings"
	"testing"
)

// ForEach repeats the statement that has a call, once for each job. A decorator is repeated with its method.
// The function replacements returns pairs of the recipe's text and the job's.
func ForEach[Job any](tb testing.TB, recipe, call string, jobs []Job, replacements func(Job) []string) string {
	tb.Helper()
	var text strings.Builder
	var statement string
	for line := range strings.Lines(recipe) {
		if statement == "" && !strings.Contains(line, call) {
			text.WriteString(line)
			continue
		}
		statement += line
		if hasOpenBracket(statement) || strings.HasPrefix(strings.TrimSpace(line), "@") {
			continue
		}
		for _, j := range jobs {
			text.WriteString(replace(tb, statement, replacements(j)))
		}
		statement = ""
	}
	if !strings.Contains(text.String(), call) {
		tb.Fatalf("the recipe has changed, and lacks %q:\n%s", call, recipe)
	}
	return text.String()
}

func hasOpenBracket(text string) bool {
	return strings.Count(text, "(") > strings.Count(text, ")") || strings.Count(text, "{") > strings.Count(text, "}")
}

func replace(tb testing.TB, text string, pairs []string) string {
	tb.Helper()
	for pair := range slices.Chunk(pairs, 2) {
		if !strings.Contains(text, pair[0]) {
			tb.Fatalf("the recipe has changed, and lacks %q:\n%s", pair[0], text)
		}
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
