package etcdtest

import (
	"cmp"
	"path/filepath"

	"github.com/tenure-go/tenure/internal/testenv"
)

// faulty is the name suffix of the patched etcd binary that supports SetClock and StallDisk.
const faulty = "-faulty"

// The etcd versions available to tests. Each value is the directory under tools/ that pins the version.
const (
	newest = "etcd"
	// Oldest is the oldest version that the driver supports. Its linearizable reads can return stale data.
	Oldest = "etcd-oldest"
	// Guarded is an etcd release that reveals its version only to users with the root role.
	Guarded = "etcd-guarded"
)

// Binary returns the path of the etcd binary that these options require.
func (o Options) Binary() (string, error) {
	target := "etcd"
	if o.Server != "" {
		target = "etcd-old"
	}
	path, err := testenv.Built{Target: target, Program: "etcd", Tool: cmp.Or(o.Server, newest), Module: "go.etcd.io/etcd/server/v3"}.Path()
	if err != nil || !o.SettableClocks && !o.StallableDisks {
		return path, err
	}
	return testenv.InBin(filepath.Base(filepath.Dir(path))+"/etcd"+faulty, "etcd")
}
