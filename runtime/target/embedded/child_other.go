//go:build !unix

package embedded

import "syscall"

// runsSSH is set where the program ssh can share its connection. That of Windows cannot.
const runsSSH = false

func ownSession() *syscall.SysProcAttr { return nil }
