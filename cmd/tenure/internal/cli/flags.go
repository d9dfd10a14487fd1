// Package cli contains helpers shared by the commands: flags, argument validation, exit codes, confirmation prompts, and text and JSON
// output.
package cli

import (
	"cmp"
	"fmt"
	"os"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
	"github.com/tenure-go/tenure/store/storeurl"
)

// Flags holds the flags that every command has.
type Flags struct {
	Store   storeFlag
	access  stores.Access
	JSON    bool
	Drivers []storeurl.Driver // in addition to stores.Drivers; tests use it for in-memory stores

	// HandlesSignals is true if the command handles SIGINT and SIGTERM itself while it writes to the store. reportInterrupt must then leave
	// those signals alone.
	HandlesSignals bool
}

// storeFlag is the value of --store. It distinguishes an empty value from a missing flag.
type storeFlag struct {
	text  string
	given bool
	noted bool // NoteNoStore has been called
}

func (f *storeFlag) String() string { return f.text }

func (f *storeFlag) Type() string { return "string" }

func (f *storeFlag) Set(text string) error {
	f.text, f.given = text, true
	return nil
}

// StoreURL returns the URL of the store to open. If the user has named none, it fails, unless the command only reads.
func (c *Flags) StoreURL() (string, error) {
	url, err := c.WhichStore()
	switch {
	case err != nil:
		return "", err
	case c.access != stores.ToRead:
		return url, c.RequireStore()
	}
	return url, stores.PrepareLocal(url)
}

// WhichStore returns the URL in --store or TENURE_STORE, or else that of the local store. It creates nothing.
func (c *Flags) WhichStore() (string, error) {
	if c.Store.given {
		return c.Store.text, cmp.Or(notEmpty("--store", c.Store.text), unexpanded("--store", c.Store.text))
	}
	if url, ok := os.LookupEnv(stores.StoreEnv); ok {
		return url, cmp.Or(notEmpty(stores.StoreEnv, url), unexpanded(stores.StoreEnv, url))
	}
	return stores.Local, nil
}

// notEmpty returns an error if the store URL is empty, which usually means that a variable is not set on this host.
func notEmpty(what, url string) error {
	if storeurl.Clean(url) != "" {
		return nil
	}
	return fmt.Errorf("%s is empty, perhaps because a variable is not set: name the store that all members share", what)
}
