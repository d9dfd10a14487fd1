package command

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/tenure-go/tenure/cmd/tenure/internal/stores"
)

// environment lists every variable that the command reads or sets. "tenure help environment" and
// docs/cli.md are generated from it.
var environment = []struct {
	name    string
	whose   string // the programs that read it
	meaning string
}{
	{stores.StoreEnv, "tenure", "the store, if --store is not set"},
	{stores.PasswordEnv, "tenure", "the password of the USER in the URL of an etcd store"},
	{stores.PasswordFileEnv, "tenure", "a file with that password, read at every login; instead of " + stores.PasswordEnv},
	{"PGPASSWORD", "tenure", "the password for a PostgreSQL store; the other PG variables work as for psql"},
	{"MYSQL_PWD", "tenure", "the password for a MySQL store, if neither its URL nor an option file has one"},
	{"REDISCLI_AUTH", "tenure", "the password for a Redis store"},
	{"NATS_USER, NATS_PASSWORD, NATS_TOKEN, NATS_CREDS, NATS_CA, NATS_CERT, NATS_KEY", "tenure", "the login and the certificates for a NATS store, as for nats"},
	{"CONSUL_HTTP_ADDR, CONSUL_HTTP_TOKEN, CONSUL_CACERT", "tenure", "the agent, token and CA certificates for a Consul store; the client's other CONSUL_ variables work, too"},
	{"AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_PROFILE", "tenure", "the credentials for an S3 store; the other AWS_ variables work as for aws"},
	{stores.StateEnv, "tenure", "directory that holds tenure/tenure.db, the store \"local\"; default: ~/.local/state"},
	{"KUBERNETES_SERVICE_HOST", "tenure", "set by the kubelet; it tells tenure that it runs in a pod"},
	{"POD_NAME", "run", "the pod that gets the --pod-label; default: the host name"},
	{"FLAGS", "the packaged units", "more flags for tenure-unit@, tenure-address@ and tenure-serve; tenure reads it only to report mistakes"},
	{"SERVICE_RESULT", "ExecStopPost= of the units", "set by systemd; without it, that line refuses to run"},
	{"JOURNAL_STREAM", "tenure", "set by systemd; if it names standard error, log lines have no time, because the journal adds one"},
	{"NOTIFY_SOCKET", "run, campaign, cron, serve", "set by systemd, to receive the status of the service; not passed on to CMD and hooks"},
	{"WATCHDOG_USEC, WATCHDOG_PID", "run, campaign, cron, serve", "set by systemd for its watchdog; not passed on to CMD and hooks"},
	{"TENURE_AGENT", "clients of agent", "the socket of a running agent; without it, a client starts its own"},
	{"TENURE_BIN", "clients of agent", "the program that a client starts as its agent; default: the bundled one, or tenure in PATH"},
	{"TENURE_ELECTION", "CMD of run, hooks, resign", "the name of the election; with shards or slots, unique to each of them"},
	{"TENURE_MEMBER", "CMD of run, hooks, resign", "the id of this member"},
	{"TENURE_GROUP", "CMD of run, resign", "with shards or slots: the name of the group"},
	{"TENURE_SHARD", "CMD of run", "the name of the shard or slot; with a count, its number from 0"},
	{"TENURE_SHARD_INDEX", "CMD of run", "the number of the shard or slot, from 0; with names, only a list position, which two commands may share"},
	{"TENURE_SHARDS", "CMD of run", "the number of shards or slots in the group"},
	{"TENURE_SHARD_EPOCH", "CMD of run", "a value between the tokens of earlier shard counts and those of this count; 0 with names or slots"},
	{"CRON_TZ", "once, cron", "the time zone of schedules, as in a crontab; default: the local zone"},
	{"TZ", "once, cron", "the local time zone; default: the system's zone"},
	{"ZONEINFO", "once, cron", "a directory or zip file with time zone data, which takes precedence over the system's"},
	{"PATH", "cron", "where --check looks for programs, unless the crontab sets it"},
	{"BASH_ENV", "cron", "if it is set, --check does not look for programs"},
	{"TENURE_SCHEDULED", "CMD of once, jobs of cron", "the scheduled time of the run, in UTC"},
	{"TENURE_PREVIOUS", "CMD of once, jobs of cron", "the job's scheduled time before that one, in UTC; empty if it is unknown"},
	{"TENURE_TOKEN", "CMD of run, hooks, resign", "the token of the term, which rises with every term of the election"},
	{"TENURE_ENDPOINT", "CMD of run", "the endpoint of this member, if it has one"},
	{"TENURE_ENDPOINT", "hooks", "the endpoint of the member that leads"},
	{stores.StoreEnv, "CMD of run, hooks", "the store, so that \"tenure\" commands there use the same one"},
	{"TENURE_EVENT", "hooks", "elected, lost, follower or error"},
	{"TENURE_ROLE", "hooks", "the role of this member: leader, follower or observer"},
	{"TENURE_LEADER", "hooks", "the id of the member that leads"},
	{"TENURE_REASON", "hooks", "why the leadership was lost, or what failed"},
	{"TENURE_STATE", "hooks of jobs", "done, failed, lost, missed or blocked"},
	{"TENURE_EXIT_CODE", "hooks of jobs", "the exit code of the last try, if it has one"},
	{"TENURE_TRIES", "hooks of jobs", "the number of tries"},
	{"TENURE_MISSED", "hooks of jobs", "the missed times, or the outstanding times of a blocked job, with spaces between them"},
	{"TENURE_OUTPUT", "hooks of jobs", "with --keep-output: the kept output of a failed run"},
}

func newEnvironment() *cobra.Command {
	var b strings.Builder
	for _, v := range environment {
		fmt.Fprintf(&b, "  %s (%s)\n      %s\n", v.name, v.whose, v.meaning)
	}
	return &cobra.Command{
		Use:   "environment",
		Short: "Which environment variables are read and set",
		Long:  "Environment variables, which programs read them, and their values:\n\n" + trimLines(b.String()),
	}
}
