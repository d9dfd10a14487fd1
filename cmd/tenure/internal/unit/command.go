package unit

import (
	"os"
	"strings"
)

// Arg is the argument that selects Main.
const Arg = "__unit"

// StopCommand returns the line for the shell that kills all that is left of an election's units.
func StopCommand(election string) string {
	quote := func(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
	return "exec " + quote(os.Args[0]) + " " + Arg + " kill -- " + quote(election)
}
