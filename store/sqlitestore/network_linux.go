package sqlitestore

import "golang.org/x/sys/unix"

// networkSystems names the statfs(2) types of the file systems that several hosts can mount. Listing the local ones instead would make
// every unusual disk pay for a claim; see claim.go.
var networkSystems = map[uint32]string{
	unix.NFS_SUPER_MAGIC:   "NFS",
	unix.SMB_SUPER_MAGIC:   "SMB",
	unix.SMB2_SUPER_MAGIC:  "SMB",
	unix.CIFS_SUPER_MAGIC:  "SMB",
	unix.CEPH_SUPER_MAGIC:  "CephFS",
	unix.FUSE_SUPER_MAGIC:  "FUSE", // such as sshfs, GlusterFS and virtiofs
	unix.V9FS_MAGIC:        "9p",
	unix.AFS_SUPER_MAGIC:   "AFS",
	unix.AFS_FS_MAGIC:      "AFS",
	unix.CODA_SUPER_MAGIC:  "Coda",
	unix.OCFS2_SUPER_MAGIC: "OCFS2",
	0x01161970:             "GFS2",
	0x0bd00bd0:             "Lustre",
	0x47504653:             "GPFS",
	0x19830326:             "BeeGFS",
	0x786f4256:             "vboxsf",
}

// networkSystem returns the type of dir's file system if other hosts may be able to mount it, and otherwise "".
func networkSystem(dir string) string {
	var system unix.Statfs_t
	if err := unix.Statfs(dir, &system); err != nil {
		return "" // opening the file reports the error
	}
	return networkSystems[uint32(system.Type)]
}
