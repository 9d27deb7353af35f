//go:build unix

package ssh

import "syscall"

// runsSSH is set where the program ssh can share its connection.
const runsSSH = true

// ownSession gives a process a group of its own, and no terminal on which it could ask (setsid(2)).
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
