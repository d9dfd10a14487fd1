// Package member is the process of a member. The commands run (also with shards), once, cron, campaign and agent share its flags, signals,
// log, joining and end. A command calls [Start], [Process.Open], joins with [Process.Options], and ends with [Process.Close].
//
// # Signals
//
//	signal     state                       step
//	---------  --------------------------  ----------------------------------------------------------------
//	TERM, INT  active                      stopping: the context of the process ends
//	HUP, QUIT  active, no receiver         the same, except for a HUP that reloads, or that nohup ignores
//	HUP, USR2  any, with Config.Reload     ask for a reload
//	TERM, INT  stopping, within 200 ms     nothing: see SameSignal
//	TERM, INT  stopping, CMD runs          kill CMD; the command then ends in order
//	TERM, INT  stopping                    exit with 128 plus the signal; the guard kills all children
//	HUP, QUIT  stopping                    as TERM, in a process that forwards no signals
//	ABRT       under systemd's watchdog    print all stacks and exit; the guard kills all children
//	any other  CMD or a shard starts       keep it until CMD runs, or has failed to start
//	any other  CMD or shards run           forward it
//	PIPE       any                         nothing: the member outlives the reader of its output
//
// Config.StopSignal counts as TERM.
package member
