package store

import (
	"os/exec"
	"sync"
	"testing"
	"testing/synctest"
)

// A child process has a copy of each open file until it runs its program. That must not keep the store locked.
func TestOpenWhileProcessesStart(t *testing.T) {
	var children sync.WaitGroup
	t.Cleanup(children.Wait)

	for range 2 {
		children.Go(func() {
			for t.Context().Err() == nil && exec.Command("true").Run() == nil {
			}
		})
	}

	synctest.Test(t, func(t *testing.T) { // in virtual time, waiting for the lock does not help
		dir := t.TempDir()
		for range 50 {
			if err := opened(t, dir).Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
}
