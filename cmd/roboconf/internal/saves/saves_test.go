package saves_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/saves"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/patch"
)

// lab has a balancer, a job and a web process, whose program fails while a file says "broken".
type lab struct {
	*testing.T
	saves.Lab
	*saves.Session
	dir     string
	reports chan present.Save

	mu       sync.Mutex
	machines []saves.Machine
	files    map[string]map[string]string // what was copied, by container and path
	calls    []string
	rolling  int // how many more lists show a rollout
	changed  chan struct{}
	reading  func() (done func()) // is called once, around the next copy to web
}

func start(t *testing.T) *lab {
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	l := &lab{
		T: t, dir: dir, reports: make(chan present.Save, 1000), files: map[string]map[string]string{},
		changed: make(chan struct{}),
	}

	for _, name := range []string{"balancer", "job", "web"} {
		in := saves.Instance{Path: "/m/" + name, Component: name, Job: name == "job"}
		l.machines = append(l.machines, saves.Machine{Container: name, Image: "1", Instances: []saves.Instance{in}})
	}

	l.write(".gitignore", "*.log\n")
	l.Session = saves.Start(t.Context(), dir, l.routes(""), l, func(s present.Save) { l.reports <- s })
	t.Cleanup(l.Session.Close)

	l.Pause(false)
	l.build("1")
	return l
}

func (l *lab) routes(image string) (list []*route.Route) {
	flow := dockerfile.NewFlow("FROM x\nCOPY . /\nRUN npm ci", dockerfile.Settings{})
	for _, name := range []string{"job", "web"} {
		list = append(list, &route.Route{
			Component: name, Image: image, Context: l.dir, Flow: flow, Files: []string{filepath.Join(l.dir, ".env")},
			Sources: []route.Source{{Dir: l.dir, Git: true}},
			Mounts:  []route.Mount{{Dir: filepath.Join(l.dir, "mounted"), Target: "/mounted"}},
		})
	}

	return list
}

func (l *lab) build(image string) {
	l.Building(l.routes(""))
	l.Built(l.routes(image))
}

func (l *lab) Close() {}

func (l *lab) Settle(context.Context, []string) {}

func (l *lab) Machines(context.Context) ([]saves.Machine, bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.rolling--
	if l.rolling >= 0 {
		l.calls = append(l.calls, "rollout")
	}

	return slices.Clone(l.machines), l.rolling >= 0, nil
}

func (l *lab) Follow(ctx context.Context, changed func()) {
	for {
		select {
		case <-l.changed:
			changed()
		case <-ctx.Done():
			return
		}
	}
}

func (l *lab) Open(_ context.Context, id string) (saves.Container, error) {
	return &container{l: l, id: id}, nil
}

type container struct {
	saves.Container
	l  *lab
	id string
}

func (c *container) Apply(_ context.Context, files []patch.File) (r patch.Result, err error) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()

	if c.id == "web" && c.l.reading != nil {
		defer c.l.reading()()
		c.l.reading = nil
	}

	own := c.l.files[c.id]
	for _, f := range files {
		text, _ := os.ReadFile(f.Source)
		if own[f.Path] != string(text) {
			r.Changed = append(r.Changed, f.Path)
		}

		own[f.Path] = string(text)
		if f.Kind == patch.Removed {
			delete(own, f.Path)
		}
	}

	return r, nil
}

func (c *container) Reset(context.Context) (bool, error) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	had := len(c.l.files[c.id]) > 0
	c.l.files[c.id] = map[string]string{}
	return had, nil
}

func (c *container) call(what string, counts bool) error {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()

	if counts {
		c.l.calls = append(c.l.calls, what)
	}

	return nil
}

func (c *container) Restart(context.Context, ...string) (patch.Outcome, error) {
	return patch.Outcome{State: patch.Serving}, c.call(c.id, true)
}

func (c *container) Settled(context.Context, ...string) (patch.Outcome, error) {
	if slices.Contains(slices.Collect(maps.Values(c.l.held(c.id))), "broken") {
		return patch.Outcome{State: patch.Ended, Cause: "crashed"}, nil
	}
	return patch.Outcome{State: patch.Serving}, nil
}

func (c *container) Hold(context.Context) error    { return c.call("hold", c.id == "balancer") }
func (c *container) Release(context.Context) error { return c.call("release", c.id == "balancer") }
func (c *container) Err() error                    { return nil }
func (c *container) Close() error                  { return nil }

func (l *lab) held(id string) map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.files[id])
}

// write replaces a file in one step.
func (l *lab) write(name, text string) {
	draft := filepath.Join(l.dir, "draft.log")
	file := filepath.Join(l.dir, name)
	for _, err := range []error{
		os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(draft, []byte(text), 0o644), os.Rename(draft, file),
	} {
		if err != nil {
			l.Fatal(err)
		}
	}
}

func (l *lab) next() present.Save {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), wait.Limit)
	defer cancel()

	select {
	case s := <-l.reports:
		return s
	case <-ctx.Done():
		l.Fatal("no report")
		return present.Save{}
	}
}

func (l *lab) want(line, calls string) {
	l.Helper()
	s := l.next()
	s.Took = 0

	got := s.Line().String()
	if s.Rebuild {
		got = "rebuild"
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if got != line || strings.Join(l.calls, " ") != calls {
		l.Fatalf("%q after %q, want %q after %q", got, l.calls, line, calls)
	}

	l.calls = nil
}

func TestSaveDoesTheLeast(t *testing.T) {
	l := start(t)
	l.write("debug.log", "ignored")
	l.write("app.js", "1")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")
	l.write("app.js", "1")
	l.write("README.md", "1")
	l.want("saved README.md: copied to web in 0.00 s", "")
	l.write("migrations/1.js", "1")
	l.want("saved migrations/1.js: ran job, restarted web in 0.00 s", "job hold web release")
	l.Migrate()
	l.want("ran job in 0.00 s", "job")
	l.write("app.js", "broken")
	l.want("saved app.js: web: crashed (0.00 s)", "hold web release")
	l.write(".env", "KEY=secret")
	l.want("rebuild", "")
	if _, ok := l.held("web")["/.env"]; ok {
		t.Error(".env was copied")
	}
}

func TestHalfWrittenFileIsNotStarted(t *testing.T) {
	l := start(t)

	l.mu.Lock()
	l.reading = func() func() {
		l.write("app.js", "broken")
		return func() { l.write("app.js", "whole") }
	}
	l.mu.Unlock()

	l.write("app.js", "1")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")
}

func TestFileThatStaysEmptyIsCopied(t *testing.T) {
	l := start(t)
	for _, text := range []string{"1", ""} {
		l.write("app.js", text)
		l.want("saved app.js: restarted web in 0.00 s", "hold web release")
	}
}

func TestSourceWaitsForItsDependencies(t *testing.T) {
	l := start(t)
	l.write("package.json", "1")
	l.want("rebuild", "")
	l.write("app.js", "1")
	l.want("rebuild", "")
	l.Building(l.routes(""))
	l.Built(nil)
	l.write("app.js", "2")
	l.want("rebuild", "")
	l.build("2") // the user refuses its plan
	l.write("app.js", "3")
	l.want("rebuild", "")
}

func TestMountedCodeRestartsAfterABuildOfSomethingElse(t *testing.T) {
	l := start(t)
	l.write(".env", "A=1")
	l.want("rebuild", "")
	l.write("mounted/app.js", "1")
	l.want("rebuild", "")
	l.build("1")
	l.want("brought up to date: restarted web in 0.00 s", "hold web release")
}

func TestSaveBelowARenamedFolder(t *testing.T) {
	l := start(t)
	l.write("shop/views/a.js", "1")
	l.next()
	if err := os.Rename(filepath.Join(l.dir, "shop"), filepath.Join(l.dir, "store")); err != nil {
		t.Fatal(err)
	}

	for !slices.Contains(l.next().Files, "store/views/a.js") {
	}

	l.write("store/views/a.js", "2")
	l.next()
	if l.held("web")["/store/views/a.js"] != "2" {
		t.Errorf("it holds %v", l.held("web"))
	}
}

func TestNewContainerGetsEarlierSaves(t *testing.T) {
	l := start(t)
	l.write("app.js", "1")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")

	l.mu.Lock()
	l.machines[2].Container = "next"
	l.mu.Unlock()

	l.changed <- struct{}{}
	l.want("brought up to date: restarted web in 0.00 s", "hold next release")
}

func TestContainersFollowRandomChanges(t *testing.T) {
	l := start(t)
	random := rand.New(rand.NewPCG(5, 5))
	folder := func() string { return filepath.Join(l.dir, fmt.Sprint("d", random.IntN(4))) }
	for n := range 200 {
		switch random.IntN(8) {
		case 0:
			_ = os.RemoveAll(folder())
		case 1:
			_ = os.Rename(folder(), folder()) // one of them may be in the way
		case 2:
			_ = os.Rename(folder(), filepath.Join(folder(), "inner"))
		default:
			l.write(fmt.Sprintf("d%d/e%d/f%d", random.IntN(4), random.IntN(2), random.IntN(3)), fmt.Sprint(n))
		}

		if n%10 != 9 {
			continue
		}

		mark := fmt.Sprint("mark", n)
		for l.write(mark, mark); !slices.Contains(l.next().Files, mark); {
		}

		want := map[string]string{}
		_ = fs.WalkDir(os.DirFS(l.dir), ".", func(name string, _ fs.DirEntry, _ error) error {
			if text, err := os.ReadFile(filepath.Join(l.dir, name)); err == nil && name != ".gitignore" {
				want["/"+name] = string(text)
			}
			return nil
		})

		if got := l.held("web"); !maps.Equal(got, want) {
			t.Fatalf("after %d changes: %v, want %v", n, got, want)
		}
	}
}

func (c *container) Programs(context.Context) ([]patch.Program, error) {
	return []patch.Program{{Path: "/m/" + c.id, Source: "/files"}}, nil
}

func TestSourceOfARecipeIsCopied(t *testing.T) {
	l := start(t)
	routes := l.routes("")
	for _, r := range routes {
		r.Flow = nil
		r.Recipe = &route.Recipe{Lacks: func(name string) bool { return name == "main.graph" }}
	}

	l.Building(routes)
	l.Built(routes)
	l.write("main.graph", "1")
	l.write("migrate.sh", "1")
	l.want("saved migrate.sh: ran job, restarted web in 0.00 s", "job hold web release")
	l.Building(routes)
	l.Built(routes)
	l.write("app.js", "2")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")
	if has := l.held("web"); len(has) != 2 || has["/files/app.js"] != "2" || !l.FollowsSources() {
		t.Errorf("web has %q", has)
	}

	l.write(".env", "1")
	l.want("rebuild", "")
}

func TestProgramThatReloadsItselfWithoutJob(t *testing.T) {
	l := start(t)
	routes := l.routes("1")[1:]
	routes[0].Reloads = route.Django
	routes[0].Setup = route.Setup{Name: "start.sh"}
	l.Building(routes)

	l.mu.Lock()
	l.machines[2].Instances = []saves.Instance{{Path: "/m/web", Component: "web", Failed: true, Starting: true}}
	l.mu.Unlock()

	l.changed <- struct{}{}
	l.Built(routes)
	l.write("urls.py", "1")
	l.want("saved urls.py: left to the auto-reloader of web", "")
	l.write("migrations/1.py", "1")
	l.want("saved migrations/1.py: left to the auto-reloader of web; "+
		"no job runs migrations, so use roboconf exec web -- python manage.py migrate", "")
	l.write("mounted/app.ini", "1")
	l.want("saved mounted/app.ini: mounted in web in 0.00 s; "+
		"web was not restarted, because start.sh would run again; watch-setup = true in its recipe allows that", "")
}

func TestMigrationWaitsForARollout(t *testing.T) {
	l := start(t)
	l.write("app.js", "1")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")

	l.mu.Lock()
	l.rolling = 3
	l.mu.Unlock()

	l.write("migrations/1.js", "1")
	l.want("saved migrations/1.js: ran job, restarted web in 0.00 s", "rollout rollout rollout job hold web release")
}

func TestEndOfARolloutNeedsNoEvent(t *testing.T) {
	l := start(t)
	l.write("app.js", "1")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")

	l.mu.Lock()
	l.rolling = 3
	l.mu.Unlock()

	l.changed <- struct{}{}

	wait.Until(t, "a look at the lab after its rollout", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()

		if l.rolling >= 0 {
			return errors.New("saves still wait for the rollout")
		}

		return nil
	})
}

func TestNoSaveRunsAScriptThatDeletesData(t *testing.T) {
	l := start(t)
	routes := l.routes("1")
	for _, r := range routes {
		r.Setup = route.Setup{Name: "wipe.sh", Deletes: true}
	}

	l.Building(routes)

	l.mu.Lock()
	l.machines[2].Instances = []saves.Instance{{Path: "/m/web", Component: "web", Failed: true}}
	l.mu.Unlock()

	l.changed <- struct{}{}
	l.Built(routes)
	l.write("migrations/1.js", "1")
	l.want("saved migrations/1.js: copied to web in 0.00 s; job was not restarted, because wipe.sh would run again, "+
		"and seems to delete data; watch-setup = true in its recipe allows that", "")
	for path, refused := range map[string]bool{"/m": true, "/m/web": true, "/m/balancer": false} {
		if err := l.CheckSteps(t.Context(), []api.Step{{Path: path, Destroy: true}}); (err != nil) != refused {
			t.Errorf("the replacement of %s: %v", path, err)
		}
	}
}
