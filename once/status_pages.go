package once

import (
	"slices"
	"strings"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/store"
)

// The store's List has no limit or range parameters, so a reader pages through the records by key prefix. It learns most job names from
// their notes (the keys under keyspace.JobNotes, such as the schedule). But a job can have records and no notes, for example after an
// interrupted deletion, so the pages also cover the prefixes between the known jobs.

// pageJobs and pagePrefixes are the maximum numbers of known jobs and of record prefixes in one request.
const pageJobs, pagePrefixes = 128, 1024

// oneTimeScale multiplies those limits for a reader that reads only once. Somebody is waiting for its result, and each page costs a round
// trip. Also, splitting the jobs into pages costs 255 prefixes for each byte that their names share. A reader in follow mode keeps the
// small pages, because it shares its memory limit with the process's real work.
const oneTimeScale = 4

// rereadJobs replaces pageJobs when a reader reads changed jobs again. The first load can finish in the background, but these pages must
// all arrive within one scrape, even from a slow store.
const rereadJobs = 4 * pageJobs

// jobPage describes one request. It reads the records under the prefixes, plus the leader, pause and metadata keys of the known jobs under
// them.
type jobPage struct{ prefixes, jobs []string }

func (p jobPage) query() store.Query {
	q := store.Prefix(append(slices.Clone(p.prefixes), keyspace.MembersPrefix)...)
	for _, job := range p.jobs {
		q.Keys = append(q.Keys, keyspace.SeatKey(job), keyspace.PauseKey(job))
		q.Prefixes = append(q.Prefixes, keyspace.DataPrefix+keyspace.NotesOf(job))
	}
	return q
}

// pagesOf returns pages that select exactly the given jobs.
func pagesOf(jobs []string) (pages []jobPage) {
	for some := range slices.Chunk(jobs, rereadJobs) {
		p := jobPage{jobs: some}
		for _, job := range some {
			p.prefixes = append(p.prefixes, recordsPrefix(job))
		}
		pages = append(pages, p)
	}
	return pages
}

// pagesOfAll returns pages that select each record in the store once. The argument scale multiplies the limits of a page.
func pagesOfAll(known []string, scale int) []jobPage {
	prefixes := make([]string, len(known))
	for i, job := range known {
		prefixes[i] = recordsPrefix(job)
	}
	slices.Sort(prefixes)
	return cover([]jobPage{{}}, keyspace.DataPrefix+keyspace.JobRuns, prefixes, scale)
}

// cover adds pages until they select all keys under prefix. The argument known holds the sorted record prefixes of the known jobs under
// that prefix. If those don't fit in one page, cover splits the prefix by its next byte.
func cover(pages []jobPage, prefix string, known []string, scale int) []jobPage {
	if len(known) > scale*pageJobs {
		for c := 1; c < 256; c++ { // start at 1, because keys never contain NUL
			longer, n := prefix+string([]byte{byte(c)}), 0
			for n < len(known) && strings.HasPrefix(known[n], longer) {
				n++
			}
			pages, known = cover(pages, longer, known[:n], scale), known[n:]
		}
		return pages
	}
	if p := pages[len(pages)-1]; len(p.jobs)+len(known) > scale*pageJobs || len(p.prefixes) == scale*pagePrefixes {
		pages = append(pages, jobPage{})
	}
	p := &pages[len(pages)-1]
	p.prefixes = append(p.prefixes, prefix)
	for _, records := range known {
		job, _ := jobOf(records)
		p.jobs = append(p.jobs, job)
	}
	return pages
}
