package cloudtest

import (
	"bytes"
	"compress/gzip"
	"io"
)

// NoHypervisor is why a fake without a Hypervisor refuses user data for which IsDialed is true.
const NoHypervisor = "this fake runs no machines, so a manager with connect = ssh would dial addresses that are " +
	"not its own; give the fake a hypervisor"

// IsDialed reports whether user data, which may be compressed, are those of a machine that its manager connects to.
func IsDialed(userData []byte) bool {
	if r, err := gzip.NewReader(bytes.NewReader(userData)); err == nil {
		userData, _ = io.ReadAll(r) // what could be read counts
	}
	return bytes.Contains(userData, []byte("zz-roboconf-access"))
}
