package connpool

import (
	"regexp"
	"strconv"
	"strings"
)

var (
	quotedName   = regexp.MustCompile(`"[^"]*"`)
	standbyCount = regexp.MustCompile(`(?i)^\s*(?:ANY|FIRST)?\s*(\d{1,9})\s*\(`)
)

// ParseStandbyNames reads a value of synchronous_standby_names, such as "ANY 1 (a, b)" or "a, b".
func ParseStandbyNames(value string) (required, listed int) {
	if strings.TrimSpace(value) == "" {
		return 0, 0
	}
	value, required = quotedName.ReplaceAllString(value, "name"), 1
	if match := standbyCount.FindStringSubmatch(value); match != nil {
		required, _ = strconv.Atoi(match[1]) // the pattern admits only numbers
	}
	return required, 1 + strings.Count(value, ",")
}

// ConnectedSQL counts the standbys. Any user sees these columns. Only logical replication connects to a database.
const ConnectedSQL = `(SELECT count(*) FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid) WHERE a.datid IS NULL AND r.application_name <> 'pg_basebackup')`

// WaitsForStandbys reads a value of synchronous_commit.
func WaitsForStandbys(commit string) bool { return commit != "off" && commit != "local" }
