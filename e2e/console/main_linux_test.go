//go:build e2e

package console

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
)

// TestMain moves the tests of root into a network namespace that has only loopback. Otherwise Chromium fails requests
// with ERR_NETWORK_CHANGED whenever another test starts a container.
func TestMain(m *testing.M) {
	const isolated = "ROBOCONF_TEST_ISOLATED"
	runtime.LockOSThread() // a namespace belongs to a thread, until exec gives it to the whole process

	ip, err := e2e.IP.Find()
	if os.Getenv(isolated) != "" || err != nil || syscall.Unshare(syscall.CLONE_NEWNET) != nil {
		runtime.UnlockOSThread()
		os.Exit(m.Run())
	}

	if err = exec.Command(ip, "link", "set", "lo", "up").Run(); err == nil {
		err = syscall.Exec("/proc/self/exe", os.Args, append(os.Environ(), isolated+"=1"))
	}

	fmt.Fprintln(os.Stderr, "run the tests in a network namespace:", err)
	os.Exit(1)
}
