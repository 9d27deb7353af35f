package kits

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kitfile"
	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/samples"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// fakeEngine has the only layer of each image.
type fakeEngine struct {
	processor       string
	free            uint64
	images          map[string]string
	absent, failure error
}

func goodEngine() *fakeEngine {
	return &fakeEngine{processor: "amd64", free: 1 << 40, images: map[string]string{}}
}

func (e *fakeEngine) Processor(context.Context) (string, error) { return e.processor, nil }

func (e *fakeEngine) Has(_ context.Context, name string) (bool, error) {
	return e.images[name] != "", nil
}

func (e *fakeEngine) Outline(_ context.Context, name, _ string) (docker.Outline, error) {
	return docker.Outline{Layers: []string{e.images[name]}, Borrows: e.images[name] == "incomplete"}, nil
}

func (e *fakeEngine) Free(context.Context) (string, uint64, bool) { return "/images", e.free, true }

func (e *fakeEngine) Import(_ context.Context, images map[string]transfer.Manifest, _ transfer.Opener) error {
	for name := range images {
		if e.failure == nil {
			e.images[name] = "kit"
		}
	}
	return e.failure
}

func (e *fakeEngine) Close() error { return nil }

// loadInto loads a kit with two images and a project, after a change of its bytes.
func loadInto(t *testing.T, dir string, e *fakeEngine, change func([]byte) []byte) (string, error) {
	work := t.TempDir()
	t.Setenv("XDG_DATA_HOME", work)
	var kit, out bytes.Buffer
	file := filepath.Join(work, "f")

	blob := transfer.Blob{Digest: digest.FromString("")}
	x := kitfile.Index{Processor: "amd64", Projects: []string{"shop"}}
	for _, name := range []string{"roboconf/machine:a", "python:3"} {
		x.Images = append(x.Images,
			kitfile.Image{Name: name, Layers: []string{"kit"}, Manifest: transfer.Manifest{Config: blob}})
	}

	w, err := kitfile.NewWriter(&kit)
	must(t, err, os.WriteFile(file, []byte("source"), 0o600), w.AddFile(kitfile.Files+"/shop/app", file, 0),
		w.AddBlob(blob, strings.NewReader(""), work))
	_, err = w.Close(x)
	must(t, err, os.WriteFile(file, change(kit.Bytes()), 0o600))

	l := loader{Streams: cli.Streams{Out: &out, Err: io.Discard}, destDir: dir}
	l.connect = func(context.Context) (engine, error) { return e, e.absent }
	err = l.load(t.Context(), file)

	return out.String(), err
}

func TestARefusedKitLeavesNothing(t *testing.T) {
	for want, worsen := range map[string]func(*fakeEngine, *[]byte){
		"incomplete":    func(_ *fakeEngine, b *[]byte) { *b = (*b)[:len(*b)-1] },
		"altered":       func(_ *fakeEngine, b *[]byte) { (*b)[bytes.Index(*b, []byte("source"))]++ },
		"runs on arm64": func(e *fakeEngine, _ *[]byte) { e.processor = "arm64" },
		"1 MB free":     func(e *fakeEngine, _ *[]byte) { e.free = 1e6 },
		"no space":      func(e *fakeEngine, _ *[]byte) { e.failure = errors.New("no space") },
	} {
		dir := t.TempDir()
		e := goodEngine()
		_, err := loadInto(t, dir, e, func(b []byte) []byte {
			worsen(e, &b)
			return b
		})

		if left, _ := os.ReadDir(dir); err == nil ||
			!strings.Contains(err.Error(), want) || len(left)+len(e.images) > 0 {
			t.Errorf("%s: %v, %v, %v", want, err, left, e.images)
		}
	}
}

func TestLoadingKeepsWhatTheUserHas(t *testing.T) {
	dir := t.TempDir()
	e := goodEngine()
	load := func(want string) {
		t.Helper()
		if out, err := loadInto(t, dir, e, bytes.Clone); err != nil || !strings.Contains(out, want) {
			t.Fatalf("want %q: %v\n%s", want, err, out)
		}
	}

	e.absent = docker.ErrNoEngine
	load("no images were loaded")
	must(t, os.WriteFile(filepath.Join(dir, "shop/app"), []byte("mine"), 0o600))
	e.absent = nil
	e.images = map[string]string{"roboconf/machine:a": "incomplete", "python:3": "mine"}
	load("1 loaded, 1 already there")
	e.free = 0
	load("0 loaded, 2 already there")

	e.images["roboconf/machine:a"] = "newer"
	load("0 loaded, 2 already there")
	if text, _ := os.ReadFile(filepath.Join(dir, "shop/app")); string(text) != "mine" ||
		e.images["python:3"] != "mine" {
		t.Errorf("%q, %v", text, e.images)
	}
}

func TestAProjectHasNoSecrets(t *testing.T) {
	from := filepath.Join(t.TempDir(), "p")
	to := t.TempDir()

	public := course.Project{
		".gitignore":   "local\n",
		".env.example": "A=",
		"app.py":       "x",
		"a/.npmrc":     "_authToken=${T}",
	}

	files := course.Project{
		"local": "x", ".env": "x", "a/.env.prod": "x", "db.env": "x", "roboconf/.roboconf/targets/prod.properties": "x",
		"key": "-----BEGIN TEST PRIVATE KEY-----", ".npmrc": "//r.test/:_authToken=x",
		"account.json": `{"private_key": "-----BEGIN TEST PRIVATE KEY-----"}`,
		"both.pem":     "-----END CERTIFICATE-----\n-----BEGIN TEST PRIVATE KEY-----",
	}

	maps.Copy(files, public)
	must(t, course.CreateFolder(from, files), os.Symlink("../outside", filepath.Join(from, "link")))

	_, err := copyProject(t.Context(), from, to)
	must(t, err)
	for _, name := range append(course.Files(files), "link") {
		if _, err := os.Lstat(filepath.Join(to, name)); (err == nil) != (public[name] != "") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAPackageHasOneImageInAllApplications(t *testing.T) {
	for _, sample := range []string{"hello", "stream"} {
		dir := filepath.Join(t.TempDir(), "app")
		must(t, scaffold.CreateFromSample(dir, sample))
		targets, _ := filepath.Glob(filepath.Join(dir, "graph/*/target.properties"))

		text, err := os.ReadFile(targets[0])
		must(t, err, os.WriteFile(targets[0], append(text, "machine.packages = vim\n"...), 0o600))
		for _, p := range packageSubjects() {
			d, err := edit.Open(dir)
			must(t, err)

			before, err := template.Targets(d.FS(), d.Model().App.Graph)
			want := append(container.Images(d.Model().App, before), p.images...)
			must(t, err, d.Add(t.Context(), edit.Service{
				Ref: catalogue.Ref{Kind: catalogue.FromProgram, Location: p.name},
			}))

			after, err := template.Targets(d.FS(), d.Model().App.Graph)
			got := container.Images(d.Model().App, after)
			for _, i := range want {
				if !slices.ContainsFunc(got, func(other docker.Image) bool { return other.Tag == i.Tag }) {
					t.Errorf("%s with %s lacks %s: %v, %v", sample, p.name, i.Tag, got, err)
				}
			}
		}
	}
}

func TestAKitCanReadAllThatIsBuiltIn(t *testing.T) {
	subjects := exerciseSubjects(course.Builtin().Exercises)
	for _, s := range samples.All() {
		subjects = append(subjects, sampleSubject(s, true))
	}

	for _, s := range subjects {
		if _, err := s.readNeeds(t.Context(), t.TempDir()); err != nil {
			t.Errorf("%s: %v", s.name, err)
		}
	}
}

func TestProgressIsNotRepeated(t *testing.T) {
	got := ""
	report := withoutRepeats(func(line i18n.Text) { got += line.String() })
	for _, line := range []i18n.Text{"a", "b", "a"} {
		report(line)
	}

	if got != "ab" {
		t.Error(got)
	}
}
