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
	all = append(all, b.requestTable(days))
	first := all[0]
	first.more = all[1:]
	first.method = fmt.Sprintf("Each leader is watched for %s. A cell counts %d leaders unless it names another number. "+
		"The time to lead is the median of %[2]d new members. Requests are the mean of the leaders that kept their terms, and include refused ones.",
		asSetting(b.slowing.length), b.slowing.trials)
	return first
}

// requestTable returns the load that a leader puts on a store that refuses requests, with a row for each contender.
func (b *bench) requestTable(days []slowResults) *table {
	tab := newTable("", "requests of a leader in a minute")
	var refusing []slowResults
	for i, day := range slowDays {
		if day.status != 0 && days[i] != nil {
			tab.columns, refusing = append(tab.columns, day.title), append(refusing, days[i])
		}
	}
	if len(refusing) == 0 {
		return tab
	}
	for _, s := range slowStores {
		for i, c := range refusing[0][s.kind] {
			row := []string{c.title + " over " + titles[s.kind]}
			for _, day := range refusing {
				row = append(row, day[s.kind][i].requestsCell(b.slowing.length))
			}
			tab.rows = append(tab.rows, row)
		}
	}
	return tab
}

func (c *tally) requestsCell(watched time.Duration) string {
	kept := c.leaders - c.lost
	if kept == 0 {
		return noSample
	}
	return whole(float64(c.requests) / float64(kept) / watched.Minutes())
}

func (c *tally) lostCell() string {
	switch {
	case c.leaders == 0:
		return noSample
	case c.overlaps > 0:
		return fmt.Sprintf("%d of %d, with two leaders at once in %d", c.lost, c.leaders, c.overlaps)
	case c.lost > 0:
		return fmt.Sprintf("%d of %d", c.lost, c.leaders)
	case c.leaders > len(c.elected): // more than the usual trials
		return fmt.Sprintf("none of %d", c.leaders)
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
