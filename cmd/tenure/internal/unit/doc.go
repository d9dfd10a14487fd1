// Package unit runs units of systemd for "tenure run --unit". It calls systemctl, and links no client.
//
// The set is the named units, their parts (ConsistsOf=), the units that are bound to them (BoundBy=), and their sockets, timers and paths
// with the services that these start. Wants= and RequiredBy= do not count, because they also name units that others share. Three processes
// act on the set:
//
//   - The member has a [Keeper]. It refuses unsafe units, installs the gate, and stops units that run on a standby.
//   - The client is the member's CMD for one term. It starts the set, reports [News] of it, and stops it in order.
//   - The stop command follows the client under the same guard. It kills all that is left.
//
// # The gate
//
// A generator gives each unit of the set a drop-in with the condition that the file "leads" exists. It does so while the member runs or
// its unit is enabled. So the gate is there before the boot starts anything, and "systemctl disable" removes it.
//
// # States
//
// The state is the set of files in the folder of the election, below /run/tenure. So it outlives each process, but not the boot.
//
//	state     files        event                                  step
//	--------  -----------  -------------------------------------  ---------------------------------------------
//	standby   none         a unit runs                            the keeper stops it in order
//	standby   none         the client starts                      working: write term, env and leads
//	working   term, leads  a unit ends, and has no job            tell the member; it resigns, unless in a pause
//	working   term, leads  TERM                                   stopping: remove leads, stop in order
//	stopping  term         every unit has stopped                 standby: remove env and term
//	stopping  term         the client fails, or is killed         killing
//	working   term, leads  the client is killed                   killing: remove leads
//	killing   term         every unit has stopped                 standby: remove env and term
//	killing   term         a unit's own stop has failed           stay; run its ExecStopPost= again and again
//	killing   term         that succeeds, or the unit is reset    standby: remove env and term
//	any       term         systemd ends, in a forced reboot       judge by the processes; see shutdown.go
//
// The invariants:
//
//   - leads exists only after term, and is removed before any stop. So nothing starts a unit that is being stopped.
//   - term exists whenever a unit of a term may run. A member that finds it at its start kills, because the lease may be gone.
//   - env outlives the stop, because ExecStop= reads it too.
//   - A unit has stopped when it is inactive or failed, has no job, and has no process in its control group.
//   - A unit whose stop is repeated cannot start its work. It gets that ability back before term is removed.
//   - A container of Podman is killed before its monitor.
//   - Only the client's stop has no limit. The guard kills the client when the lease is about to end.
package unit
