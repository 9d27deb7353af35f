package saves

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/patch"
)

// writeTimeout is how long a file may be empty or missing while it is saved. Editors and git first empty or remove it.
const writeTimeout = time.Second

// applyCompleteFiles copies the files of some tasks once no other process is writing them, because half a file would
// crash the program. After writeTimeout, it copies them as they are.
func (m *machine) applyCompleteFiles(ctx context.Context, tasks []*task) (result patch.Result, err error) {
	writeCtx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	for tick := time.Tick(10 * time.Millisecond); ; <-tick {
		before, whole := scanSavedFiles(tasks)
		last := writeCtx.Err() != nil
		if !whole && !last {
			continue
		}

		files := patchFilesOf(tasks)
		earlier := result.Changed
		if len(files) == 0 {
			return result, nil
		}

		result, err = m.conn.Apply(ctx, files)
		result.Changed = append(result.Changed, earlier...)

		if after, _ := scanSavedFiles(tasks); last || slices.Equal(before, after) {
			return result, err
		}
	}
}

// scanSavedFiles returns the stamps of the newly saved files, and whether all of them seem complete.
func scanSavedFiles(tasks []*task) (stamps []fileStamp, complete bool) {
	complete = true
	for _, t := range tasks {
		for _, c := range t.changes {
			if c.save <= t.newAfterSave || c.removed {
				continue
			}

			var s fileStamp
			if info, err := os.Lstat(c.file); err == nil {
				s = stampOf(info)
			}

			stamps = append(stamps, s)
			complete = complete && (s.size > 0 || !c.hadContent)
		}
	}

	return stamps, complete
}

// patchFilesOf returns the changed files and the compiled programs of the tasks.
func patchFilesOf(tasks []*task) (files []patch.File) {
	for _, t := range tasks {
		for _, c := range t.changes {
			for _, p := range c.Places {
				files = append(files, c.toPatchFile(p))
			}
		}
		files = append(files, t.programs...)
	}

	return files
}
