package imaging

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// developmentLock returns the file that a session locks while it keeps a lab in development mode.
func developmentLock(root, source string) string {
	return deployment.LockPath(root, source, "") + ".development"
}

// chooseMode returns the mode of a build. A lab stays in development mode while a session watches it in that mode,
// because that session would otherwise replace the containers again at the next save.
func (b Build) chooseMode(root, source string) image.Mode {
	if b.Environment != "" {
		return image.Production
	}

	file := developmentLock(root, source)
	if !isLocked(file) {
		return image.Production
	}

	time.Sleep(lockTestTime) // Another build may have been testing the lock.
	if !isLocked(file) {
		return image.Production
	}

	return image.Development
}

// lockTestTime is far longer than isLocked holds a lock.
const lockTestTime = 20 * time.Millisecond

// isLocked reports whether a file exists and is locked.
func isLocked(file string) bool {
	if _, err := os.Stat(file); err != nil {
		return false
	}

	lock, err := filelock.Open(file)
	if err == nil {
		_ = lock.Close() // It was only a test.
	}

	return errors.Is(err, filelock.ErrLocked)
}

// BuildTests builds the images in which the tests of some components run. It does not change the lab.
func (b Build) BuildTests(ctx context.Context, t *template.Template, components []string) (map[string]build.TestImage, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}

	e, err := b.connectBuilder(ctx, root, t.Name)
	if err != nil {
		return nil, err
	}
	defer e.Close()

	q := b.newEngineRequest(root, t)
	return build.BuildTests(ctx, &docker.Builder{Engine: e, Cache: q.Cache}, q, components)
}
