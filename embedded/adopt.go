package embedded

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// ErrOldData: the data directory to adopt has data of an etcd version that is too old.
var ErrOldData = errors.New("embedded: data of an older etcd")

// oldestAdopted is the oldest minor version whose data the embedded etcd supports: the one
// before its own.
const oldestAdopted = 6

// checkForeign refuses data of an etcd server, or of a backup, that this server could not continue with. It only
// reads the data, so the old server can still be started after a refusal.
func (d *dir) checkForeign(c Config) error {
	var version string
	var auth bool
	err := d.view(func(tx *bbolt.Tx) error {
		version, auth = versionAndAuth(tx)
		return nil
	})
	if err != nil {
		return err
	}
	id, readable, err := d.log()
	if err != nil {
		return d.damaged(err)
	}
	switch {
	case !readable:
		return d.old("its log has entries of etcd 3.5")
	case tooOld(version):
		return d.old(fmt.Sprintf("its cluster has version %q", version))
	case auth:
		return fmt.Errorf("%w: data directory %s has users, and this server knows none: start the old server again, run \"etcdctl auth disable\", and have clients show certificates instead", ErrInvalid, d.path)
	}
	known, err := d.members()
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(known, func(m *membership.Member) bool { return uint64(m.ID) == id }); i >= 0 {
		if err := c.checkSelf(known[i], len(known) == 1); err != nil {
			return err
		}
	}
	file, err := os.Stat(d.database())
	if err == nil && file.Size() >= c.Quota {
		err = invalid("a quota of %d bytes; the database in data directory %s has %d already; give a larger quota", c.Quota, d.path, file.Size())
	}
	return err
}

// versionAndAuth returns the version of a database's cluster, and whether it has users.
func versionAndAuth(tx *bbolt.Tx) (version string, auth bool) {
	if b := tx.Bucket([]byte("cluster")); b != nil {
		version = string(b.Get([]byte("clusterVersion")))
	}
	if b := tx.Bucket([]byte("auth")); b != nil {
		auth = bytes.Equal(b.Get([]byte("authEnabled")), []byte{1})
	}
	return version, auth
}

// tooOld is false without a version, because the log has it then.
func tooOld(version string) bool {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // an unreadable version counts as too old
	return version != "" && (major < 3 || major == 3 && minor < oldestAdopted)
}

// checkSelf compares this server's name and address with those in the data to adopt.
func (c Config) checkSelf(m *membership.Member, alone bool) error {
	if m.Name != "" && m.Name != c.Name {
		return fmt.Errorf("%w: data directory %s: it is that of server %q, and this is %q; start it under its name", ErrOtherCluster, c.Dir, m.Name, c.Name)
	}
	if alone && c.Peer == "" || slices.Contains(m.PeerURLs, c.peerURL().String()) {
		return nil
	}
	return fmt.Errorf("%w: data directory %s: its cluster reaches server %q at %v, and this server's peer address is %s; give that address, with TLS for https",
		ErrOtherCluster, c.Dir, c.Name, m.PeerURLs, c.peerURL())
}

func (d *dir) old(why string) error {
	return fmt.Errorf("%w: data directory %s: %s; upgrade to etcd 3.%d, one minor version at a time, start that on it once with --snapshot-count=1, stop it when it serves, and start this server again",
		ErrOldData, d.path, why, oldestAdopted)
}

// log reads the log as etcd does when it starts. It returns the ID of the server, and whether
// etcd can read the entries that it would apply again. Versions before 3.6 wrote entries that
// make 3.7 panic.
func (d *dir) log() (id uint64, readable bool, err error) {
	defer func() {
		if p := recover(); p != nil { // etcd panics on invalid records
			err = fmt.Errorf("%s: %v", d.wal(), p)
		}
	}()
	snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), d.wal())
	if err != nil {
		return 0, false, err
	}
	if len(snapshots) == 0 {
		return 0, false, wal.ErrSnapshotNotFound
	}
	w, err := wal.OpenForRead(zap.NewNop(), d.wal(), snapshots[len(snapshots)-1])
	if err != nil {
		return 0, false, err
	}
	text, _, entries, err := w.ReadAll()
	_ = w.Close() // a log opened for reading has no folder to close, so this always returns an error
	if err != nil {
		return 0, false, err
	}
	meta := new(pb.Metadata)
	if err := proto.Unmarshal(text, meta); err != nil {
		return 0, false, err
	}
	return meta.GetNodeID(), !slices.ContainsFunc(entries, unreadable), nil
}

func unreadable(e *raftpb.Entry) bool {
	if e.GetType() != raftpb.EntryNormal || len(e.Data) == 0 {
		return false
	}
	request := new(pb.InternalRaftRequest)
	return proto.Unmarshal(e.Data, request) != nil || request.ID == 0 && request.Header == nil
}
