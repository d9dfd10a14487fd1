//go:build !linux

package address

import (
	"context"
	"errors"
)

var errSystem = errors.New("a floating address needs Linux")

// Main fails, because this system is not Linux.
func Main([]string) int { return 1 }

// Check fails, because this system is not Linux.
func (List) Check(context.Context) error { return errSystem }

// Links fails, because this system is not Linux.
func (List) Links() error { return errSystem }
