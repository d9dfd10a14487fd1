package etcdtest

import (
	"cmp"
	"path/filepath"

	"github.com/tenure-go/tenure/internal/testenv"
)

// faulty is the suffix of the binary whose clock can be set and whose disk can be made to hang.
const faulty = "-faulty"

// Servers for tests. Each value is the folder in tools that pins the version.
const (
	newest = "etcd"
	// Oldest is the oldest version that the driver supports. Its linearizable reads can be out of
	// date.
	Oldest = "etcd-oldest"
	// Guarded is a version that reports its version only to users with the root role.
	Guarded = "etcd-guarded"
)

// Binary returns the path of the server that the options need.
func (o Options) Binary() (string, error) {
	path, err := testenv.Built{Target: "etcd", Program: "etcd", Tool: cmp.Or(o.Server, newest), Module: "go.etcd.io/etcd/server/v3"}.Path()
	if err != nil || !o.SettableClocks && !o.StallableDisks {
		return path, err
	}
	return testenv.InBin(filepath.Base(filepath.Dir(path))+"/etcd"+faulty, "etcd")
}
