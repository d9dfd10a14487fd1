package regstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
	"time"

	"github.com/tenure-go/tenure/store"
)

// The book is binary, because every member decodes all of it after each change. A number is an unsigned
// varint. A text is its length and its bytes. A list is its length and its elements.
//
//	magic, format, revision, compacted
//	list of leases:    ID, TTL in nanoseconds
//	list of entries:   key, value, created, modified, lease
//	list of deletions: key, revision
//	list of writes:    ID as a text
//
// In format 2, all fields after the format are one zlib stream.
const (
	magic            = "tenure"
	plainFormat      = 1
	compressedFormat = 2
)

// format2Mark is added to the TTL of a lease, which is whole milliseconds, if its holder reads format 2. Older releases keep the
// TTL when they rewrite the book, and would refuse a new field.
const format2Mark = 2 * time.Nanosecond

// markable rounds a TTL up to whole milliseconds.
func markable(ttl time.Duration) time.Duration {
	return (min(ttl, math.MaxInt64-time.Millisecond) + time.Millisecond - 1).Truncate(time.Millisecond)
}

// bookError is for a value that is no book. It is a store.ErrUnavailable.
type bookError string

// Only a value that begins with the magic is certainly ours to delete.
const (
	errCorrupt bookError = "the store is corrupt; restore or delete it, or choose another name"
	errForeign bookError = "the store is corrupt, or belongs to another program; check its address, or choose another name"
)

func (e bookError) Error() string { return store.ErrUnavailable.Error() + ": " + string(e) }

func (e bookError) Unwrap() error { return store.ErrUnavailable }

// encode returns the book in format 1.
func (b *book) encode() []byte {
	size, keys := b.overhead(), make([]string, 0, len(b.entries))
	for key, e := range b.entries {
		size, keys = size+entrySize(e), append(keys, key)
	}
	for _, d := range b.deletions {
		size += textSize(len(d.Key)) + numberSize(d.At)
	}
	slices.Sort(keys)
	out := appendNumber(append(make([]byte, 0, size), magic...), plainFormat)
	out = appendNumber(out, b.revision)
	out = appendNumber(out, b.compacted)
	out = appendNumber(out, len(b.leases))
	for _, id := range slices.Sorted(maps.Keys(b.leases)) {
		out = appendNumber(out, id)
		ttl := b.leases[id]
		if b.readsFormat2[id] {
			ttl += format2Mark
		}
		out = appendNumber(out, ttl)
	}
	out = appendNumber(out, len(b.entries))
	for _, key := range keys {
		e := b.entries[key]
		out = appendText(out, key)
		out = appendText(out, e.Value)
		out = appendNumber(out, e.Created)
		out = appendNumber(out, e.Modified)
		out = appendNumber(out, e.Lease)
	}
	out = appendNumber(out, len(b.deletions))
	for _, d := range b.deletions {
		out = appendText(out, d.Key)
		out = appendNumber(out, d.At)
	}
	out = appendNumber(out, len(b.writes))
	for _, id := range b.writes {
		out = appendText(out, id)
	}
	return out
}

// overhead returns at least the bytes of the encoded book without its entries and deletions, after the next write.
func (b *book) overhead() int {
	const header, write = 40, 17
	size := header + write*min(len(b.writes)+1, keepWrites)
	for id, ttl := range b.leases {
		size += numberSize(id) + numberSize(ttl)
	}
	return size
}

// entrySize returns the bytes of an entry in the encoded book.
func entrySize(e store.Entry) int {
	return textSize(len(e.Key)) + textSize(len(e.Value)) + numberSize(e.Created) + numberSize(e.Modified) + numberSize(e.Lease)
}

func numberSize[N ~int | ~int64](n N) int { return (bits.Len64(uint64(n)|1) + 6) / 7 }

func textSize(length int) int { return numberSize(length) + length }

func appendNumber[N ~int | ~int64](out []byte, n N) []byte {
	return binary.AppendUvarint(out, uint64(n))
}

func appendText[T string | []byte](out []byte, text T) []byte {
	return append(appendNumber(out, len(text)), text...)
}

// decode reads a book, whose entries then point into value. A register that does not exist is an empty book.
func decode(value []byte) (*book, error) {
	b := &book{leases: map[store.LeaseID]time.Duration{}, readsFormat2: map[store.LeaseID]bool{}, entries: map[string]store.Entry{}}
	if value == nil {
		return b, nil
	}
	fields, compressed, err := unpack(value)
	if err != nil {
		return nil, err
	}
	b.compressed, b.size = compressed, len(value)
	r := reader{rest: fields}
	b.revision, b.compacted = r.revision(), r.revision()
	for range r.length() {
		id, ttl := store.LeaseID(r.number()), time.Duration(r.number())
		if _, twice := b.leases[id]; twice {
			return nil, errCorrupt
		}
		if ttl%time.Millisecond == format2Mark {
			ttl, b.readsFormat2[id] = ttl-format2Mark, true
		}
		b.leases[id] = ttl
	}
	entries := r.length()
	b.entries = make(map[string]store.Entry, min(entries, 4096)) // a bad length must not take the memory
	for range entries {
		e := store.Entry{Key: string(r.text()), Value: r.text(), Created: r.revision(), Modified: r.revision(), Lease: store.LeaseID(r.number())}
		b.entries[e.Key] = e
	}
	for range r.length() {
		b.deletions = append(b.deletions, deletion{string(r.text()), r.revision()})
	}
	for range r.length() {
		b.writes = append(b.writes, string(r.text()))
	}
	if r.failed || len(r.rest) > 0 {
		return nil, errCorrupt
	}
	return b, nil
}

// unpack checks the magic and the format of a value, and returns the fields after them.
func unpack(value []byte) (fields []byte, compressed bool, err error) {
	rest, ours := bytes.CutPrefix(value, []byte(magic))
	r := reader{rest: rest}
	switch format := r.number(); {
	case !ours:
		return nil, false, errForeign
	case r.failed:
		return nil, false, errCorrupt
	case format == plainFormat:
		return r.rest, false, nil
	case format == compressedFormat:
		fields, err = expand(r.rest)
		return fields, true, err
	default:
		return nil, false, fmt.Errorf("%w: the book of the store has format %d, and this program reads formats 1 and 2; upgrade this program",
			store.ErrUnsupported, format)
	}
}

// reader reads the fields of a book. After a failure, all fields are zero.
type reader struct {
	rest   []byte
	failed bool
}

func (r *reader) number() int64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		*r = reader{failed: true}
		return 0
	}
	r.rest = r.rest[size:]
	return int64(n)
}

func (r *reader) revision() store.Revision { return store.Revision(r.number()) }

// length reads the length of a text or a list. Each element takes at least one byte.
func (r *reader) length() int {
	n := r.number()
	if n < 0 || n > int64(len(r.rest)) {
		*r = reader{failed: true}
		return 0
	}
	return int(n)
}

func (r *reader) text() []byte {
	n := r.length()
	text := r.rest[:n:n]
	r.rest = r.rest[n:]
	return text
}
