//go:build unix

package tui

import (
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// handleSuspend calls release before SIGTSTP suspends the process, and resume when the process continues. release
// returns false if another program has the terminal. The returned function removes the signal handler.
func handleSuspend(release func() bool, resume func()) (end func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTSTP, syscall.SIGCONT)
	go func() {
		for sig := range signals {
			switch {
			case sig == syscall.SIGCONT:
				resume()
			case release() || isShellJob(): // ^Z in the other program suspends both, if a shell can continue them
				// The Go runtime keeps its handler of SIGTSTP after Notify, so only SIGSTOP stops the process.
				_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) // a process may always signal itself
			}
		}
	}()

	return func() {
		signal.Stop(signals)
		close(signals)
	}
}

// isShellJob reports whether a shell with job control has started the process, which is the case if its process group
// differs from the group of the session leader.
func isShellJob() bool {
	session, err := unix.Getsid(0)
	group, groupErr := unix.Getpgid(0)
	return err == nil && groupErr == nil && session != group
}
