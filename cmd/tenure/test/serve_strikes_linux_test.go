package test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// This file plans the strikes of TestServeCampaign. A plan depends only on the seed.

var threeServers = []string{"a", "b", "c"}

// serverFate is the effect of a strike on one server.
type serverFate string

const (
	fateRuns    serverFate = "runs"
	fateStopped serverFate = "stopped"
	fateKilled  serverFate = "killed"
	fateBehind  serverFate = "behind" // it is killed before the others, and misses writes
	fateEmpty   serverFate = "empty"  // it loses its data
	fateOld     serverFate = "old"    // it returns with a copy from just before the last writes
	fateOldest  serverFate = "oldest" // it returns with a copy from before the cluster's first strike
)

// serverStrike takes servers down, and starts them again.
type serverStrike struct {
	fates  map[string]serverFate
	starts [][]string // the servers of a group start together
}

// planServerStrike leaves all writes on at least one server, because no remedy could bring them back otherwise.
// In a severe strike only one server keeps them, and it starts last. Chance alone would rarely choose that.
func planServerStrike(r *rand.Rand, severe bool) serverStrike {
	fates := []serverFate{fateRuns, fateRuns, fateStopped, fateKilled, fateBehind, fateEmpty, fateEmpty, fateEmpty, fateOld, fateOldest}
	for {
		s := serverStrike{fates: map[string]serverFate{}}
		for _, i := range r.Perm(len(threeServers)) {
			name := threeServers[i]
			s.fates[name] = fates[r.IntN(len(fates))]
			switch last := len(s.starts) - 1; {
			case s.fates[name] == fateRuns:
			case last >= 0 && r.IntN(3) == 0:
				s.starts[last] = append(s.starts[last], name)
			default:
				s.starts = append(s.starts, []string{name})
			}
		}
		if len(s.starts) == 0 || len(s.whole()) == 0 || len(s.with(fateBehind)) > 1 {
			continue
		}
		if !severe || len(s.whole()) == 1 && slices.Equal(s.starts[len(s.starts)-1], s.whole()) {
			return s
		}
	}
}

func (s serverStrike) with(fates ...serverFate) []string {
	return slices.DeleteFunc(slices.Clone(threeServers), func(name string) bool { return !slices.Contains(fates, s.fates[name]) })
}

// whole returns the servers that keep all writes.
func (s serverStrike) whole() []string { return s.with(fateRuns, fateStopped, fateKilled) }

// turn returns the group in which a server starts, or -1 if it runs all the time.
func (s serverStrike) turn(name string) int {
	return slices.IndexFunc(s.starts, func(group []string) bool { return slices.Contains(group, name) })
}

// knownLimit names the order if it may lose writes, and returns "" for all others.
func (s serverStrike) knownLimit() string {
	kind, pair := "two empty", s.with(fateEmpty)
	if len(pair) < 2 {
		kind, pair = "two outdated", s.with(fateOld, fateOldest, fateBehind)
	}
	if len(pair) < 2 {
		return ""
	}
	switch both, third := max(s.turn(pair[0]), s.turn(pair[1])), s.turn(s.whole()[0]); {
	case third > both:
		return kind + ", third down"
	case third == both:
		return kind + ", third starting"
	case s.fates[pair[0]] != fateEmpty: // the two can elect each other without its vote
		return kind + ", third up"
	}
	return ""
}

func (s serverStrike) String() string {
	var groups []string
	for _, group := range s.starts {
		groups = append(groups, strings.Join(group, "+"))
	}
	return fmt.Sprintf("a %-7s b %-7s c %-7s start %-5s", s.fates["a"], s.fates["b"], s.fates["c"], strings.Join(groups, ","))
}
