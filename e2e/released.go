package e2e

import (
	"fmt"
	"os/exec"
)

// Released is an earlier commit whose programs make e2e builds into bin/COMMIT. Tests run those programs together with
// the current ones.
const Released = "7c6d33f"

// LastReleased is the latest released commit. It is built only for the long test that needs it.
const LastReleased = "ae9cfc5c"

// findReleasedCommit checks that the Git history of this clone has the commit Released, and returns that commit.
func findReleasedCommit() (string, error) {
	if err := exec.Command("git", "cat-file", "-e", Released+"^{commit}").Run(); err != nil {
		return "", fmt.Errorf("this is no clone with the commit %s (git fetch --unshallow): %w", Released, err)
	}
	return Released, nil
}
