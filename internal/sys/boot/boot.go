// Package boot identifies the current boot of the system.
package boot

import (
	"os"
	"strings"
)

// ID returns a text that changes when the system reboots, or "" if the system has none. Only Linux has one.
func ID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
