// Package member contains the code shared by all commands that join an election or group: run (with or without shards), once, cron,
// campaign and agent. It covers their flags, signal handling, logging, joining and shutdown. A command calls [Start] and [Process.Open],
// joins with [Process.Options], and finally calls [Process.Close].
//
// # Signals
//
// CMD is the user's command. The process is "active" until a signal asks it to stop, and "stopping" after that.
//
//	signal     state                       action
//	---------  --------------------------  ----------------------------------------------------------------
//	TERM, INT  active                      start stopping: cancel the process's context
//	HUP, QUIT  active, no child            the same, except HUP with nohup, Config.Reload or Config.Service
//	HUP, USR2  any, with Config.Reload     request a reload
//	TERM, INT  stopping, within 200 ms     ignore it as a duplicate; see SameSignal
//	TERM, INT  stopping, CMD is running    kill CMD; tenure then shuts down normally
//	TERM, INT  stopping                    exit with 128 plus the signal; the guard kills all children
//	HUP, QUIT  stopping                    like TERM, if the process doesn't forward signals
//	ABRT       under systemd's watchdog    print all stacks and exit; the guard kills all children
//	any other  CMD or a shard is starting  queue it until CMD is running, or has failed to start
//	any other  CMD or shards are running   forward it
//	PIPE       any                         ignore it: the member survives if its output is closed
//
// Config.StopSignal is treated like TERM.
package member
