package command

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
	"github.com/tenure-go/tenure/internal/testenv"
)

// TestNoFlagDropsAValue gives every flag of every command the values that the parser would drop or misread.
func TestNoFlagDropsAValue(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var check func(*cobra.Command)
		check = func(cmd *cobra.Command) {
			path := strings.TrimPrefix(cmd.CommandPath(), "tenure")
			code := cmp.Or(map[string]int{" run": cli.ExitRunFailed, " once": cli.ExitRunFailed}[path], cli.ExitUsage)
			cmd.InitDefaultHelpFlag()
			cmd.Flags().VisitAll(func(f *pflag.Flag) {
				flag := "--" + f.Name
				if f.NoOptDefVal != "" {
					w.do(path, flag, "false").fails(code, flag+" takes no separate value")
					w.do(path, flag, flag+"=false").fails(code, flag+" is given twice")
					w.do(path, flag+"=").fails(code, flag+" is empty")
					if f.Value.Type() != "bool" {
						w.do(path, flag, "20").fails(code, "write "+flag+"=20")
					}
					return
				}
				if _, isList := f.Value.(pflag.SliceValue); !isList {
					w.do(path, flag, "1", flag+"=2").fails(code, flag+" is given twice")
				}
				if !slices.Contains([]string{" state list", " state watch"}, path) || f.Name != "prefix" {
					w.do(path, flag, "").fails(code, flag+" is empty")
					w.do(path, flag+"=\r").fails(code, flag+" is empty")
				}
				w.do(path, flag, "--json=true").fails(code, flag+" has no value before --json")
				w.do(path, flag, "--", "true").fails(code, flag+" has no value before --")
			})
			for _, sub := range cmd.Commands() {
				check(sub)
			}
		}
		check(NewRoot())
		w.expectNoStore()
	})
}

func TestShardNamesOnSeparateLines(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.withAllKindsOfWork()
		w.do("shards g --yes --names", "eu\r\nus\r\nasia\r").expect(0)
		w.do("shards g --yes --names eu,us,asia --json").expect(0)
		w.do("shards g --yes --remove", "us\nasia").expect(0).says("g has changed: removed us, asia\n")
	})
}

func TestPauseRefusesOneShard(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.withAllKindsOfWork()
		w.do("pause g/eu --yes").fails(cli.ExitFailed, `pause its whole group with "tenure pause g"`)
		w.do("pause shop/n --yes").expect(0)
		w.do("pause g/migrate --yes").expect(0)
	})
}

func TestUsersOverridePackagedFlags(t *testing.T) {
	t.Parallel()
	preset := func(file, pattern string) (words []string) {
		text, err := os.ReadFile("../../../../examples/" + file)
		testenv.Check(t, err)
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			words = append(strings.Fields(m[1]), words...) // the component inserts each flag at the front
		}
		return words
	}
	unit := preset("systemd/tenure-serve.service", `ExecStart=\S+ (serve .+) \$FLAGS\n`)
	component := append([]string{"run"}, preset("kustomize/tenure/steps.yaml", `command/2, value: "?([^"}]+)`)...)
	for flag, args := range map[string][]string{"--data": unit, "--ttl": component, "--lock-file": component} {
		cmd, _, err := NewRoot().Find(args)
		testenv.Check(t, err)
		if len(args) < 2 {
			t.Fatalf("found no preset flags in %q", args)
		}
		if _, err := cli.CheckValues(cmd.Flags(), slices.Concat(args, []string{flag, "1s"})); err != nil {
			t.Errorf("%q with %s: %v", args, flag, err)
		}
		if _, err := cli.CheckValues(cmd.Flags(), slices.Concat(args, []string{flag, "1s", flag, "2s"})); err == nil {
			t.Errorf("%q accepts %s twice", args, flag)
		}
	}
}

func TestErrorAbridgesAHugeValue(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		c := w.do("wait n --timeout", strings.Repeat("é", 50_000))
		c.fails(cli.ExitUsage, "must be a duration")
		if n := len(c.stderr.String()); n > 1000 {
			t.Errorf("the error has %d bytes", n)
		}
	})
}
