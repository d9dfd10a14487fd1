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

// A restore has two steps. Restore makes the same data on each host, and so can depend on nothing but the backup. The restored servers
// then agree on the rest, which depends on the time: see restored.go.

// revisionBump is added to etcd's revision. It is for stores that were first used after the backup, and for other users of etcd. It
// equals 10 s of the clock that raises the tokens of all other stores, so an older backup never leads to lower tokens than a newer one.
const revisionBump = 10_000_000

// restoreRoom is the part of the quota that must be free for the writes that finish a restore.
const restoreRoom = 1 << 20

// restoreFolder has the data until they are whole.
const restoreFolder = "restore.part"

// Restore writes the data of a backup into conf.Dir, for a new cluster of conf.Peers. It starts no server. Stop all servers of the
// old cluster, call Restore with the same file on each host, and then call [Start] with the same conf.
//
// The new cluster has all keys of the backup. Its tokens are above all earlier ones, and each election first waits for its TTL, so
// that a leader of the old cluster has stopped. If root calls Restore, the files get the owner of the directory.
//
// Errors: [ErrInUse] if the directory has data, [ErrDamaged] for the file, [ErrOtherCluster] if a peer runs with other data,
// [ErrInvalid], [ErrOldData], and those of ctx and of the file system. After an error, the directory has no new data.
func Restore(ctx context.Context, conf Config, file string) error {
	if len(conf.Join) > 0 {
		return invalid("a restore makes a new cluster, and joins none; list all its servers as peers instead")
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
		return invalid("a quota of %d bytes; backup %s needs %d, so restore and start each server with a larger --quota", conf.Quota, file, need)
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
		return fmt.Errorf("%w: data directory %s has data, and a restore overwrites none; to serve these data, start without --restore; "+
			"to replace them, stop the server, and move %s away", ErrInUse, d.path, d.data())
	case errors.Is(err, fs.ErrNotExist):
		return nil
	default:
		return fmt.Errorf("data directory: %w", err)
	}
}

// restore needs the lock of the directory.
func (d *dir) restore(conf Config, file, backup string) error {
	part := &dir{path: filepath.Join(d.path, restoreFolder)}
	if err := errors.Join(d.checkEmpty(), os.RemoveAll(part.path)); err != nil {
		return err
	}
	fatal := newFatality()
	err := fatal.catch(func() error {
		return snapshot.NewV3(newLogger(conf.Logger, fatal)).Restore(snapshot.RestoreConfig{
			SnapshotPath: file, OutputDataDir: part.path, RevisionBump: revisionBump, MarkCompacted: true,
			Name: conf.Name, PeerURLs: []string{conf.peerURL().String()}, InitialCluster: conf.initialCluster(), InitialClusterToken: clusterToken + backup,
		})
	})
	if err == nil {
		conf.Quota = math.MaxInt64 // Restore has checked it, and the file now has a reserve that the quota does not count
		err = part.checkForeign(conf)
	}
	if err != nil {
		return fmt.Errorf("restore %s: %w", file, err)
	}
	// The marker comes first, because the data must not serve without it.
	d.marker = marker{Backup: backup}
	if err := errors.Join(syncFolder(filepath.Dir(part.database())), d.mark(conf.Name)); err != nil {
		return err
	}
	if err := os.Rename(part.data(), d.data()); err != nil {
		return err
	}
	return syncFolder(d.path)
}

// giveAllToOwner lets the server's user open what a restore has made.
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
