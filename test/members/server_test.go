package members_test

import (
	"errors"
	"fmt"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/regstore"
)

// server has the data of a cell's store.
type server struct{ *regstore.Memory }

// Limit lets a row fill the store.
func (server) Limit() int { return 64 << 10 }

func (s server) open() *regstore.Store { return regstore.New(s, regstore.Options{Name: "memory"}) }

// operate calls f with a new handle, as a command does. So only the members remember the store's past.
func (c *cell) operate(f func(store.Store) error) {
	c.Helper()
	st := c.server.open()
	c.check(errors.Join(f(st), st.Close()))
}

func (c *cell) backup() []byte {
	book, _, err := c.server.Load(c.Context(), regstore.Book)
	c.check(err)
	return book
}

// restore puts a backup in place. With nil it empties the store.
func (c *cell) restore(backup []byte) {
	_, version, err := c.server.Load(c.Context(), regstore.Book)
	c.check(err)
	_, err = c.server.Swap(c.Context(), regstore.Book, version, backup)
	c.check(err)
}

// put writes a value of another program.
func (c *cell) put(st store.Store, key string, size int) error {
	_, err := st.Commit(c.Context(), store.Tx{Then: []store.Op{store.Put(ownData+key, make([]byte, size), store.NoLease)}})
	return err
}

// fill writes values until the store refuses even the smallest.
func (c *cell) fill() {
	c.operate(func(st store.Store) error {
		for i, size := 0, c.server.Limit(); size > 0; i++ {
			if err := c.put(st, fmt.Sprint(i), size); errors.Is(err, store.ErrTooLarge) {
				size /= 2
			} else if err != nil {
				return err
			}
		}
		return nil
	})
}

// remote hides that a store is in memory, over which no member exits.
type remote struct{ store.Store }

func (r remote) Unwrap() store.Store { return r.Store }

func (r remote) Capabilities() store.Capabilities {
	caps := r.Store.Capabilities()
	caps.Name = "remote"
	return caps
}
