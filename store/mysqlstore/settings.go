package mysqlstore

import (
	"context"

	"github.com/tenure-go/tenure/store/internal/recheck"
)

const (
	flushSetting = "innodb_flush_log_at_trx_commit"
	losesNothing = "nothing that was acknowledged"
)

// powerLoss returns the value of store.Capabilities.PowerLoss for a server with these settings.
func powerLoss(settings map[string]string) string {
	switch flush := settings[flushSetting]; {
	case flush == "0":
		return "the commits of the last second, even if only the server process crashes"
	case flush == "2", settings["log_bin"] == "ON" && settings["sync_binlog"] != "1":
		return "the last commits, unless " + flushSetting + " and sync_binlog are 1"
	}
	return losesNothing
}

// contradictsSynchronous reports whether a server with these settings can lose commits in a failover, whatever Options.Synchronous says.
// Semisynchronous replication falls back to asynchronous.
func contradictsSynchronous(settings map[string]string) bool {
	return settings["rpl_semi_sync_master_enabled"] == "ON" || settings["rpl_semi_sync_source_enabled"] == "ON" || powerLoss(settings) != losesNothing
}

// judge returns the verdict on the server's settings. It has no risk: Options.Synchronous is ignored where it would be one, a login rejects
// the settings that checkSettings lists, and whoever turns off the flush of commits has asked for their loss.
func (r *registers) judge(settings map[string]string) (v recheck.Verdict) {
	r.contradicted.Store(contradictsSynchronous(settings))
	if settings[flushSetting] == "0" {
		v.Warning = "mysql: " + flushSetting + " is 0, so a crash of the server loses commits, and two members may then lead: set it to 1"
		v.Forgetful = true
	}
	return v
}

// judgeAgain rereads the server's global settings, and warns about those that put elections at risk, as at startup. It also warns about any
// setting that would make the next login reject the server.
func (r *registers) judgeAgain(ctx context.Context) (v recheck.Verdict, err error) {
	err = r.do(ctx, func(ctx context.Context, c *conn) error {
		now, err := await(ctx, c, func(ctx context.Context) (map[string]string, error) { return c.readSettings(ctx, "GLOBAL") })
		if err != nil {
			return err
		}
		v = r.judge(now)
		if unfit := checkSettings(now); unfit != nil {
			v.Warning = recheck.Join(v.Warning, unfit.Error())
		}
		return nil
	})
	return v, err
}

// losesNoCommit reports whether c's server is known to have all of the previous primary's commits. That is the case if Options.Synchronous
// is set, and neither server has a setting that contradicts the option.
func (r *registers) losesNoCommit(c *conn) bool {
	return r.opts.Synchronous && !r.contradicted.Load() && !contradictsSynchronous(c.settings)
}
