// Package etcdtest runs real etcd servers for tests: one node or a cluster, with TLS, client
// certificates or passwords. Tests can kill, freeze and restart the processes, cut them off from
// each other, and make their disks hang.
//
// "make etcd etcd-old" builds the servers.
package etcdtest
