package cli

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/format/cut"
)

// OrderFlags are the flags of all commands that affect other members.
type OrderFlags struct {
	Yes    bool
	Reason string
}

// Add adds --yes and --reason.
func (f *OrderFlags) Add(cmd *cobra.Command) {
	f.AddYes(cmd)
	cmd.Flags().StringVar(&f.Reason, "reason", "", "reason to show in status and logs")
}

// AddYes adds --yes alone.
func (f *OrderFlags) AddYes(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&f.Yes, "yes", "y", false, "do not ask for confirmation")
}

// AcceptYes adds a no-op --yes to a command that never asks for confirmation, so that it accepts the same flags as its opposite (unpause
// and pause, for example).
func AcceptYes(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolP("yes", "y", false, "has no effect: this command does not ask")
	return cmd
}

// Check rejects a reason that the library would reject. Without --yes, it also fails if there is
// no terminal to ask for confirmation. It runs before anything is created in a store.
func (f *OrderFlags) Check() error {
	switch {
	case len(f.Reason) > tenure.MaxReason:
		return fmt.Errorf("--reason has %d bytes: want at most %d", len(f.Reason), tenure.MaxReason)
	case !utf8.ValidString(f.Reason):
		return fmt.Errorf("--reason %q is not UTF-8", f.Reason)
	case !f.Yes && !askable():
		return errors.New("no terminal to ask for confirmation: add --yes to confirm")
	}
	return nil
}

// askable reports whether a user can see a question and answer it.
func askable() bool {
	return isatty.IsTerminal(os.Stdin.Fd()) && isatty.IsTerminal(os.Stderr.Fd())
}

// Confirm asks the user for confirmation, unless --yes was given.
func (f *OrderFlags) Confirm(format string, args ...any) error {
	if f.Yes {
		return nil
	}
	fmt.Fprintf(os.Stderr, format+" [y/N] ", args...)
	answer, err := bufio.NewReader(os.Stdin).ReadString('\n')
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	if err != nil {
		fmt.Fprintln(os.Stderr) // EOF, so end the prompt's line
	}
	return errors.New("not confirmed, nothing was changed")
}

// Order returns who is running the command and their --reason, which other members see.
func (f *OrderFlags) Order() tenure.Reason { return tenure.Reason{By: Operator(), Why: f.Reason} }

// Operator returns "user@host" for the current user. It falls back to the numeric user ID and omits an unknown host, because a failed
// lookup must not prevent anyone from deposing a leader.
func Operator() string {
	name := strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil && u.Username != "" {
		name = u.Username
	}
	if host, err := os.Hostname(); err == nil && host != "" {
		name += "@" + host
	}
	return cut.Head(name, tenure.MaxReason)
}
