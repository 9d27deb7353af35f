package saves

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"time"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/patch"
)

// task is the part of a round for one instance.
type task struct {
	Instance
	machine      *machine
	route        *route.Route
	changes      []change
	newAfterSave int          // the changes after this save are new
	programs     []patch.File // the output of a compiler

	// These flags record what the changes did. copied: a file was copied. mounted: a mounted file has changed.
	// leftToProgram: the program reloads the file itself. withheld: a restart was withheld. compiled: a compiled
	// program has changed. restarts: the program is restarted, or the job runs again.
	copied, mounted, leftToProgram, withheld, compiled, restarts bool
	hidden, written                                              []string // files that were skipped, see patch.Result
	outcome                                                      patch.Outcome
	err                                                          error
}

// toPatchFile returns the current state of the changed file, for one of its locations in the container.
func (c change) toPatchFile(p dockerfile.ImageFile) patch.File {
	f := patch.File{Path: p.Path, Owner: p.Owner}
	switch info, err := os.Lstat(c.file); {
	case c.removed || err != nil || !isFile(info.Mode()):
		f.Kind = patch.Removed
	case info.Mode()&fs.ModeSymlink != 0:
		f.Kind = patch.Link
		f.Target, _ = os.Readlink(c.file) // the agent refuses an empty one
	default:
		f.Source = c.file
		f.Mode = cmp.Or(p.Mode, info.Mode().Perm())
	}

	return f
}

// copyTimeout limits the copy to a container, which may be paused.
const copyTimeout = time.Minute

// copyFiles copies the files of those tasks that belong to the machine, decides which of them restart, and runs the
// commands that their changes require.
func (m *machine) copyFiles(ctx context.Context, save int, tasks []*task) {
	tasks = slices.DeleteFunc(slices.Clone(tasks), func(t *task) bool { return t.machine != m })
	if len(tasks) == 0 {
		return
	}

	var (
		undone bool
		result patch.Result
		err    error
	)

	limited, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()

	if m.receivedSave == 0 {
		undone, err = m.conn.Reset(limited)
	}
	if err == nil {
		result, err = m.applyCompleteFiles(limited, tasks)
	}

	m.receivedSave = max(m.receivedSave, 1)
	m.needsSync = false

	if err == nil { // otherwise it receives everything again with the next save
		m.receivedSave = save
		m.seenSave = save
	}

	slices.Sort(result.Changed)

	for _, t := range tasks {
		t.err = err
		t.restarts = undone && !t.Job
		for _, args := range t.evaluateCopy(result) {
			if t.err != nil { // a command needs the files, and the commands before it
				break
			}
			t.err = m.conn.Run(ctx, patch.Command{Args: args})
		}
	}
}

// evaluateCopy sets the flags of the task from the result of the copy, and returns the commands that have to run.
func (t *task) evaluateCopy(result patch.Result) (commands [][]string) {
	changed := func(name string) bool {
		_, ok := slices.BinarySearch(result.Changed, name)
		return ok
	}

	t.compiled = !t.Job && slices.ContainsFunc(t.programs, func(f patch.File) bool { return changed(f.Path) })

	for _, c := range t.changes {
		isNew := c.save > t.newAfterSave
		arrived := isNew && (c.Mounted || len(c.Places) == 0)
		t.mounted = t.mounted || (isNew && c.Mounted)
		for _, p := range c.Places {
			switch {
			case changed(p.Path):
				t.copied = true
				arrived = true
			case isNew && slices.Contains(result.Mounted, p.Path):
				t.hidden = append(t.hidden, p.Path)
			case isNew && slices.Contains(result.Written, p.Path):
				t.written = append(t.written, p.Path)
			case isNew && t.Job && c.Migrate: // roboconf exec may have written it there first
				arrived = true
			}
		}

		if !arrived {
			continue
		}

		// A program that reloads itself may have exited because of a broken file. In any other case, its entry point
		// must not run again.
		t.leftToProgram = t.leftToProgram || c.Left

		t.withheld = t.withheld || (c.Withheld && (!t.Job || (t.route.Setup.Deletes && route.IsMigration(c.file))))
		stuck := t.Failed && (t.Job || !t.Starting || (!c.Left && !c.Withheld))
		if stuck && t.route.Setup.Deletes {
			stuck = false
			t.withheld = true
		}

		t.restarts = t.restarts || stuck || (t.Job && c.Migrate) || (!t.Job && c.Restart)

		if c.Exec != nil &&
			!slices.ContainsFunc(commands, func(args []string) bool { return slices.Equal(args, c.Exec) }) {
			commands = append(commands, c.Exec)
		}
	}

	t.restarts = t.restarts || t.compiled
	return commands
}

const maxOutputLines = 10

// nodeFramePattern matches the frames of Node.js itself. They would push the file and the line of an error out of view.
var nodeFramePattern = regexp.MustCompile(`^\s+at (.* \()?node:`)

// addToReport adds what happened to the instance to the report of a save.
func (t *task) addToReport(s *present.Save) {
	if len(t.hidden) > 0 {
		s.Fail("a volume or mount hides %s, so it was not copied", api.Few(t.hidden))
	}
	if len(t.written) > 0 {
		s.Fail("the program has written %s, so it was not copied", api.Few(t.written))
	}

	switch {
	case t.err != nil:
		s.Fail("%s did not get it: %s", t.Path, t.err)
	case t.outcome.Failed():
		s.Fail("%s: %s", t.Component, t.outcome.Cause)
		if s.Output == nil {
			own := slices.DeleteFunc(t.outcome.Lines, nodeFramePattern.MatchString)
			s.Output = own[max(0, len(own)-maxOutputLines):]
		}
	case t.Job && t.outcome.State != patch.Idle:
		s.Add(present.Ran, t.Path)
	case t.compiled && t.outcome.State != patch.Idle:
		s.Add(present.Compiled, t.Path)
	case t.outcome.State != patch.Idle:
		s.Add(present.Restarted, t.Path)
	case t.Job:
	case t.restarts:
		s.Add(present.Waits, t.Path)
	case t.leftToProgram:
		s.Add(present.Left, t.Path)
	case t.copied:
		s.Add(present.Copied, t.Path)
	case t.mounted:
		s.Add(present.Mounted, t.Path)
	}
}
