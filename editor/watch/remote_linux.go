package watch

import "syscall"

// networkFileSystems are the magic numbers of file systems that other machines can change: NFS, SMB, CIFS, SMB2, FUSE,
// 9P, AFS, Ceph.
var networkFileSystems = map[uint32]bool{
	0x6969:     true,
	0x517b:     true,
	0xff534d42: true,
	0xfe534d42: true,
	0x65735546: true,
	0x01021997: true,
	0x5346414f: true,
	0x00c36400: true,
}

// isNetworkFileSystem reports whether a folder is on a file system that other machines can change.
func isNetworkFileSystem(dir string) bool {
	var s syscall.Statfs_t
	return syscall.Statfs(dir, &s) == nil && networkFileSystems[uint32(s.Type)]
}
