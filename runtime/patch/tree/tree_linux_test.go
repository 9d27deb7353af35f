package tree

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/patch"
)

// project has contents by name. A link begins with ">".
type project map[string]string

type container struct {
	*testing.T
	app, state string
	server     *patch.Server
	conn       *patch.Conn
}

func (c *container) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func newContainer(t *testing.T, image project) *container {
	c := &container{T: t, app: t.TempDir(), state: t.TempDir()}
	c.write(image, -time.Hour)
	began := path.Join(c.state, "began")
	c.must(errors.Join(createIfMissing(began), os.Chtimes(began, time.Time{}, time.Now().Add(-time.Minute))))
	c.restart()

	return c
}

func (c *container) restart() {
	files, err := Open(Options{
		Dir: c.state, Inherited: c.state + "/inherited-", Keep: []string{c.app},
		Mounts: func() ([]string, error) { return []string{c.app + "/volume"}, nil },
		Source: func(string) (string, time.Time) { return "", time.Time{} },
	})

	c.must(err)
	c.server = &patch.Server{Files: files}
	c.conn = c.connect()
}

func (c *container) connect() *patch.Conn {
	ours, theirs := net.Pipe()
	go c.server.Serve(c.Context(), theirs)
	conn, err := patch.Open(c.Context(), ours)
	c.must(err)
	return conn
}

// write writes files as the image or the program does.
func (c *container) write(files project, age time.Duration) {
	for name, text := range files {
		name = path.Join(c.app, name)
		c.must(os.MkdirAll(path.Dir(name), 0o755))

		if target, ok := strings.CutPrefix(text, ">"); ok {
			c.must(os.Symlink(target, name))
		} else {
			c.must(errors.Join(os.WriteFile(name, []byte(text), 0o644),
				os.Chtimes(name, time.Time{}, time.Now().Add(age))))
		}
	}
}

func (c *container) apply(files project, removed ...string) patch.Result {
	var list []patch.File
	for name, text := range files {
		f := patch.File{Path: path.Join(c.app, name), Content: []byte(text)}
		if target, ok := strings.CutPrefix(text, ">"); ok {
			f.Kind = patch.Link
			f.Target = target
		}
		list = append(list, f)
	}

	for _, name := range removed {
		list = append(list, patch.File{Path: path.Join(c.app, name), Kind: patch.Removed})
	}

	r, err := c.conn.Apply(c.Context(), list)
	c.must(err)
	return r
}

func (c *container) reset() bool {
	changed, err := c.conn.Reset(c.Context())
	c.must(err)
	return changed
}

func (c *container) expect(want project) {
	c.Helper()
	got := project{}
	c.must(filepath.WalkDir(c.app, func(file string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(file, c.app+"/")
		if target, err := os.Readlink(file); err == nil {
			got[name] = ">" + target
		} else if text, err := os.ReadFile(file); err == nil {
			got[name] = string(text)
		} else if below, _ := os.ReadDir(file); len(below) == 0 && file != c.app {
			got[name] = "an empty folder"
		}

		return err
	}))

	if !maps.Equal(got, want) {
		c.Fatalf("the container has\n%.20q, not\n%.20q", got, want)
	}
}

func randomProject(r *rand.Rand, contents []string) project {
	p := project{}
	for range r.IntN(7) {
		name := ""
		for range 1 + r.IntN(3) {
			name = path.Join(name, string("abc"[r.IntN(3)]))
		}
		maps.DeleteFunc(p, func(other, _ string) bool { return isWithin(other, name) || isWithin(name, other) })
		p[name] = contents[r.IntN(len(contents))]
	}

	return p
}

func TestRandomBranches(t *testing.T) {
	large := strings.Repeat("x", 70_000)
	contents := []string{"", "1", "2", large + "1", large + "2", ">a", ">b"}
	for seed := range uint64(8) {
		r := rand.New(rand.NewPCG(seed, 0))
		image := randomProject(r, contents[:5])
		c := newContainer(t, image)
		last := image
		for range 40 {
			next := randomProject(r, contents)
			removed := slices.DeleteFunc(slices.Sorted(maps.Keys(last)), func(name string) bool {
				_, stays := next[name]
				return stays
			})

			c.apply(next, removed...)
			if again := c.apply(next, removed...); again.Changed != nil {
				t.Fatalf("the same files change %q", again.Changed)
			}

			c.expect(next)
			last = next
			if r.IntN(6) == 0 {
				c.restart()
				if c.reset() == maps.Equal(last, image) || lstat(path.Join(c.state, patch.Marker)) != nil {
					t.Fatal("the reset does not tell what it did")
				}
				c.expect(image)
				last = image
			}
		}
	}
}

func TestSavesLeaveNothingBehind(t *testing.T) {
	c := newContainer(t, project{"app.py": "---"})
	seconds := map[int64]bool{}
	for k := range 100 {
		c.apply(project{"app.py": fmt.Sprintf("%3d", k), fmt.Sprint(k+1, "/m.py"): ""}, fmt.Sprint(k, "/m.py"))
		c.write(project{fmt.Sprint(k+1, "/__pycache__/other.cpython-313.pyc"): ""}, 0)
		seconds[lstat(c.app+"/app.py").ModTime().Unix()] = true
	}

	originals, _ := os.ReadDir(c.state + "/originals")
	if size := lstat(path.Join(c.state, LedgerFile)).Size(); len(originals) != 1 ||
		size > 12<<10 || len(seconds) != 100 {
		t.Errorf("%d originals, a ledger of %d bytes, %d different times", len(originals), size, len(seconds))
	}

	c.reset()
	c.expect(project{"app.py": "---"})
}

func TestDataStay(t *testing.T) {
	want := project{"volume/x": "0", "linked": ">volume/y", "media": ">volume", "db": "0", "logged": "0", "old": "0"}
	c := newContainer(t, want)
	c.must(os.WriteFile(c.state+"/inherited-1", []byte(c.app+"/old"), 0o600))
	c.apply(project{"new": "0"})

	data := project{"db": "data", "new": "data", "uploads/a": "data", "logged-wal": "data"}
	c.write(data, 0)
	maps.Copy(want, data)

	names := strings.Fields("volume/x linked media/x db new uploads logged old")
	saves := project{}
	for _, name := range names {
		saves[name] = "1"
	}

	if r := c.apply(saves); len(r.Mounted) != 3 || len(r.Written) != 5 {
		t.Errorf("%+v", r)
	}

	if c.apply(nil, names...).Changed != nil || c.reset() || slices.Contains(c.server.Files.Copied(), c.app+"/new") {
		t.Error("data count as patches")
	}

	c.expect(want)
}

func TestBadFilesChangeNothing(t *testing.T) {
	c := newContainer(t, project{"a": "old"})
	a := c.app + "/a"
	for _, f := range []patch.File{
		{Path: "a"}, {Path: a + "\xff"}, {Path: a, Owner: "no one"}, {Path: a, Source: a + "b"},
	} {
		if _, err := c.conn.Apply(t.Context(), []patch.File{f}); err == nil || errors.Is(err, patch.ErrClosed) {
			t.Errorf("%+v: %v", f, err)
		}
	}

	cut := c.server.Files.Begin()
	cut.Add(patch.File{Path: a}, strings.NewReader("ol"), 3)
	if _, err := cut.End(); err == nil {
		t.Error("a part of a file was accepted")
	}

	c.expect(project{"a": "old"})
}

func TestResetEndsOtherStreams(t *testing.T) {
	c := newContainer(t, nil)
	c.apply(project{"a": "1"})

	watcher := c.conn
	c.conn = c.connect()
	c.reset()
	if _, err := watcher.Copied(t.Context()); !errors.Is(err, patch.ErrClosed) || !errors.Is(err, patch.ErrReset) {
		t.Error(err)
	}
}

func FuzzParsers(f *testing.F) {
	f.Add(`{"path":"/b","sta`)
	f.Add("overlay / overlay rw 0 0")

	f.Fuzz(func(t *testing.T, before string) {
		e := ParseLedger([]byte(before + "\n" + `{"path":"/a","origin":2,"stamps":[{"size":1,"time":2},{}]}`))["/a"]
		if e.Origin != originSaved || !e.Has(Stamp{Size: 1, Time: 2}) {
			t.Errorf("%+v", e)
		}

		points := parseMounts(before + "\n" + `/dev/a /my\040data ext4 rw 0 0`)
		if !slices.Contains(points, "/my data") || slices.Contains(points, "/") {
			t.Errorf("%q", points)
		}
	})
}

func TestEqualFilesAreAdopted(t *testing.T) {
	c := newContainer(t, nil)
	files := project{"new": "1", "old": "2", "again": "3"}
	c.write(files, 0)
	c.must(os.Chmod(c.app+"/new", 0o600))
	c.must(os.WriteFile(c.state+"/inherited-1", []byte(c.app+"/old"), 0o600))
	c.apply(files)
	c.reset()
	c.expect(files)
	c.write(project{"again": "data"}, 0)
	c.apply(nil, "new", "old", "again")
	c.reset()
	c.expect(project{"again": "data"})
}
