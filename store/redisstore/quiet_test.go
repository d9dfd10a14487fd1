//go:build unix

package redisstore

import (
	"crypto/rand"
	"testing"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/regstore"
)

// Members of the release d661af1 take the pulses of others from the messages. No other member needs them.
func TestRenewalsArePublishedOnlyBesideAnOldMember(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	r, err := connect(ctx, address(t), Options{Key: rand.Text()})
	testenv.Check(t, err)
	testenv.CloseAtEnd(t, r)
	book, err := r.Swap(ctx, regstore.Book, "", []byte("a"))
	testenv.Check(t, err)
	pulse, err := r.Swap(ctx, "lease-1", "", []byte("a"))
	testenv.Check(t, err)
	testenv.Check(t, r.Changed(ctx, regstore.Book, "")) // subscribes
	counted := func() bool {                            // the script publishes each change that it counts
		before := pulse
		pulse, err = r.Swap(ctx, "lease-1", pulse, []byte("a"))
		testenv.Check(t, err)
		return number(pulse) != number(before)
	}
	testenv.Eventually(t, "a quiet renewal", func() bool { return !counted() })

	m, _ := r.link.Current()
	writeAsOld := func(name string) {
		testenv.Check(t, m.Eval(ctx, `
			local number = redis.call('HINCRBY', KEYS[1], '#', 1)
			redis.call('HSET', KEYS[1], ARGV[1], number .. '-ABCDEFGH old')
			return redis.call('PUBLISH', KEYS[1], number .. ' ' .. ARGV[1] .. ' ' .. number .. '-ABCDEFGH old')`, []string{r.key}, name).Err())
	}
	writeAsOld(regstore.Book)
	if same, err := r.same(ctx, book); same || err != nil {
		t.Errorf("a write of an old member is not noticed: %v", err)
	}
	writeAsOld("lease-2")
	testenv.Eventually(t, "published renewals", func() bool {
		first := counted()
		return first && counted() // twice in a row
	})
	_, old, err := r.Load(ctx, "lease-2")
	testenv.Check(t, err)
	_, err = r.Swap(ctx, "lease-2", old, nil)
	testenv.Check(t, err)
	testenv.Eventually(t, "a quiet renewal again", func() bool { return !counted() })
}
