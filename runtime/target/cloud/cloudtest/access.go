package cloudtest

import (
	"bytes"
	"compress/gzip"
	"io"
)

// NoHypervisor is the message with which a fake without a Hypervisor refuses user data for which IsDialed is true.
const NoHypervisor = "this fake runs no machines, so a manager with connect = ssh would dial addresses that are " +
	"not its own; give the fake a hypervisor"

// IsDialed reports whether user data belong to a machine that its manager connects to over SSH. They may be compressed.
func IsDialed(userData []byte) bool {
	if r, err := gzip.NewReader(bytes.NewReader(userData)); err == nil {
		userData, _ = io.ReadAll(r) // after an error, use what was read
	}
	return bytes.Contains(userData, []byte("zz-roboconf-access"))
}
