package bench

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// noSample stands in a cell if a busy machine has spoiled all of its samples.
const noSample = "no sample"

// sample has several measurements of one time.
type sample []time.Duration

func (s *sample) add(d time.Duration) { *s = append(*s, d) }

// p returns a percentile, by nearest rank. The sample must not be empty.
func (s sample) p(percent int) time.Duration {
	return slices.Sorted(slices.Values(s))[(len(s)*percent+99)/100-1]
}

// figures returns the median and the 90th percentile.
func (s sample) figures() figures {
	if len(s) == 0 {
		return figures{}
	}
	return figures{s.p(50).Seconds(), s.p(90).Seconds()}
}

func (s sample) String() string { return s.figures().String() }

// figures are percentiles in seconds, as "tenure bench --json" prints them.
type figures struct{ P50, P90 float64 }

// String returns the median.
func (f figures) String() string { return inMilliseconds(f.P50) }

// tail returns the 90th percentile.
func (f figures) tail() string { return inMilliseconds(f.P90) }

func inMilliseconds(seconds float64) string {
	switch {
	case seconds == 0:
		return noSample
	case seconds < 0.01:
		return fmt.Sprintf("%.1f ms", 1000*seconds)
	}
	return fmt.Sprintf("%.0f ms", 1000*seconds)
}

func inSeconds(s float64) string { return fmt.Sprintf("%.1f s", s) }

// inKilobytes shows a difference that the noise has made negative as 0.
func inKilobytes(bytes float64) string { return fmt.Sprintf("%.0f kB", max(bytes, 0)/1e3) }

// whole rounds a mean count.
func whole(count float64) string { return fmt.Sprintf("%.0f", max(count, 0)) }

// table is a table of the page.
type table struct {
	method  string // the sample sizes, in sentences
	columns []string
	rows    [][]string
	more    []*table // they follow this table, and share its method
}

func newTable(method string, columns ...string) *table {
	return &table{method: method, columns: columns}
}

func (tab *table) row(cells ...any) {
	var row []string
	for _, c := range cells {
		row = append(row, fmt.Sprint(c))
	}
	tab.rows = append(tab.rows, row)
}

// markdown returns the table, and below it the method.
func (tab *table) markdown() string {
	var s strings.Builder
	for _, one := range append([]*table{tab}, tab.more...) {
		fmt.Fprintf(&s, "| %s |\n|%s\n", strings.Join(one.columns, " | "), strings.Repeat("---|", len(one.columns)))
		for _, row := range one.rows {
			fmt.Fprintf(&s, "| %s |\n", strings.Join(row, " | "))
		}
		s.WriteString("\n")
	}
	fmt.Fprintf(&s, "*%s*\n", tab.method)
	return s.String()
}
