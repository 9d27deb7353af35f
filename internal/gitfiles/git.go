package gitfiles

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

func hasRepository(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, ".git"))
	return err == nil
}

// findRepository returns the nearest folder with .git at or above dir, which must be absolute. It returns "" if there
// is none.
func findRepository(dir string) string {
	for !hasRepository(dir) {
		if filepath.Dir(dir) == dir {
			return ""
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// WorkTree returns the git work tree that contains a project, or the project itself if there is none. The path of the
// project must be absolute and free of links. The home folder does not count as a work tree, because some users keep
// their settings in git.
func WorkTree(project string) string {
	// Without a home folder, the search only stops at the root.
	home, _ := os.UserHomeDir()
	home, _ = filepath.EvalSymlinks(home)
	for dir := project; dir != filepath.Dir(dir) && dir != home; dir = filepath.Dir(dir) {
		if hasRepository(dir) {
			return dir
		}
	}

	return project
}

// listWithGit returns the tracked files below a folder, and the untracked files that are not ignored. The name of a
// nested repository ends with a slash. known is false if git is not installed, or if the folder is outside of a
// repository or ignored by it.
func listWithGit(ctx context.Context, dir string) (files []File, known bool, err error) {
	top := findRepository(dir)
	if top == "" {
		return nil, false, nil
	}

	var message bytes.Buffer
	list := gitCommand(ctx, dir, "ls-files", "-z", "-t", "--cached", "--others", "--exclude-standard")
	list.Stderr = &message
	out, err := list.Output()

	if ctx.Err() != nil {
		return nil, false, ctx.Err()
	}

	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		// Only the index says which of the ignored files are tracked, so a guess could drop some.
		if hasIndex(top) {
			return nil, false, i18n.Errorf("git cannot list the files of %s: %s", dir, bytes.TrimSpace(message.Bytes()))
		}
	}

	if err != nil {
		return nil, false, nil
	}

	for line := range strings.SplitSeq(string(out), "\x00") {
		// The tag "?" marks an untracked file (git-ls-files(1)). "./" is a submodule that is not checked out.
		if tag, name, _ := strings.Cut(line, " "); name != "" && name != "./" {
			files = append(files, File{Name: name, Tracked: tag != "?"})
		}
	}

	if len(files) == 0 && dir != top && gitCommand(ctx, dir, "check-ignore", "-q", ".").Run() == nil {
		return nil, false, nil
	}

	return files, true, nil
}

// hasIndex reports whether the repository of a work tree has an index. In a linked work tree and in a submodule, .git
// is a file that names the repository (gitrepository-layout(5)).
func hasIndex(top string) bool {
	repository := filepath.Join(top, ".git")
	text, _ := os.ReadFile(repository) // The text is empty if .git is a folder.
	if named, ok := strings.CutPrefix(strings.TrimSpace(string(text)), "gitdir: "); ok {
		repository = named
		if !filepath.IsAbs(named) {
			repository = filepath.Join(top, named)
		}
	}

	_, err := os.Stat(filepath.Join(repository, "index"))
	return err == nil
}

// gitCommand returns a git command that never starts a program from the repository's configuration. core.fsmonitor may
// name such a program, and so may the transport with which a partial clone fetches missing objects (git-config(1)).
func gitCommand(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "git", append([]string{"-C", dir, "-c", "core.fsmonitor=false"}, args...)...)

	// In a hook of git, these variables name the repository of the hook (githooks(5)).
	cmd.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains([]string{"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR"}, name)
	})

	cmd.Env = append(cmd.Env, "GIT_ALLOW_PROTOCOL=", "GIT_OPTIONAL_LOCKS=0")
	return cmd
}
