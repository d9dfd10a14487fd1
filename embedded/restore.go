package embedded

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
)

// A restore has two steps. First, Restore writes the data on each host. The result must be identical everywhere, so it may depend only on
// the backup. Then the restored servers start and agree on the part that depends on the current time: see restored.go.

// revisionBump is added to etcd's revision by a restore. It protects other users of etcd. Tenure's stores get their new tokens from the clock.
const revisionBump = 10_000_000

// restoreRoom is how many bytes of the quota must be free for the writes that finish a restore.
const restoreRoom = 1 << 20

// restoreFolder is the subdirectory that holds the restored data until it is complete.
const restoreFolder = "restore.part"

// Restore writes the data from a backup to conf.Dir, for a new cluster made up of conf.Peers. It does not start a server. Stop all servers
// of the old cluster, call Restore with the same file on each host, and then call [Start] with the same conf.
//
// The new cluster has all the keys in the backup. Its tokens are higher than all earlier ones, and each election first waits one TTL, so
// that any leader from the old cluster has stopped. If Restore runs as root, it gives the files to the directory's owner.
//
// Errors: [ErrInUse] if the directory has data, [ErrDamaged] if the file is damaged, [ErrOtherCluster] if a peer is running with different
// data, [ErrInvalid], [ErrOldData], and errors from ctx or the file system. After an error, the directory has no new data.
func Restore(ctx context.Context, conf Config, file string) error {
	if len(conf.Join) > 0 {
		return invalid("a restore creates a new cluster, so it cannot join one; list all its servers as peers instead")
	}
	conf.Replaces = ""
	conf, err := conf.complete()
	if err != nil {
		return err
	}
	d := &dir{path: conf.Dir}
	if err := d.checkEmpty(); err != nil {
		return err
	}
	found, err := checkBackup(ctx, file)
	if err != nil {
		return err
	}
	if need := found.size + restoreRoom; need > conf.Quota {
		return invalid("a quota of %d bytes is too small: backup %s needs %d bytes, so restore and start each server with a larger --quota", conf.Quota, file, need)
	}
	backup := hex.EncodeToString(found.sum[:16])
	if err := conf.checkNew(ctx, backup); err != nil {
		return err
	}
	if err := d.open(ctx); err != nil {
		return err
	}
	err = d.restore(conf, file, backup)
	return errors.Join(err, os.RemoveAll(filepath.Join(d.path, restoreFolder)), d.giveAllToOwner(), d.close())
}

func (d *dir) checkEmpty() error {
	switch _, err := os.Lstat(d.data()); {
	case err == nil:
		return fmt.Errorf("%w: data directory %s already has data, and a restore overwrites none of it; to serve that data, start without --restore; "+
			"to replace it, stop the server, and move %s away", ErrInUse, d.path, d.data())
	case errors.Is(err, fs.ErrNotExist):
		return nil
	default:
		return fmt.Errorf("data directory: %w", err)
	}
}

// restore unpacks the backup into a temporary subdirectory, and then moves it into place. The directory must be locked.
func (d *dir) restore(conf Config, file, backup string) error {
	part := &dir{path: filepath.Join(d.path, restoreFolder)}
	if err := errors.Join(d.checkEmpty(), os.RemoveAll(part.path)); err != nil {
		return err
	}
	fatal := newFatalState(conf.Logger)
	err := fatal.catch(func() error {
		return snapshot.NewV3(newLogger(conf.Logger, fatal)).Restore(snapshot.RestoreConfig{
			SnapshotPath: file, OutputDataDir: part.path, RevisionBump: revisionBump, MarkCompacted: true,
			Name: conf.Name, PeerURLs: []string{conf.peerURL().String()}, InitialCluster: conf.initialCluster(), InitialClusterToken: clusterToken + backup,
		})
	})
	if err == nil {
		conf.Quota = math.MaxInt64 // skip the quota check: Restore did it, and the file now includes preallocated space
		err = part.checkForeign(conf)
	}
	if err != nil {
		return fmt.Errorf("restore %s: %w", file, err)
	}
	// Write the marker first, so that a crash cannot leave data that would be served without finishing the restore.
	d.marker = marker{Backup: backup}
	if err := errors.Join(syncFolder(filepath.Dir(part.database())), d.mark(conf.Name)); err != nil {
		return err
	}
	if err := os.Rename(part.data(), d.data()); err != nil {
		return err
	}
	return syncFolder(d.path)
}

// giveAllToOwner gives the restored files to the directory's owner, so that the server's user can open them.
func (d *dir) giveAllToOwner() error {
	folder, err := os.Stat(d.path)
	if err != nil {
		return err
	}
	for _, name := range []string{filepath.Join(d.path, lockFile), filepath.Join(d.path, markerFile), d.data()} {
		err := filepath.WalkDir(name, func(path string, _ fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return giveToOwner(folder, path)
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
