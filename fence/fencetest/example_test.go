package fencetest_test

import (
	"context"
	"fmt"
	"sync"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/fence"
	"github.com/tenure-go/tenure/fence/fencetest"
)

// marks keeps the highest token of each election. A real implementation must keep them over a crash.
type marks struct {
	mu      sync.Mutex
	highest map[string]tenure.Token
}

func (m *marks) Raise(_ context.Context, t fence.Term) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if t.Token < m.highest[t.Election] {
		return fence.ErrStale
	}
	m.highest[t.Election] = t.Token
	return nil
}

func Example() {
	m := &marks{highest: map[string]tenure.Token{}}
	open := func() fence.Marks { return m } // a real test opens its storage again, as after a restart
	fmt.Println("broken rules:", fencetest.Marks(context.Background(), open))
	// Output: broken rules: <nil>
}
