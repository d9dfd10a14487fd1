package diagnose

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/measure"
	"github.com/tenure-go/tenure/cmd/tenure/internal/command/diagnose/rules"
	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/cmd/tenure/internal/times"
)

// JSON output of "tenure verify". Measured times are in seconds.
type (
	VerificationJSON struct {
		Store     string       `json:"store"`
		Kind      string       `json:"kind"`
		OK        bool         `json:"ok"` // no rule was broken, and no test was cut short
		Verdict   verdict      `json:"verdict"`
		Flags     []string     `json:"flags,omitzero"`    // recommended for members; empty for the defaults
		Warning   string       `json:"warning,omitempty"` // about the store's configuration
		Risks     []risk       `json:"risks"`
		PowerLoss string       `json:"powerLoss,omitempty"`
		TTL       string       `json:"ttl"`
		Seconds   float64      `json:"seconds"`
		Requests  int64        `json:"requests"`
		Handles   int          `json:"connections"`
		Rules     []ruleJSON   `json:"rules"`
		Renewal   *FiguresJSON `json:"renewal"` // null if not measured
		Round     *FiguresJSON `json:"round"`
		HandOver  *FiguresJSON `json:"handOver"`
		Advice    *adviceJSON  `json:"advice"`
		Default   boundsJSON   `json:"default"`
	}
	ruleJSON struct {
		Name    string        `json:"name"`
		Rule    string        `json:"rule"`
		Outcome rules.Outcome `json:"outcome"`
		Why     string        `json:"why,omitempty"`
	}
	adviceJSON struct {
		Needs         []needJSON  `json:"needs"`
		WithHeartbeat *boundsJSON `json:"withHeartbeat,omitempty"` // a shorter TTL; its Round field is the heartbeat interval
		boundsJSON
	}
	needJSON struct {
		What  string `json:"what"`
		Least string `json:"least"`
		Why   string `json:"why"`
	}
	boundsJSON struct {
		TTL      string  `json:"ttl"`
		Round    string  `json:"round"`
		Trust    string  `json:"trust"`
		Patience string  `json:"patience"`
		Crash    string  `json:"crash"`
		Clean    string  `json:"clean"`
		Grace    string  `json:"grace"`
		Drift    float64 `json:"drift"`
		Away     string  `json:"away,omitempty"`
	}
)

func (f *verifyFlags) printVerification(cmd *cobra.Command, v *verification) error {
	if f.JSON {
		return cli.PrintJSON(cmd.OutOrStdout(), v.json())
	}
	text := v.summary(f.details)
	if f.details {
		text += "\n" + v.details()
	}
	_, err := io.WriteString(cmd.OutOrStdout(), text)
	return err
}

func (v *verification) json() VerificationJSON {
	out := VerificationJSON{
		Store: v.store, Kind: v.kind, Verdict: v.verdict(), OK: v.verdict() == safe || v.verdict() == atRisk,
		TTL: v.ttl.String(), Seconds: v.took.Seconds(),
		Requests: v.requests, Handles: v.handles, Warning: v.warning, Risks: v.risks, PowerLoss: v.powerLoss, Rules: []ruleJSON{},
		Renewal: newFiguresJSON(v.renewals), Round: newFiguresJSON(v.rounds), HandOver: newFiguresJSON(v.handOvers),
		Default: newBoundsJSON(tenure.Options{TTL: times.TTL}, v.rounds),
	}
	for _, r := range v.results {
		out.Rules = append(out.Rules, ruleJSON{r.Name, r.Rule, r.Outcome, r.Why})
	}
	if v.recommended != nil {
		out.Flags = append([]string{}, strings.Fields(v.recommended.flags())...)
	}
	if v.advice != nil {
		out.Advice = &adviceJSON{boundsJSON: newBoundsJSON(tenure.Options{TTL: v.advice.TTL}, v.rounds)}
		if o := v.advice.WithHeartbeat; o != nil {
			out.Advice.WithHeartbeat = new(newBoundsJSON(*o, v.rounds))
		}
		for _, n := range v.advice.Needs {
			if n.What == "Outage" {
				n.What = "Round" // keep the published name, which programs may rely on
			}
			out.Advice.Needs = append(out.Advice.Needs, needJSON{n.What, n.Least.String(), n.Why})
		}
	}
	return out
}

// boundsOf returns the timing guarantees that the options give. The options must be valid.
func boundsOf(o tenure.Options) tenure.Bounds {
	b, _ := times.Of(o).Bounds()
	return b
}

func newBoundsJSON(o tenure.Options, rounds measure.Sample) boundsJSON {
	b := boundsOf(o)
	out := boundsJSON{
		TTL: o.TTL.String(), Round: b.Round.String(), Trust: b.Trust.String(), Patience: b.Patience.String(),
		Crash: b.Crash.String(), Clean: b.Clean.String(), Grace: b.Grace.String(), Drift: b.Drift,
	}
	if len(rounds) > 0 {
		out.Away = measure.Away(b, rounds.Max()).String()
	}
	return out
}

// details returns the extra output of --details: every rule, the measured times and the shortest TTL.
func (v *verification) details() string {
	var s strings.Builder
	put := func(format string, args ...any) { fmt.Fprintf(&s, format, args...) }
	put("The test made %d requests through %d connections in %v.\n\n", v.requests, v.handles, v.took.Round(100*time.Millisecond))
	v.putHolding(&s)
	for _, r := range v.named(rules.Broken) {
		put("\nBROKEN %s: %s\n%s\n", r.Name, r.Rule, indented(r.Why))
	}
	if left := v.named(rules.NotExercised); len(left) > 0 {
		put("\n%s not exercised:\n", cli.Counted(len(left), "rule"))
		for _, r := range left {
			put("  %s: %s\n%s\n", r.Name, r.Rule, indented(r.Why))
		}
	}
	if len(v.rounds) > 0 {
		put("\n")
		putFigures(&s, []measured{
			{"renewal", v.renewals}, {"round: renewal and read", v.rounds}, {"hand-over: function returned to next called", v.handOvers},
		})
	}
	if v.advice != nil {
		v.putAdvice(&s)
	}
	return s.String()
}

// putHolding lists the rules that hold, grouped by the part of their name before the slash.
func (v *verification) putHolding(s *strings.Builder) {
	holding := v.named(rules.Holds)
	fmt.Fprintf(s, "The store keeps %s:\n", cli.Counted(len(holding), "rule"))
	for len(holding) > 0 {
		kind, _, _ := strings.Cut(holding[0].Name, "/")
		var names []string
		for ; len(holding) > 0 && strings.HasPrefix(holding[0].Name+"/", kind+"/"); holding = holding[1:] {
			names = append(names, strings.TrimPrefix(holding[0].Name, kind+"/"))
		}
		s.WriteString(strings.Join(cli.Wrap(fmt.Sprintf("  %-10s ", kind), strings.Join(names, ", ")), "\n") + "\n")
	}
}

// indented returns text with every line indented.
func indented(text string) string {
	var lines []string
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		lines = append(lines, "      "+logline.Visible(line))
	}
	return strings.Join(lines, "\n")
}

func (v *verification) putAdvice(s *strings.Builder) {
	fmt.Fprintf(s, "\nThe shortest TTL is %v. A shorter one would miss one of these limits:\n", v.advice.TTL)
	w := tabwriter.NewWriter(s, 0, 0, 2, ' ', 0)
	for _, n := range v.advice.Needs {
		sum := n.Least.String()
		if n.Sum != "" {
			sum = n.Sum + " = " + sum
		}
		fmt.Fprintf(w, "  %s\tat least %s\t%s\n", n.What, sum, n.Why) //nolint:errcheck // a strings.Builder never fails
	}
	_ = w.Flush() // a strings.Builder never fails
	s.WriteString("\n")
	fmt.Fprintln(w, "\tTTL\tROUND\tTRUST\tPATIENCE\tCRASH\tCLEAN\tGRACE\tDRIFT\tSTORE AWAY") //nolint:errcheck // a strings.Builder never fails
	for _, row := range []struct {
		name string
		ttl  time.Duration
	}{{"shortest", v.advice.TTL}, {"default", times.TTL}} {
		b := boundsOf(tenure.Options{TTL: row.ttl})
		fmt.Fprintf(w, "%s\t%v\t%s\t%s\t%s\t%s\t%s\t%s\t%.3f\t%s\n", row.name, row.ttl, brief(b.Round), brief(b.Trust), brief(b.Patience), //nolint:errcheck // a strings.Builder never fails
			brief(b.Crash), brief(b.Clean), brief(b.Grace), b.Drift, brief(measure.Away(b, v.rounds.Max())))
	}
	_ = w.Flush() // a strings.Builder never fails
	fmt.Fprintf(s, "STORE AWAY is how long the store may be down while a leader keeps working.\nThe other columns: %s\n", cli.PageURL("guarantees.md"))
	if o := v.advice.WithHeartbeat; o != nil {
		b := boundsOf(*o)
		fmt.Fprintf(s, "\n--ttl %v --heartbeat %v is also enough: the store may be down for %s, and a crash costs at most %s.\n",
			o.TTL, o.Heartbeat, brief(measure.Away(b, v.rounds.Max())), brief(b.Crash))
	}
}
