//go:build !unix

package once

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

func runOnce(context.Context, *onceFlags, string, plan, []string) (int, error) {
	return cli.ExitRunFailed, errors.New("tenure once needs a Unix system: run it on Linux or macOS, or in WSL")
}
