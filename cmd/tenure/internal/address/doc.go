// Package address keeps floating addresses on the host that leads. It calls ip of iproute2, and needs Linux.
//
// The administrator lists the addresses in /etc/tenure/ELECTION/addresses. Three processes use that list:
//
//   - The member checks it at its start, and saves a copy below /run. It adds the keeper to its units, and watches the links.
//   - The keeper is the main process of tenure-address-keeper@ELECTION. It adds, renews and announces the addresses of the copy.
//   - The keeper's ExecStopPost= removes them, also after a kill.
//
// The states of an address on the leader:
//
//	state    event                                  step
//	-------  -------------------------------------  ----------------------------------------
//	absent   a round                                held: add it, and begin to announce it
//	held     a round                                renew its lifetime
//	held     a restart of the network removes it    absent: a round begins at once
//	held     its link returns                       begin to announce it again
//	held     the unit stops                         absent: ExecStopPost= removes it
//	held     no round for its lifetime              absent: the kernel removes it
//	foreign  a round                                the keeper fails, so the member hands over
//
// The invariants:
//
//   - An address is ours if its lifetime is as short as ours. Any other address is foreign, and is never changed or removed.
//   - An address has no subnet, so the kernel makes no other address its secondary. A route with the worst metric stands for the subnet.
//   - The kernel prefers the device's own address as a source. One of IPv6 is deprecated. One of IPv4 comes after the device's own, or
//     else has the scope "host". Beside an own address, that scope would put it first in "hostname -I".
package address
