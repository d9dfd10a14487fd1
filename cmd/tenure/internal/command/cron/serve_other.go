//go:build !unix

package cron

import (
	"context"
	"errors"

	"github.com/tenure-go/tenure/cmd/tenure/internal/job/crontab"
)

func serve(context.Context, *flags, string, *crontab.Table, string) error {
	return errors.New("tenure cron needs a Unix system: run it on Linux or macOS, or in WSL; only --check works here")
}
