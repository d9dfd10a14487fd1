package store

import (
	"context"
	"fmt"
)

// Raise makes every later revision of a store higher than the given one. So the fencing tokens of an
// election that comes from another store go on rising. If the store is there already, Raise changes
// nothing. Otherwise the terms in the store end, and begin again at once with higher tokens.
//
// The drivers of Tenure can do this, and stores that have the method Raise(context.Context, Revision) error.
// For others, Raise returns [ErrUnsupported].
func Raise(ctx context.Context, st Store, above Revision) error {
	if r, ok := find[interface {
		Raise(ctx context.Context, above Revision) error
	}](st); ok {
		return r.Raise(ctx, above)
	}
	l, err := st.List(ctx, Keys("any"))
	if err != nil || l.Revision >= above {
		return err
	}
	return fmt.Errorf("%w: %s is at revision %d, and cannot be raised above %d", ErrUnsupported, st.Capabilities().Name, l.Revision, above)
}
