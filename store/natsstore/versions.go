package natsstore

import (
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/tenure-go/tenure/store/regstore"
)

// versionOf returns a message's version: its stream sequence number plus a checksum of its value. A server that was restored from a backup
// reuses sequence numbers. Every value that regstore writes has a random part, so the checksum tells an old message from a new one with the
// same number.
func versionOf(sequence uint64, value []byte) regstore.Version {
	return regstore.Version(fmt.Sprintf("%d-%08x", sequence, crc32.ChecksumIEEE(value)))
}

// number returns the sequence number part of a version.
func number(v regstore.Version) uint64 {
	text, _, _ := strings.Cut(string(v), "-")
	n, _ := strconv.ParseUint(text, 10, 64) // yields 0 for the empty version of a missing register
	return n
}

// maxSeen bounds the number of keys whose versions a history remembers. Forgetting a key only costs an extra read.
const maxSeen = 4096

// history holds the newest version of each register that the client has seen since it last connected. A conditional publish compares only
// sequence numbers, which can repeat after a restore. So before swapping a version that may predate a restore, the client reads the
// register and compares the full version.
type history struct {
	reconnects uint64                 // the client's reconnect count when this history began
	server     atomic.Pointer[string] // the result of checkLoss; nil until it has found no loss

	mu   sync.Mutex
	seen map[string]regstore.Version
}

// note records a version that the server has returned.
func (h *history) note(name string, v regstore.Version) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.seen == nil || len(h.seen) >= maxSeen {
		h.seen = map[string]regstore.Version{}
	}
	if v == "" {
		delete(h.seen, name)
	} else if number(v) >= number(h.seen[name]) {
		h.seen[name] = v
	}
}

// isNewest reports whether v is the newest version of the register seen since the last reconnect.
func (h *history) isNewest(name string, v regstore.Version) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return v == h.seen[name]
}

// sequenceSuffices reports whether a conditional publish can safely check version v by its sequence number alone, without a read first.
func (h *history) sequenceSuffices(name string, v regstore.Version) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return v == "" || v == h.seen[name] || number(v) < number(h.seen[name])
}
