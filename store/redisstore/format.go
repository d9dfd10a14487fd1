package redisstore

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/expiry"
	"github.com/tenure-go/tenure/store/internal/feed"
)

// keys holds the names of the three Redis keys of a full (named) store. The table shows their contents in format 1. ID is a lease ID in 16
// hex digits, and PULSE is a value that changes with each renewal of the lease.
//
//	data, a hash
//		format, revision   the version of this format, and the latest revision
//		mark               a random number that changes with each revision
//		ring               a random number that changes whenever a lease starts or ends
//		floor              the log holds the revisions above this one
//		bytes, segments    the total bytes ever logged, and the points at which the log will be trimmed
//		dying              the number of ended leases whose entries are hidden but not yet deleted
//		master, process    the last writing server's replication ID, and its full record; see promotion.lua
//		eKEY               an entry: "CREATED MODIFIED ID VALUE"
//		lID                a lease: "TTL PULSE"
//		sID                how far the deletion of an ended lease's entries has progressed
//	index, a sorted set in lexicographic order
//		""                 keeps the set from being empty
//		kKEY               an entry
//		lID TTL            a lease
//		oID/KEY            a key attached to a lease
//		cSTEPREVISION ID   an ended lease with many keys, and the next step of its cleanup
//	log, a stream
//		REVISION-0         a commit, in the field c; see parseItem
//		                   or a notice: an empty commit whose field name is "n" plus the next commit without its values
type keys struct{ data, index, log string }

func keysOf(name string) keys {
	tagged := "tenure:{" + name + "}:"
	return keys{data: tagged + "data", index: tagged + "index", log: tagged + "log"}
}

// errNoAnswer is the error for a reply that cannot have come from the script. Unlike errGarbled, it doesn't mean that the data is corrupt.
var errNoAnswer = fmt.Errorf("%w: redis: the reply to a script has an unexpected form: check the server, and any proxy in front of it", store.ErrUnavailable)

// errGarbled is the error for stored data in a form that Tenure never writes.
var errGarbled = fmt.Errorf("%w: redis: the store has data in an unknown form: restore its keys from a backup, or delete them", store.ErrUnavailable)

// point identifies a state of the store: a revision, and the random mark written with it. The revision alone isn't enough, because after a
// restore from backup the same revision is reused, with a different mark.
type point struct {
	revision store.Revision
	mark     string
}

// answer is a parsed reply from the store's Lua script.
type answer struct {
	outcome string
	point
	rest []string
}

// The outcomes of the script.
const (
	succeeded = "ok"
	refused   = "refused"
	leaseGone = "gone"
	sendAgain = "again" // the script has recorded a failover instead of running the operation, or needs the time for that
)

func texts(values []any) (all []string, ok bool) {
	all = make([]string, len(values))
	for i, v := range values {
		all[i], ok = v.(string)
		if !ok {
			return nil, false
		}
	}
	return all, true
}

func parseAnswer(value any) (answer, error) {
	parts, _ := value.([]any)
	if len(parts) != 4 {
		return answer{}, errNoAnswer
	}
	first, firstOK := texts(parts[:3])
	list, _ := parts[3].([]any)
	rest, restOK := texts(list)
	if !firstOK || !restOK {
		return answer{}, errNoAnswer
	}
	revision, err := parseRevision(first[1])
	return answer{outcome: first[0], point: point{revision, first[2]}, rest: rest}, err
}

func parseRevision(text string) (store.Revision, error) {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		return 0, errGarbled
	}
	return store.Revision(n), nil
}

func formatID(id store.LeaseID) string { return fmt.Sprintf("%016x", uint64(id)) }

func parseID(text string) (store.LeaseID, error) {
	n, err := strconv.ParseUint(text, 16, 64)
	if err != nil {
		return 0, errGarbled
	}
	return store.LeaseID(n), nil
}

func parseEntry(key, record string) (e store.Entry, err error) {
	fields := strings.SplitN(record, " ", 4)
	if len(fields) != 4 {
		return e, errGarbled
	}
	e = store.Entry{Key: strings.Clone(key), Value: []byte(fields[3])} // clone so that the key doesn't pin the whole commit in memory
	e.Created, err = parseRevision(fields[0])
	if err != nil {
		return e, err
	}
	e.Modified, err = parseRevision(fields[1])
	if err != nil {
		return e, err
	}
	e.Lease, err = parseID(fields[2])
	return e, err
}

// appendEntries parses pairs of a key and a record.
func appendEntries(entries []store.Entry, pairs []string) ([]store.Entry, error) {
	for ; len(pairs) >= 2; pairs = pairs[2:] {
		e, err := parseEntry(pairs[0], pairs[1])
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func parseLease(id, ttl string) (store.Lease, error) {
	nanoseconds, err := strconv.ParseUint(ttl, 10, 63)
	if err != nil || nanoseconds == 0 {
		return store.Lease{}, errGarbled
	}
	parsed, err := parseID(id)
	return store.Lease{ID: parsed, TTL: time.Duration(nanoseconds)}, err
}

// newPulse returns a unique value to store with a lease renewal: the Unix time in milliseconds, and a random number.
func newPulse() string { return fmt.Sprintf("%d.%s", time.Now().UnixMilli(), newMark()) }

func parsePulse(id, record string) (expiry.Pulse, error) {
	ttl, pulse, _ := strings.Cut(record, " ")
	text, _, _ := strings.Cut(pulse, ".")
	written, _ := strconv.ParseInt(text, 10, 64) // only a hint, so errors are ignored
	l, err := parseLease(id, ttl)
	return expiry.Pulse{Lease: l, Mark: pulse, Written: time.UnixMilli(written)}, err
}

// item is a commit in the log.
type item struct {
	store.Changes
	previous, mark string
	large          store.LeaseID // ID of a lease that this commit ended, if it had too many keys to log; see expand
}

// parseItem parses a commit from the log. A commit is a list of string pairs, with each string encoded as LENGTH:TEXT. The first pair holds
// the marks of the previous revision and of this one. Each later pair is one of:
//
//   - a key and its record, for a put;
//   - a key and its lease ID, for a put whose value was left out (an "outline");
//   - a key and "", for a deletion;
//   - "" and a lease ID, for the end of a lease with many keys.
func parseItem(id, text string) (it item, err error) {
	it.Revision, err = parseRevision(strings.TrimSuffix(id, "-0"))
	if err != nil {
		return item{}, err
	}
	it.previous, it.mark, text, err = cutPair(text)
	if err != nil {
		return item{}, err
	}
	for text != "" {
		var key, record string
		var e store.Entry
		key, record, text, err = cutPair(text)
		switch {
		case err != nil:
		case key == "":
			it.large, err = parseID(record)
		case record == "":
			it.deletes(key)
		case !strings.Contains(record, " "):
			e.Lease, err = parseID(record)
			it.Events = append(it.Events, feed.Outline(it.Revision, strings.Clone(key), e.Lease))
		default:
			e, err = parseEntry(key, record)
			it.Events = append(it.Events, store.Event{Entry: e})
		}
		if err != nil {
			return item{}, err
		}
	}
	return it, nil
}

func (it *item) point() point { return point{it.Revision, it.mark} }

func (it *item) deletes(key string) {
	it.Events = append(it.Events, store.Event{Deleted: true, Entry: store.Entry{Key: strings.Clone(key), Modified: it.Revision}})
}

func cutPair(text string) (first, second, rest string, err error) {
	var pair [2]string
	for i := range pair {
		length, after, found := strings.Cut(text, ":")
		n, err := strconv.Atoi(length)
		if !found || err != nil || n < 0 || n > len(after) {
			return "", "", "", errGarbled
		}
		pair[i], text = after[:n], after[n:]
	}
	return pair[0], pair[1], text, nil
}

// parseLog parses the reply to XREAD on one stream, in RESP2 or RESP3. A notice (the log entry that announces a large commit) yields two
// items: its own empty commit, and the large commit without its values.
func parseLog(value any) (items []item, err error) {
	var entries []any
	switch streams := value.(type) {
	case map[any]any:
		for _, stream := range streams {
			entries, _ = stream.([]any)
		}
	case []any:
		for _, stream := range streams {
			_, list := pairOf(stream)
			entries, _ = list.([]any)
		}
	}
	for _, entry := range entries {
		id, fields := pairOf(entry)
		field, content := pairOf(fields)
		text, _ := content.(string)
		it, err := parseItem(id, text)
		if err != nil {
			return nil, err
		}
		items = append(items, it)
		if outline, notice := strings.CutPrefix(field, "n"); notice {
			mark := fmt.Sprintf("%d:%s", len(it.mark), it.mark) // a notice (advance summary of a large commit) shares that commit's mark
			if it, err = parseItem(fmt.Sprintf("%d-0", it.Revision+1), mark+mark+outline); err != nil {
				return nil, err
			}
			items = append(items, it)
		}
	}
	return items, nil
}

// pairOf unpacks a two-element reply [name, content]. It returns zero values for anything else.
func pairOf(value any) (name string, content any) {
	if pair, _ := value.([]any); len(pair) == 2 {
		name, _ = pair[0].(string)
		return name, pair[1]
	}
	return "", nil
}
