package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/internal/host/smallfile"
)

// TENURE_STORE is easily lost, for example after sudo or under cron. A process cannot tell whether another host runs the same command, so if
// it fell back to a file of its own, each host would elect a leader. A command that writes therefore refuses to run without a store. One that
// only reads can do no harm, so it falls back to the local store, and says so if its output could mislead.

// unitsDir is the directory that holds the environment files of the packaged systemd units.
const unitsDir = "/etc/tenure"

// NamesStore reports whether --store or TENURE_STORE is set.
func (c *Flags) NamesStore() bool {
	_, set := os.LookupEnv(stores.StoreEnv)
	return set || c.Store.given
}

// RequireStore returns a usage error if no store is named. Opening a store for writing checks that too, so only a command that acts before
// it opens the store needs to call it.
func (c *Flags) RequireStore() error {
	if c.NamesStore() {
		return nil
	}
	return ExitWith(ExitUsage, fmt.Errorf("no store is named: %s; the store %q will do if all members run as this user on this host",
		storeRemedy(unitsDir), stores.Local))
}

// NoteNoStore prints a note to standard error if the command has fallen back to the local store. It does so only once.
func NoteNoStore(cmd *cobra.Command) {
	flag := cmd.Flag("store")
	if flag == nil {
		return
	}
	value, ok := flag.Value.(*storeFlag)
	if !ok || value.noted {
		return
	}
	value.noted = true
	if !(&Flags{Store: *value}).NamesStore() {
		cmd.PrintErrf("tenure: note: no store is named, so this command reads the local store, %s; if the members use another store, %s\n",
			Plain(stores.Absolute(stores.Local)), storeRemedy(unitsDir))
	}
}

var setsStore = Pattern(`(?m)^\s*` + stores.StoreEnv + `\s*=`)

// storeRemedy returns advice on how to specify a store. It mentions the environment files under dir that name a store, and those that this
// user cannot read. It never shows their content, which includes passwords.
func storeRemedy(dir string) string {
	files, _ := filepath.Glob(filepath.Join(dir, "*", "env")) // the pattern is valid
	files = slices.DeleteFunc(append([]string{filepath.Join(dir, "env")}, files...), func(file string) bool {
		if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
			return true
		}
		text, err := smallfile.Read(file)
		return err == nil && !setsStore().Match(text)
	})
	remedy := "give --store or set " + stores.StoreEnv
	if len(files) > 0 {
		remedy += ", as in " + NamesText(files, 3)
	}
	return remedy
}
