package cli

import (
	"fmt"
	"strings"

	"github.com/tenure-go/tenure/shard"
)

// CheckCount returns an error if n is not a valid number of shards.
func CheckCount(flag string, n int) error {
	if n < 1 || n > shard.MaxCount {
		return fmt.Errorf("invalid %s %d: want 1 to %d", flag, n, shard.MaxCount)
	}
	return nil
}

// CheckShardNames returns an error if a list of shard names is invalid or probably mistyped.
func CheckShardNames(flag string, names []string) error {
	seen := make(map[string]bool, len(names))
	for _, name := range names {
		if err := CheckText("a name in "+flag, name, 1, shard.MaxName); err != nil {
			return err
		}
		switch {
		case name != strings.TrimSpace(name):
			return fmt.Errorf("%s contains the name %q: remove the spaces around it", flag, name)
		case seen[name]:
			return fmt.Errorf("%s contains the name %q twice: give each name once", flag, name)
		}
		seen[name] = true
	}
	return nil
}

// GroupText returns a message saying that an election is a group of shards, or is part of one.
func GroupText(election, group string) string {
	if election == group {
		return Plain(group) + " is a group of shards"
	}
	return Plain(election) + " belongs to the group of shards " + Plain(group)
}
