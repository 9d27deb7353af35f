package process

import (
	"os"
	"slices"
	"syscall"
	"testing"
)

func TestOnlyPrivilegedPortsGetTheCapability(t *testing.T) {
	other := &syscall.Credential{Uid: 65534}
	first := uint16(firstUnprivilegedPort())
	for _, c := range []struct {
		account *syscall.Credential
		port    uint16
		want    bool
	}{
		{other, 80, first > 80 && os.Getuid() == 0}, // only root has the capability to pass on
		{other, first, false},
		{other, 0, false},
		{nil, 80, false},
	} {
		attr := syscall.SysProcAttr{Credential: c.account}
		allowPrivilegedPort(&attr, c.port)
		if got := slices.Equal(attr.AmbientCaps, []uintptr{capNetBindService}); got != c.want {
			t.Errorf("port %d for %v: got the capabilities %v", c.port, c.account, attr.AmbientCaps)
		}
	}
}
