package measured

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Slack is the difference between two waits that counts for nothing. A busy machine delays a process by that much.
const Slack = 3 * time.Second

// Noise is the reason for a difference within the slack that has no other one.
const Noise = "The difference is at most 3 s. Many cells are measured at once, and their load can delay a process by that much."

// A Harm is one line of a cell.
type Harm struct {
	Text    string
	Worse   bool   // than with the rival
	Promise string // that makes a worse harm unavoidable; empty if none does
	Reason  string // why the harm is a little greater than the rival's, although it does not count as worse; empty if it is not greater
}

// A Pair has the harms of one event for one subject, with Tenure and with its rival.
type Pair struct {
	Event, Subject, RivalName string
	Tenure, Rival             []Harm
}

// A Verdict has tables that compare Tenure with its rivals. The zero value has none.
type Verdict struct {
	Faults []string // the worse harms that no promise explains

	tables []string
	notes  []note
}

// A note explains the harms in some rows and columns.
type note struct {
	text             string
	events, subjects []string
}

// AddTable takes the pairs row by row. An event that has harmed nothing gets no row, and is listed below the table.
func (v *Verdict) AddTable(rows [][]Pair) {
	head := []string{"event"}
	for _, p := range rows[0] {
		head = append(head, p.Subject, p.RivalName)
	}
	lines := []string{TableRow(head), "|" + strings.Repeat("---|", len(head)) + "\n"}
	var harmless []string
	for _, row := range rows {
		if !slices.ContainsFunc(row, func(p Pair) bool { return len(p.Tenure)+len(p.Rival) > 0 }) {
			harmless = append(harmless, row[0].Event)
			continue
		}
		cells := []string{row[0].Event}
		for _, p := range row {
			cells = append(cells, Describe(v.mark(p)), Describe(p.Rival))
		}
		lines = append(lines, TableRow(cells))
	}
	if len(harmless) > 0 {
		lines = append(lines, "\nNo harm on either side: "+strings.Join(harmless, "; ")+".\n")
	}
	v.tables = append(v.tables, strings.Join(lines, ""))
}

// TableRow returns a line of a table.
func TableRow(cells []string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

// mark returns Tenure's harms. The worse ones are bold. Their promises and reasons become notes.
func (v *Verdict) mark(p Pair) []Harm {
	marked := slices.Clone(p.Tenure)
	for i, h := range marked {
		switch {
		case !h.Worse && h.Reason == "":
		case !h.Worse:
			v.explain(p, h.Reason)
		case h.Promise == "":
			marked[i].Text = fmt.Sprintf("**%s** (worse)", h.Text)
			v.Faults = append(v.Faults, fmt.Sprintf("%s, %s: %s; with %s: %s", p.Event, p.Subject, h.Text, p.RivalName, Describe(p.Rival)))
		default:
			marked[i].Text = "**" + h.Text + "**"
			v.explain(p, h.Promise)
		}
	}
	return marked
}

// explain adds a pair to the note with a text, and adds the note if it is new.
func (v *Verdict) explain(p Pair, text string) {
	i := slices.IndexFunc(v.notes, func(n note) bool { return n.text == text })
	if i < 0 {
		i = len(v.notes)
		v.notes = append(v.notes, note{text: text})
	}
	n := &v.notes[i]
	if !slices.Contains(n.events, p.Event) {
		n.events = append(n.events, p.Event)
	}
	if !slices.Contains(n.subjects, p.Subject) {
		n.subjects = append(n.subjects, p.Subject)
	}
}

// Describe returns the text of a cell.
func Describe(harms []Harm) string {
	if len(harms) == 0 {
		return "no harm"
	}
	var lines []string
	for _, h := range harms {
		lines = append(lines, h.Text)
	}
	return strings.Join(lines, "<br>")
}

// Markdown returns the tables, and below them the notes, which name their rows and columns.
func (v *Verdict) Markdown() string {
	var text strings.Builder
	text.WriteString(strings.Join(v.tables, "\n"))
	if len(v.notes) > 0 {
		text.WriteString("\nWhere Tenure does worse, and why:\n\n")
	}
	for _, n := range v.notes {
		fmt.Fprintf(&text, "- **%s** (%s):\n  %s\n", strings.Join(n.events, "; "), strings.Join(n.subjects, ", "), n.text)
	}
	return text.String()
}
