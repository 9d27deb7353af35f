package process

import (
	"os"
	"strconv"
	"strings"
	"syscall"
)

// capNetBindService is CAP_NET_BIND_SERVICE of capabilities(7).
const capNetBindService = 10

// allowPrivilegedPort lets a program of another account listen on a privileged port, as AmbientCapabilities of systemd
// does. Docker's containers have no such ports, so a recipe that works in one would otherwise fail on a host.
func allowPrivilegedPort(attr *syscall.SysProcAttr, port uint16) {
	if attr.Credential == nil || port == 0 || uint64(port) >= firstUnprivilegedPort() {
		return
	}

	status, _ := os.ReadFile("/proc/self/status") // without it, the program reports that it cannot listen
	_, rest, _ := strings.Cut(string(status), "CapPrm:")
	mask, _, _ := strings.Cut(rest, "\n")
	if own, err := strconv.ParseUint(strings.TrimSpace(mask), 16, 64); err == nil && own&(1<<capNetBindService) != 0 {
		attr.AmbientCaps = []uintptr{capNetBindService}
	}
}

// firstUnprivilegedPort returns the lowest port that any account may listen on (ip-sysctl of the kernel).
func firstUnprivilegedPort() uint64 {
	text, _ := os.ReadFile("/proc/sys/net/ipv4/ip_unprivileged_port_start") // missing before Linux 4.11
	if port, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 16); err == nil {
		return port
	}
	return 1024
}
