package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/logline"
	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
)

// Kubernetes leaves a reference to an unknown variable as it is. All pods would then have the same ID, or a wrong store.

var (
	reference = Pattern(`\$\(([A-Z][A-Z0-9_]+)\)|\$\{([A-Z][A-Z0-9_]+)\}`)
	// bareReference is not for URLs, whose passwords may have a dollar sign.
	bareReference = Pattern(`\$([A-Z][A-Z0-9_]+)`)
)

// RefuseUnexpanded rejects the command line of a pod in which a variable has not been expanded. It leaves CMD and shell commands alone.
// A name with such a reference is valid, and may work in a lone pod, so it only gets a warning.
func RefuseUnexpanded(cmd *cobra.Command, args []string) error {
	if !stores.InPod() || cmd.DisableFlagParsing { // the completion of a command line
		return nil
	}
	doubt := unexpandedFlag(cmd, "id", "host", "name", "endpoint", "socket", "peer-advertise")
	if len(args) > 0 && strings.HasPrefix(cmd.Use, cmd.Name()+" NAME") {
		doubt = cmp.Or(unexpanded("NAME", args[0]), doubt)
	}
	if doubt != nil {
		line := logline.New(logline.Warn, "warning", "", doubt.Error())
		text := line.Text()
		if cmd.Flag("json").Value.String() == "true" {
			text = line.JSON()
		}
		cmd.PrintErr(text)
	}
	err := unexpandedFlag(cmd, "listen", "peer-listen", "release", "pod-label")
	for _, name := range []string{"check-cmd", "health-cmd"} {
		if flag := cmd.Flag(name); flag != nil && isURL(flag.Value.String()) {
			err = cmp.Or(err, unexpandedFlag(cmd, name))
		}
	}
	if err != nil {
		return Usage(cmd, "%w", err)
	}
	return nil
}

// unexpandedFlag applies unexpanded to those of the flags that the command has.
func unexpandedFlag(cmd *cobra.Command, names ...string) (err error) {
	for _, name := range names {
		if flag := cmd.Flag(name); flag != nil {
			err = cmp.Or(err, unexpanded("--"+name, flag.Value.String()))
		}
	}
	return err
}

func isURL(text string) bool {
	before, _, found := strings.Cut(text, "://")
	return found && !strings.Contains(before, " ")
}

// unexpanded returns an error if this is a pod, and a value has a reference to a variable. It shows nothing else of the value.
func unexpanded(what, value string) error {
	found := reference().FindStringSubmatch(value)
	if found == nil && !isURL(value) {
		found = bareReference().FindStringSubmatch(value)
	}
	if found == nil || !stores.InPod() {
		return nil
	}
	name, remedy := cmp.Or(found[1:]...), ""
	if !strings.HasPrefix(found[0], "$(") {
		remedy = "write $(" + name + "), and "
	}
	remedy += "define " + name + " in the container's env"
	if what == stores.StoreEnv {
		remedy += ", above " + what
	}
	return fmt.Errorf("%s has %s, which Kubernetes has not expanded: %s", what, found[0], remedy)
}
