package sqlitestore

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"sync"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/round"
	"github.com/tenure-go/tenure/store"
)

// A removal can fall between any two steps of a handle that connects. It must not look like a
// missing right or a failed disk, because a member that starts gives up after those.
func TestRemovalAtAnyMoment(t *testing.T) {
	round.Also(t, "faults")
	t.Parallel()
	for name, suffixes := range map[string][]string{
		"database":      {""},
		"all":           {"", "-bell", "-shm", "-wal"},
		"log":           {"-wal"},
		"index":         {"-shm"},
		"log and index": {"-shm", "-wal"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(1, 2))
			for range round.Size(5, 200) {
				removeWhileOthersOpen(t, suffixes, random.IntN(1000))
			}
		})
	}
}

// removeWhileOthersOpen removes the files after a delay of so many system calls.
func removeWhileOthersOpen(t *testing.T, suffixes []string, delay int) {
	ctx, cancel := context.WithTimeout(t.Context(), testenv.Patience)
	defer cancel()
	f := newFile(t)
	first, err := Open(ctx, string(f), Options{})
	if err != nil {
		t.Fatal(err)
	}
	put(t, first, "k", "", store.NoLease)
	read := func(s *Store) error {
		_, err := database{s}.List(ctx, store.Prefix(""))
		return err
	}
	var others sync.WaitGroup
	for range 2 {
		others.Go(func() {
			s, err := Open(ctx, string(f), Options{})
			if err == nil {
				err = errors.Join(read(s), read(s), s.Close())
			}
			if err != nil {
				t.Errorf("a new handle: %v", err)
			}
		})
	}
	for range delay {
		_, _ = os.Stat(string(f))
	}
	f.remove(t, suffixes...)
	err = read(first)
	others.Wait()
	if err = errors.Join(err, first.Close()); err != nil {
		t.Errorf("the first handle: %v", err)
	}
}
