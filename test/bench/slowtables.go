package bench

import (
	"fmt"
	"slices"
	"time"
)

// slowTables returns a table for each store, with a row for each day.
func (b *bench) slowTables(days []slowResults) *table {
	var all []*table
	for _, s := range slowStores {
		tab, corner := newTable(""), []string{"over " + titles[s.kind]}
		for i, day := range slowDays {
			var lostTitles, electedTitles, lost, elected []string
			for _, c := range days[i][s.kind] {
				lostTitles, lost = append(lostTitles, "terms lost with "+c.title), append(lost, c.lostCell())
				electedTitles = append(electedTitles, "time to lead with "+c.title)
				elected = append(elected, c.electedCell(b.slowing.length+b.extraOn(day)))
			}
			if len(lost) > 0 {
				tab.columns = slices.Concat(corner, lostTitles, electedTitles)
				tab.rows = append(tab.rows, slices.Concat([]string{day.title}, lost, elected))
			}
		}
		all = append(all, tab)
	}
	first := all[0]
	first.more = all[1:]
	first.method = fmt.Sprintf("Each leader is watched for %s. The time to lead is the median of %d new members.", asSetting(b.slowing.length), b.slowing.trials)
	return first
}

func (c *tally) lostCell() string {
	switch trials := len(c.elected); {
	case trials == 0:
		return noSample
	case c.overlaps > 0:
		return fmt.Sprintf("%d of %d, with two leaders at once in %d", c.lost, trials, c.overlaps)
	case c.lost > 0:
		return fmt.Sprintf("%d of %d", c.lost, trials)
	}
	return "none"
}

func (c *tally) electedCell(waited time.Duration) string {
	switch {
	case !c.host.admitsNew():
		return "not tried"
	case len(c.elected) == 0:
		return noSample
	case c.elected.p(50) == notElected:
		return "over " + asSetting(waited)
	}
	return inSeconds(c.elected.p(50).Seconds())
}
