package warn

import (
	"fmt"
	"log/slog"
	"strings"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/format/name"
	"github.com/tenure-go/tenure/store"
)

// This file formats the messages about pauses and drains, including the warning that the store had lost one.

// Order is a pause or a drain.
type Order struct {
	Key      string
	Election string // empty for a drain

	verb, noun, name string
}

// PauseOrder returns the Order that pauses the named election, group or job. The argument noun says which of the three it is.
func PauseOrder(noun, name string) Order {
	return Order{Key: keyspace.PauseKey(name), Election: name, verb: "pause", noun: noun, name: name}
}

// DrainOrder returns the Order that drains the named member or host. The argument noun is "member" or "host".
func DrainOrder(noun, name string) Order {
	return Order{Key: keyspace.DrainKey(name), verb: "drain", noun: noun, name: name}
}

// Text returns a message saying that the order is in effect, who issued it, and why. e is the order's entry in the store.
func (o Order) Text(e *store.Entry) string {
	c, _ := keyspace.DecodeControl(e.Value) // a pause or drain applies even if it cannot be decoded
	text := fmt.Sprintf("%s %s is %s", o.noun, o.name, o.participle())
	switch {
	case c.Host != "":
		if o.noun != "host" {
			text += " with its host"
		}
		return fmt.Sprintf("%s%v; to end that, run: tenure undrain --host %s", text, c.Order, name.ForShell(c.Host))
	case keyspace.IsOperatorOrder(e):
		return fmt.Sprintf("%s%v; to end that, run: %s", text, c.Order, name.Command("tenure un"+o.verb, o.name))
	}
	return text + c.String()
}

// EndText returns a message saying that the order is no longer in effect.
func (o Order) EndText() string {
	return fmt.Sprintf("%s %s is no longer %s", o.noun, o.name, o.participle())
}

func (o Order) participle() string { return strings.TrimSuffix(o.verb, "e") + "ed" }

// RestoredOrder logs that the store had lost the pause or drain with the given key, and that this process has written it back. It returns
// the election, which is empty for a drain, and the warning for the Trace.
func RestoredOrder(log *slog.Logger, member, key string) (election string, warning error) {
	_, key, _ = keyspace.CutOrder(key)
	var order, lift string
	if host, ok := strings.CutPrefix(key, keyspace.HostDrainKey("")); ok {
		host = keyspace.Unescape(host)
		order, lift = fmt.Sprintf("drain of host %q", host), "tenure undrain --host "+name.ForShell(host)
	} else if id, ok := strings.CutPrefix(key, keyspace.DrainPrefix); ok {
		id = keyspace.Unescape(id)
		order, lift = fmt.Sprintf("drain of %q", id), name.Command("tenure undrain", id)
	} else {
		election = keyspace.Unescape(strings.TrimPrefix(key, keyspace.PausePrefix))
		order, lift = fmt.Sprintf("pause of %q", election), name.Command("tenure unpause", election)
	}
	warning = fmt.Errorf("the store had lost the %s, so this process has restored it; to end it, run: %s", order, lift)
	log.Warn("the store had lost an order", "member", member, "election", election, "error", warning)
	return election, warning
}
