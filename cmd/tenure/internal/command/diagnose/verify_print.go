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
)

// JSON forms of a verification. Measured times are in seconds.
type (
	VerificationJSON struct {
		Store     string       `json:"store"`
		Kind      string       `json:"kind"`
		OK        bool         `json:"ok"`                // no rule is broken
		Warning   string       `json:"warning,omitempty"` // of the store's configuration
		Risks     []risk       `json:"risks"`
		PowerLoss string       `json:"powerLoss,omitempty"`
		TTL       string       `json:"ttl"`
		Seconds   float64      `json:"seconds"`
		Requests  int64        `json:"requests"`
		Handles   int          `json:"connections"`
		Rules     []ruleJSON   `json:"rules"`
		Renewal   *FiguresJSON `json:"renewal"` // null: not measured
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
		WithHeartbeat *boundsJSON `json:"withHeartbeat,omitempty"` // a shorter TTL; its round is the heartbeat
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
	_, err := io.WriteString(cmd.OutOrStdout(), v.text())
	return err
}

func (v *verification) json() VerificationJSON {
	out := VerificationJSON{
		Store: v.store, Kind: v.kind, OK: len(v.named(rules.Broken)) == 0, TTL: v.ttl.String(), Seconds: v.took.Seconds(),
		Requests: v.requests, Handles: v.handles, Warning: v.warning, Risks: v.risks, PowerLoss: v.powerLoss, Rules: []ruleJSON{},
		Renewal: newFiguresJSON(v.renewals), Round: newFiguresJSON(v.rounds), HandOver: newFiguresJSON(v.handOvers),
		Default: newBoundsJSON(tenure.Options{TTL: tenure.DefaultTTL}, v.rounds),
	}
	for _, r := range v.results {
		out.Rules = append(out.Rules, ruleJSON{r.Name, r.Rule, r.Outcome, r.Why})
	}
	if v.advice != nil {
		out.Advice = &adviceJSON{boundsJSON: newBoundsJSON(tenure.Options{TTL: v.advice.TTL}, v.rounds)}
		if o := v.advice.WithHeartbeat; o != nil {
			out.Advice.WithHeartbeat = new(newBoundsJSON(*o, v.rounds))
		}
		for _, n := range v.advice.Needs {
			out.Advice.Needs = append(out.Advice.Needs, needJSON{n.What, n.Least.String(), n.Why})
		}
	}
	return out
}

// boundsOf returns the bounds of valid options.
func boundsOf(o tenure.Options) tenure.Bounds {
	b, _ := o.Bounds()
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

func (v *verification) text() string {
	var s strings.Builder
	put := func(format string, args ...any) { fmt.Fprintf(&s, format, args...) }
	put("%s store %s: %d requests through %d short-lived connections in %v; the test data was removed\n\n",
		v.kind, cli.Plain(v.store), v.requests, v.handles, v.took.Round(100*time.Millisecond))
	v.putRisks(&s)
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
	if v.warning != "" || len(v.risks) > 0 {
		put("\nRead the warnings and risks at the top before you rely on this store. They do not change the exit code.\n")
	}
	return s.String()
}

// putHolding lists the rules that hold, with one line for each kind.
func (v *verification) putHolding(s *strings.Builder) {
	holding := v.named(rules.Holds)
	fmt.Fprintf(s, "%s hold:\n", cli.Counted(len(holding), "rule"))
	kind := ""
	for _, r := range holding {
		k, name, _ := strings.Cut(r.Name, "/")
		switch {
		case k == kind:
			fmt.Fprintf(s, ", %s", name)
		case kind != "":
			fmt.Fprintf(s, "\n  %-10s %s", k, name)
		default:
			fmt.Fprintf(s, "  %-10s %s", k, name)
		}
		kind = k
	}
	s.WriteString("\n")
}

// indented returns a text with every line indented.
func indented(text string) string {
	return "      " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n      ")
}

func (v *verification) putAdvice(s *strings.Builder) {
	fmt.Fprintf(s, "\n--ttl %v suits this store: the shortest of whole seconds with\n", v.advice.TTL)
	w := tabwriter.NewWriter(s, 0, 0, 2, ' ', 0)
	for _, n := range v.advice.Needs {
		sum := n.Least.String()
		if n.Sum != "" {
			sum = n.Sum + " = " + sum
		}
		fmt.Fprintf(w, "  %s\tat least %s\t%s\n", n.What, sum, n.Why) //nolint:errcheck // a strings.Builder never fails
	}
	_ = w.Flush() // a builder takes all
	s.WriteString("\n")
	fmt.Fprintln(w, "\tTTL\tROUND\tTRUST\tPATIENCE\tCRASH\tCLEAN\tGRACE\tDRIFT\tSTORE AWAY") //nolint:errcheck // a strings.Builder never fails
	for _, row := range []struct {
		name string
		ttl  time.Duration
	}{{"suits", v.advice.TTL}, {"default", tenure.DefaultTTL}} {
		b := boundsOf(tenure.Options{TTL: row.ttl})
		fmt.Fprintf(w, "%s\t%v\t%s\t%s\t%s\t%s\t%s\t%s\t%.3f\t%s\n", row.name, row.ttl, brief(b.Round), brief(b.Trust), brief(b.Patience), //nolint:errcheck // a strings.Builder never fails
			brief(b.Crash), brief(b.Clean), brief(b.Grace), b.Drift, brief(measure.Away(b, v.rounds.Max())))
	}
	_ = w.Flush() // a builder takes all
	fmt.Fprintf(s, "STORE AWAY is how long it may be out of reach without a loss; Patience is %d of the slowest rounds at the default.\n",
		boundsOf(tenure.Options{}).Patience/max(v.rounds.Max(), 1))
	s.WriteString("docs/guarantees.md explains the other columns. To outlast a failover of the store, give its duration with --outage.\n")
	if o := v.advice.WithHeartbeat; o != nil {
		b := boundsOf(*o)
		fmt.Fprintf(s, "\n--ttl %v --heartbeat %v also suits it: the store may be away for %s, and a crash costs at most %s.\n",
			o.TTL, o.Heartbeat, brief(measure.Away(b, v.rounds.Max())), brief(b.Crash))
	}
}
