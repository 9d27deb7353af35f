package gitfiles

import (
	"os"
	"path/filepath"
	"strings"
)

// IsLinkedWorktree reports whether a folder was created by git worktree add. A submodule also has a .git file, but the
// folder that this file names has no commondir; see gitrepository-layout(5).
func IsLinkedWorktree(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, ".git"))
	if err != nil {
		return false
	}

	gitDir, found := strings.CutPrefix(strings.TrimSpace(string(text)), "gitdir: ")
	if !found {
		return false
	}
	if !filepath.IsAbs(gitDir) {
		gitDir = filepath.Join(dir, gitDir)
	}

	_, err = os.Stat(filepath.Join(gitDir, "commondir"))
	return err == nil
}
