//go:build !unix

package ssh

import "syscall"

// runsSSH is set where the program ssh can share its connection. That of Windows cannot.
const runsSSH = false

func ownSession() *syscall.SysProcAttr { return nil }
