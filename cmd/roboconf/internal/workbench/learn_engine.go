package workbench

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/poll"
)

// courseEngine is the container engine of this host, as the exercises of a course use it.
type courseEngine struct {
	host *reach.Host
	desk course.Desk

	mu           sync.Mutex
	openExercise *course.Exercise
	lock         *filelock.File // held for openExercise, so that other terminals do not remove its containers
}

// withExerciseLock wraps prepare so that it also locks its exercise until another exercise is opened.
func (c *courseEngine) withExerciseLock(
	prepare func(*course.Exercise) (string, error),
) func(*course.Exercise) (string, error) {
	return func(e *course.Exercise) (string, error) {
		dir, err := prepare(e)

		c.mu.Lock()
		defer c.mu.Unlock()

		if err != nil {
			return dir, err
		}

		_ = os.Chtimes(dir, time.Time{}, time.Now()) // only for lastOpened

		if c.lock != nil {
			_ = c.lock.Close() // the file has no data
		}

		c.openExercise = e
		c.lock = nil
		if e.Engine {
			c.lock, _ = filelock.Open(c.lockFile(e)) // another terminal may hold the lock
		}

		return dir, nil
	}
}

// lastOpened returns the index of the exercise whose folder was opened or changed last, or 0 if there is none.
func lastOpened(desk course.Desk, all []*course.Exercise) (last int) {
	var latest time.Time
	for i, e := range all {
		if info, err := os.Stat(desk.Dir(e)); err == nil && !info.ModTime().Before(latest) {
			last = i
			latest = info.ModTime()
		}
	}

	return last
}

func (c *courseEngine) lockFile(e *course.Exercise) string { return c.desk.Dir(e) + ".lock" }

// isOpenElsewhere reports whether another terminal shows an exercise, and this terminal does not.
func (c *courseEngine) isOpenElsewhere(e *course.Exercise) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.openExercise == e {
		return false
	}

	lock, err := filelock.Open(c.lockFile(e))
	if err == nil {
		_ = lock.Close() // the file has no data
	}

	return errors.Is(err, filelock.ErrLocked)
}

// addEngine changes cfg so that its course can use the container engine. After the terminal is closed, the caller must
// call reportKept, which lists the exercises that still have containers.
func addEngine(ctx context.Context, h *reach.Host, cfg *tui.Config) (reportKept func(cli.Streams)) {
	var opened atomic.Pointer[tui.Course]
	add := func(c *tui.Course) *tui.Course {
		if desk, err := openDesk(c.Course); err == nil { // otherwise no exercise opens
			desk.Language = cfg.Language
			e := &courseEngine{host: h, desk: desk}
			c.Open = e.withExerciseLock(c.Open)
			c.Engine = e
			c.Last = lastOpened(desk, c.Exercises)
			opened.Store(c)
		}

		if c.Begin == 0 { // the list of exercises is shown first
			c.NoEngine = missingEngine(ctx, c.Course)
		}

		return c
	}

	if load := cfg.LoadCourse; cfg.Course != nil {
		add(cfg.Course)
	} else if load != nil {
		cfg.LoadCourse = func() *tui.Course { return add(load()) }
	}

	return func(s cli.Streams) {
		if c := opened.Load(); c != nil {
			for _, e := range c.Engine.Deployed(c.Exercises) {
				s.Notify("Exercise %d still has containers. To remove them, open it and quit.",
					slices.Index(c.Exercises, e)+1)
			}
		}
	}
}

// missingEngine returns why the exercises that need a container engine cannot be done, or "" if they can. It is used
// for lists, which must appear quickly, so a slow engine counts as present.
func missingEngine(ctx context.Context, c *course.Course) i18n.Text {
	if !slices.ContainsFunc(c.Exercises, func(e *course.Exercise) bool { return e.Engine }) {
		return ""
	}

	ctx, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()

	if reason := new(courseEngine).Missing(ctx); ctx.Err() == nil {
		return reason
	}

	return ""
}

// Missing returns why the container engine cannot be used and what to do about it, or "" if the engine answers.
func (*courseEngine) Missing(ctx context.Context) i18n.Text {
	found := docker.HostDiscovery()
	switch e, err := docker.Connect(ctx, found, ""); {
	case err == nil:
		_ = e.Close() // it has answered
		return ""
	case errors.Is(err, docker.ErrPermission):
		return "You do not have permission to use the container engine. Join the group that owns its socket, then " +
			"log in again."
	case len(found.Candidates()) == 0:
		return "No container engine was found. Install one and start it."
	}

	return "The container engine is not responding. Start it, or run roboconf doctor for details."
}

// Page fetches a web page of an exercise in the language of the user.
func (c *courseEngine) Page(ctx context.Context, url string) (p course.Page) {
	language := "en"
	if c.desk.Language == diag.French {
		language = "fr"
	}

	p.Text, p.Failure = poll.Read(ctx, url, language)
	return p
}

// Deployed returns those of the exercises that still have containers.
func (c *courseEngine) Deployed(exercises []*course.Exercise) []*course.Exercise {
	return slices.DeleteFunc(slices.Clone(exercises), func(e *course.Exercise) bool {
		return !e.Engine || c.findDeployments(e) == nil
	})
}

// findDeployments returns the deployments that are removed together with the exercises. It leaves out exercises that
// another terminal shows.
func (c *courseEngine) findDeployments(exercises ...*course.Exercise) (found []deployment.Record) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil // nothing can have been deployed
	}

	records, _ := c.host.At(root).List() // roboconf status reports the damaged ones
	for _, f := range records {
		owns := func(e *course.Exercise) bool {
			return appdir.SameFolder(f.Source, workspace.ModelOf(c.desk.Dir(e))) && !c.isOpenElsewhere(e)
		}
		if slices.ContainsFunc(exercises, owns) && isPractice(f, c.host.Platforms().Find(f.Machines)) {
			found = append(found, f)
		}
	}

	return found
}

// Undeploy removes the deployments of the exercises with their volumes, and returns the joined errors.
func (c *courseEngine) Undeploy(ctx context.Context, exercises []*course.Exercise) (failed error) {
	for _, f := range c.findDeployments(exercises...) {
		if err := c.removeDeployment(ctx, f); err != nil {
			down := shellword.Join("roboconf", "down", "--volumes", f.Reference())
			failed = errors.Join(failed, i18n.Errorf("some containers of an exercise were not removed: %w; try: %s",
				err, down))
		}
	}
	return failed
}

// isPractice reports whether a deployment is a lab, or runs in the practice environment on this host. It returns false
// if the user has moved that environment to a server or a cloud.
func isPractice(f deployment.Record, on platform.Platform) bool {
	if f.Environment != course.Practice {
		return f.Environment == ""
	}
	e, _ := environment.Read(f.Source, f.Environment) // without its file, the record decides
	return on.Local && on.Containers && e.Server == nil && reach.ManagerHost(f.Source, f.Environment) == ""
}

// removeDeployment removes a deployment and its volumes without asking for a confirmation.
func (c *courseEngine) removeDeployment(ctx context.Context, f deployment.Record) error {
	d, disconnect, err := c.host.Connect(f.Reference(), remote.Options{Quiet: true}, nil)
	if err != nil {
		return err
	}

	_, err = d.Remove(api.WithConfirmation(ctx, f.Environment), api.RemovalRequest{Volumes: true}, func(i18n.Text) {})
	if errors.Is(err, api.ErrNoDeployment) {
		err = nil
	}

	return errors.Join(err, disconnect())
}
