//go:build unix

package storeenv

import (
	"os"
	"path/filepath"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/etcdtest"
	"github.com/tenure-go/tenure/internal/testenv/kubetest"
)

// Backup stops the server, copies its files, and starts it again. The function restore is Restart, but
// the server comes back with the copy. Call it once.
func (s *Store) Backup() (restore func()) {
	s.tb.Helper()
	if file, ok := s.Server.(*File); ok {
		return s.backupFile(file)
	}
	data := s.data()
	s.Stop()
	if kube, ok := s.Server.(*kubetest.Server); ok {
		kube.Etcd().Kill()
	}
	s.copy(data, data+".backup")
	s.Restart()
	return func() {
		s.tb.Helper()
		testenv.Check(s.tb, s.Server.Erase())
		testenv.Check(s.tb, os.Rename(data+".backup", data))
		s.Restart()
	}
}

// backupFile copies the database with its log. The database comes back last, so that no process
// opens it without the log.
func (s *Store) backupFile(f *File) (restore func()) {
	s.tb.Helper()
	s.Stop()
	s.copy(filepath.Dir(f.Path), filepath.Dir(f.Path)+".backup")
	s.Restart()
	kept := filepath.Join(filepath.Dir(f.Path)+".backup", filepath.Base(f.Path))
	return func() {
		s.tb.Helper()
		testenv.Check(s.tb, f.Erase())
		if _, err := os.Stat(kept + "-wal"); err == nil {
			testenv.Check(s.tb, os.Rename(kept+"-wal", f.Path+"-wal"))
		}
		testenv.Check(s.tb, os.Rename(kept, f.Path))
	}
}

// data returns the folder with the data of the server.
func (s *Store) data() string {
	switch server := s.Server.(type) {
	case *etcdtest.Cluster:
		return server.Members[0].Data()
	case *kubetest.Server:
		return server.Etcd().Members[0].Data()
	}
	return s.Server.(interface{ Data() string }).Data()
}

// copy keeps owners and modes, which PostgreSQL checks, and the attributes with the ETags of S3.
// It uses another process, because this one
// would lose its locks on a file of SQLite.
func (s *Store) copy(from, to string) {
	s.tb.Helper()
	if out, err := testenv.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		s.tb.Fatalf("copy %s: %v: %s", from, err, out)
	}
}
