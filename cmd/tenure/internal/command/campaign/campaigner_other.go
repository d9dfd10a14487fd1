//go:build !unix

package campaign

import (
	"context"
	"errors"
)

func (f *campaignFlags) run(context.Context, string) error {
	return errors.New("tenure campaign needs a Unix system: run it on Linux or macOS, or in WSL")
}
