//go:build !unix

package run

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure/cmd/tenure/internal/cli"
)

func run(context.Context, runFlags, string, []string) (int, error) {
	return cli.ExitRunFailed, errors.New("tenure run needs a Unix system: run it on Linux or macOS, or in WSL")
}
