package watch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// fake is a system that reports the events of a test.
type fake struct {
	mu     sync.Mutex
	wake   chan struct{}
	kind   Kind
	path   string
	lost   bool
	dirs   []string
	refuse error
	closed bool
}

func (f *fake) add(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dirs = append(f.dirs, dir)
	return f.refuse
}
func (f *fake) ready() <-chan struct{} { return f.wake }
func (f *fake) close()                 { f.closed = true }
func (f *fake) takeEvents() (Kind, string, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	k := f.kind
	f.kind = Nothing
	return k, f.path, f.lost
}

func (f *fake) emit(k Kind, lost bool) {
	f.mu.Lock()
	f.kind = max(f.kind, k)
	f.lost = lost
	f.mu.Unlock()

	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// story runs a watcher in virtual time. Each opened system is the next one of the list; nil fails to open.
func story(t *testing.T, progress func(dir string, scans *journal), systems ...*fake) {
	t.Helper()

	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var scans journal

		for _, f := range systems {
			if f != nil {
				f.wake = make(chan struct{}, 1)
			}
		}

		given := 0
		w := &watcher{dir: dir, pace: defaultPace}
		w.open = func() (systemWatcher, error) {
			f := systems[min(given, len(systems)-1)]
			given++
			if f == nil {
				return nil, syscall.EMFILE
			}

			return f, nil
		}

		w.onChange = func(l Rescan) { scans.add(fmt.Sprintf("%v %s", time.Since(start), l.Polling)) }
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- w.run(ctx) }()
		synctest.Wait()
		progress(dir, &scans)
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}

		for _, f := range systems {
			if f != nil && given > 0 && !f.closed {
				t.Error("a system is left open")
			}
		}
	})
}

// journal records the reported looks, with their times.
type journal struct {
	mu    sync.Mutex
	lines []string
}

func (j *journal) add(line string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, line)
}

// pass waits for a duration, then returns the looks since the last call.
func pass(d time.Duration, j *journal) []string {
	time.Sleep(d) // virtual
	synctest.Wait()

	j.mu.Lock()
	defer j.mu.Unlock()

	was := j.lines
	j.lines = nil
	return was
}

func TestBurstsAreToldOnce(t *testing.T) {
	f := &fake{}
	story(t, func(_ string, scans *journal) {
		pass(time.Second, scans) // the first looks, while the watch is set up

		for range 100 {
			f.emit(Touched, false)
			time.Sleep(time.Millisecond) // virtual
		}

		if got := pass(time.Second, scans); len(got) != 1 || got[0] != "1.174s " {
			t.Errorf("looks %q", got)
		}

		if got := pass(time.Hour, scans); len(got) != 0 {
			t.Errorf("an idle hour has looks %q", got)
		}
	}, f)
}

func TestOnlyACompleteSaveOfARecipeIsToldAtOnce(t *testing.T) {
	const app, page, model = "graph/Web/files/app.py", "graph/Web/files/page", "instances/main.instances"
	type write struct{ name, text string }
	for name, c := range map[string]struct {
		writes []write
		want   string
	}{
		"emptied, then written": {[]write{{app, ""}, {app, "new"}}, "2.002s "},
		"replaced":              {[]write{{app + ".tmp", "new"}, {app, "new"}}, "2.002s "},
		"only emptied":          {[]write{{app, ""}}, "2.075s "},
		"a temporary file":      {[]write{{app + ".tmp", "new"}}, "2.075s "},
		"two files":             {[]write{{page, "new"}, {app, "new"}}, "2.075s "},
		"a file of the model":   {[]write{{model, "new"}}, "2.075s "},
	} {
		t.Run(name, func(t *testing.T) {
			f := &fake{}
			story(t, func(dir string, scans *journal) {
				save := func(writes ...write) []string {
					for _, w := range writes {
						path := filepath.Join(dir, w.name)
						err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700),
							os.WriteFile(path, []byte(w.text), 0o600))
						if err != nil {
							t.Fatal(err)
						}

						f.path = path
						f.emit(Touched, false)
						synctest.Wait()
					}

					return pass(time.Second, scans)
				}

				pass(time.Second, scans)
				save(write{app, "old"}, write{page, "old"}, write{model, "old"})
				if got := save(c.writes...); !slices.Equal(got, []string{c.want}) {
					t.Errorf("looks %q, want %q", got, c.want)
				}
			}, f)
		})
	}
}

func TestALostSystemIsReplaced(t *testing.T) {
	first := &fake{}
	second := &fake{}
	story(t, func(_ string, scans *journal) {
		pass(time.Second, scans)
		first.emit(Nothing, true)
		if got := pass(100*time.Millisecond, scans); len(got) != 1 || got[0] != "1.075s " {
			t.Errorf("looks %q", got)
		}

		pass(time.Second, scans)
		second.emit(Touched, false)
		if got := pass(100*time.Millisecond, scans); len(got) != 1 {
			t.Errorf("the new system tells nothing: %q", got)
		}
	}, first, second)
}

func TestLimitsFallBackToPolling(t *testing.T) {
	f := &fake{refuse: syscall.ENOSPC}
	story(t, func(_ string, scans *journal) {
		pass(time.Second, scans)
		got := pass(10*time.Second, scans)
		if len(got) != 5 || !strings.Contains(got[0], "max_user_watches") {
			t.Errorf("looks %q", got)
		}

		f.mu.Lock()
		f.refuse = nil
		f.mu.Unlock()

		pass(3*time.Second, scans)
		if got := pass(time.Hour, scans); len(got) != 0 {
			t.Errorf("polls on although the system tells again: %q", got)
		}
	}, f)
}

func TestNoSystemAtAll(t *testing.T) {
	story(t, func(_ string, scans *journal) {
		pass(time.Second, scans)
		if got := pass(10*time.Second, scans); len(got) != 5 || !strings.Contains(got[0], "max_user_instances") {
			t.Errorf("looks %q", got)
		}
	}, nil)
}

func TestAFolderThatComesBack(t *testing.T) {
	f := &fake{}
	story(t, func(dir string, scans *journal) {
		pass(time.Second, scans)
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}

		f.emit(Moved, false)
		if got := pass(3*time.Second, scans); len(got) < 2 || !strings.Contains(got[0], "the folder was deleted") {
			t.Errorf("looks %q", got)
		}

		if err := os.MkdirAll(filepath.Join(dir, "sub", ".git"), 0o755); err != nil {
			t.Fatal(err)
		}

		pass(3*time.Second, scans)
		if !slices.Contains(f.dirs, filepath.Join(dir, "sub")) ||
			slices.Contains(f.dirs, filepath.Join(dir, "sub", ".git")) {
			t.Errorf("watched %q", f.dirs)
		}

		if got := pass(time.Hour, scans); len(got) != 0 {
			t.Errorf("polls on: %q", got)
		}
	}, f)
}

func TestReasons(t *testing.T) {
	if got := explainError(errors.New("strange")); got.String() != "strange" {
		t.Error(got)
	}
}

// folder is a real folder that is being watched. At each look it is read, as the workspace does. Tests wait until a
// reading shows their changes, and never for a fixed time.
type folder struct {
	t     *testing.T
	dir   string
	scans wait.Log[reading]
	seen  wait.Revision // of the last reading that a test waited for
}

// reading is the content of a folder at a look.
type reading struct {
	Rescan
	texts map[string]string
}

func watched(t *testing.T) *folder {
	t.Helper()

	f := &folder{t: t, dir: t.TempDir()}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() {
		done <- Dir(ctx, f.dir, func(l Rescan) { f.scans.Add(reading{l, f.read()}) })
		f.scans.End(errors.New("the watch has ended"))
	}()

	t.Cleanup(func() {
		stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})

	var first reading
	first, f.seen = f.scans.For(t, 0, "the first look", func(reading) bool { return true })
	if first.Polling != "" {
		t.Fatalf("the temporary folder is polled, not watched: %s", first.Polling)
	}

	return f
}

// read returns all files with their texts.
func (f *folder) read() map[string]string {
	texts := map[string]string{}
	_ = filepath.WalkDir(f.dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !isHidden(d.Name()) {
			if data, err := os.ReadFile(path); err == nil {
				name, _ := filepath.Rel(f.dir, path)
				texts[filepath.ToSlash(name)] = string(data)
			}
		}
		return nil
	})

	return texts
}

// shows waits for a look at which the folder contains exactly these files with these texts.
func (f *folder) shows(files ...string) {
	f.t.Helper()
	want := map[string]string{}
	for i := 0; i < len(files); i += 2 {
		want[files[i]] = files[i+1]
	}
	_, f.seen = f.scans.For(f.t, f.seen, fmt.Sprint("the files ", want), func(r reading) bool {
		return maps.Equal(r.texts, want)
	})
}

func (f *folder) path(name string) string { return filepath.Join(f.dir, name) }

func (f *folder) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *folder) write(name, text string) {
	f.t.Helper()
	f.must(os.WriteFile(f.path(name), []byte(text), 0o644))
}

func TestRealFiles(t *testing.T) {
	f := watched(t)
	f.write("a.graph", "one")
	f.shows("a.graph", "one")
	f.write("a.graph", "two")
	f.shows("a.graph", "two")
	f.write(".a.swp", "three") // like an editor that saves by renaming
	f.must(os.Rename(f.path(".a.swp"), f.path("a.graph")))
	f.shows("a.graph", "three")
	f.write("a.graph", "four") // the name is still watched, although it is a different file
	f.shows("a.graph", "four")
	f.must(os.Remove(f.path("a.graph")))
	f.shows()
}

func TestNewFoldersAreWatched(t *testing.T) {
	f := watched(t)
	f.must(os.MkdirAll(f.path("a/b"), 0o755))
	f.write("a/b/deep.graph", "one")
	f.shows("a/b/deep.graph", "one")
	f.write("a/b/deep.graph", "two")
	f.shows("a/b/deep.graph", "two")
	f.must(os.Rename(f.path("a"), f.path("c")))
	f.shows("c/b/deep.graph", "two")
	f.write("c/b/deep.graph", "three")
	f.shows("c/b/deep.graph", "three")
}

func TestAFolderRemovedAndMadeAgainIsWatched(t *testing.T) {
	f := watched(t)
	for i := range 3 {
		f.must(os.MkdirAll(f.path("a/b"), 0o755))
		f.write("a/b/x.graph", fmt.Sprint("first ", i))
		f.shows("a/b/x.graph", fmt.Sprint("first ", i))
		f.must(os.RemoveAll(f.path("a")))
		f.must(os.MkdirAll(f.path("a/b"), 0o755))
		f.write("a/b/x.graph", fmt.Sprint("second ", i))
		f.shows("a/b/x.graph", fmt.Sprint("second ", i))
		f.write("a/b/x.graph", fmt.Sprint("third ", i))
		f.shows("a/b/x.graph", fmt.Sprint("third ", i))
		f.must(os.RemoveAll(f.path("a")))
		f.shows()
	}
}

func TestStart(t *testing.T) {
	dir := t.TempDir()
	ctx, stop := context.WithCancel(t.Context())
	var looks wait.Log[string]
	go func() {
		for range Start(ctx, dir) {
			looks.Add("look")
		}
		looks.Add("closed")
	}()

	next := func(from wait.Revision, want string) {
		t.Helper()
		looks.For(t, from, want, func(got string) bool { return got == want })
	}

	next(0, "look")

	for _, name := range []string{"a", "b"} {
		before := looks.Revision()
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
		next(before, "look")
	}

	stop()
	next(0, "closed")
}

func TestABurstOfAThousandWrites(t *testing.T) {
	f := watched(t)
	var want []string
	for i := range 1000 {
		name := fmt.Sprintf("f%d.graph", i%50)
		f.write(name, fmt.Sprint(i))
		if i >= 950 {
			want = append(want, name, fmt.Sprint(i))
		}
	}

	f.shows(want...)
	if between := f.seen - 2; between > 100 { // without the first look and the last one
		t.Errorf("%d looks for 1000 writes", between)
	}
}
