//go:build unix

package faults

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// tableEnv names a file for the table of results.
const tableEnv = "TENURE_FAULTS_TABLE"

// result is the outcome of the last attempt of a cell.
type result struct {
	passed, failed bool
	repeated       bool
	ttl, gap       time.Duration
}

// table has the results by the names of fault and setup. A cell runs more than once with -count.
type table struct {
	mu      sync.Mutex
	cells   map[[2]string][]result
	skipped map[[2]string]bool
}

var results = table{cells: map[[2]string][]result{}, skipped: map[[2]string]bool{}}

func (t *table) add(f fault, s setup, r result) {
	if !slices.ContainsFunc(allFaults(), func(row fault) bool { return row.name == f.name }) {
		return // a campaign has its own report
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	key := [2]string{f.name, s.name}
	t.cells[key] = append(t.cells[key], r)
}

func (t *table) skip(f fault, s setup) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.skipped[[2]string{f.name, s.name}] = true
}

// publish prints the table with -v, and writes it to the file of tableEnv.
func (t *table) publish() error {
	if len(t.cells) == 0 {
		return nil
	}
	text := t.markdown()
	if testing.Verbose() {
		fmt.Print(text)
	}
	if file := os.Getenv(tableEnv); file != "" {
		return os.WriteFile(file, []byte(text), 0o600)
	}
	return nil
}

func (t *table) markdown() string {
	var text strings.Builder
	fmt.Fprintf(&text, "The longest time without a leader, in seconds; up to %v too long. A cell that needed a longer TTL names it.\n", tick)
	text.WriteString("-: the store cannot have this fault. long: runs in a round. Empty: not run.\n\n| fault | TTL |")
	for _, s := range setups {
		fmt.Fprintf(&text, " %s |", s.name)
	}
	text.WriteString("\n|---|---|" + strings.Repeat("---|", len(setups)) + "\n")
	for _, f := range allFaults() {
		fmt.Fprintf(&text, "| %s | %v |", f.name, cmp.Or(f.ttl, shortTTL))
		for _, s := range setups {
			fmt.Fprintf(&text, " %s |", t.cell(f, s))
		}
		text.WriteString("\n")
	}
	return text.String()
}

func (t *table) cell(f fault, s setup) string {
	key := [2]string{f.name, s.name}
	var worst result
	for _, r := range t.cells[key] {
		if r.failed {
			return "FAILS"
		}
		if r.gap >= worst.gap {
			worst = r
		}
	}
	switch {
	case !s.offers.has(f.needs):
		return "-"
	case t.skipped[key]:
		return "long"
	case !worst.passed:
		return ""
	case worst.repeated:
		return fmt.Sprintf("%.1f (TTL %v)", worst.gap.Seconds(), worst.ttl)
	}
	return fmt.Sprintf("%.1f", worst.gap.Seconds())
}
