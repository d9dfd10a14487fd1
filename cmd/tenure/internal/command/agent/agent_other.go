//go:build !unix

package agent

import (
	"context"
	"errors"
)

func (f *flags) run(context.Context) error {
	return errors.New("tenure agent needs a Unix system: run it on Linux or macOS, or in WSL")
}

func probe(ctx context.Context, _ string) error { return new(flags).run(ctx) }
