package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// copied returns a client of a gateway for an application that is a copy, and its folder. sent has the digests of
// the contents that the gateway asked for.
func copied(t *testing.T) (c *client.Client, g *Gateway, dir string, sent *[]string) {
	t.Helper()

	copies := t.TempDir()
	dir = filepath.Join(copies, "staging", "shop")
	g = &Gateway{
		Program:   Program{Copies: copies, Options: deployment.Options{Root: t.TempDir()}},
		Reference: dir + "@staging",
	}

	c, disconnect := g.Connect()
	t.Cleanup(func() { _ = disconnect() })

	sent = new([]string)
	direct := c.Transport
	c.Transport = func(ctx context.Context, r client.Request, take client.Take) error {
		return direct(ctx, r, func(text json.RawMessage) error {
			var upload api.Upload
			if err := json.Unmarshal(text, &upload); err == nil {
				*sent = append(*sent, upload.Missing...)
			}
			return take(text)
		})
	}

	return c, g, dir, sent
}

func listed(t *testing.T, fsys fs.FS) api.FileList {
	t.Helper()
	list, err := api.ListFiles(fsys)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestOnlyMissingContentsAreSent(t *testing.T) {
	t.Parallel()

	c, _, dir, sent := copied(t)

	files := fstest.MapFS{
		"graph/main.graph": {Data: []byte("VM {}")}, "graph/Web/start.sh": {Data: []byte("true"), Mode: 0o755},
		"graph/Db/start.sh": {Data: []byte("true")}, "graph/Db/files": {Mode: fs.ModeDir}, "empty é": {},
	}

	for _, step := range []struct {
		name   string
		change func()
		sent   int
	}{
		{"first", func() {}, 3},
		{"again", func() {}, 0},
		{"renamed", func() {
			files["other"] = files["empty é"]
			delete(files, "empty é")
		}, 0},
		{"edited", func() { files["graph/main.graph"] = &fstest.MapFile{Data: []byte("VM { }")} }, 1},
	} {
		step.change()
		*sent = nil
		if _, err := c.SendFiles(t.Context(), files); err != nil || len(*sent) != step.sent {
			t.Errorf("%s: %d contents were sent, want %d: %v", step.name, len(*sent), step.sent, err)
		}

		got := listed(t, os.DirFS(dir))
		want := listed(t, files)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the host has %+v, want %+v", step.name, got, want)
		}
	}
}

func TestOutputOfCommandsOutlivesNewFiles(t *testing.T) {
	t.Parallel()

	c, _, dir, _ := copied(t)
	report := filepath.Join(dir, template.Output, "report")
	if err := cmp.Or(os.MkdirAll(filepath.Dir(report), 0o700), os.WriteFile(report, nil, 0o600)); err != nil {
		t.Fatal(err)
	}

	_, err := c.SendFiles(t.Context(), fstest.MapFS{"new": {}})
	if _, lost := os.Stat(report); err != nil || lost != nil {
		t.Error(err, lost)
	}
}

func TestWrongFilesAreRefused(t *testing.T) {
	t.Parallel()

	c, g, dir, _ := copied(t)
	for _, f := range []api.File{{Path: "../out"}, {Path: "/etc/out"}, {Path: ""}, {Path: "a", SHA256: "../../key"}} {
		if _, err := client.Get(t.Context(), c, api.PostFiles,
			api.FileList{Files: []api.File{f}}); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("%+v: %v", f, err)
		}
	}

	noArchive := api.Contents{Body: api.Body{Content: strings.NewReader("text")}}
	if err := client.Post(t.Context(), c, api.PostContents, noArchive); !errors.Is(err, api.ErrBadRequest) {
		t.Errorf("contents that are no archive: %v", err)
	}

	if _, err := os.Stat(dir); err == nil {
		t.Error("the application has files")
	}

	u, _ := g.findUploadStore()
	for _, digest := range []string{"..", strings.Repeat("0", 64)} {
		if _, err := u.folderFor(digest); !errors.Is(err, api.ErrNoFiles) {
			t.Errorf("the files %s: %v", digest, err)
		}
	}
}

func TestUploadsAreSweptAndLeaveTheFolderOfAUser(t *testing.T) {
	t.Parallel()

	u := uploadStore{dir: t.TempDir(), source: t.TempDir()}
	add := func(name string) (digest, dir string) {
		upload, err := u.addFileList(api.FileList{Files: []api.File{{Path: name}}})
		dir, _ = u.folderFor(upload.Digest)
		if err != nil || dir == "" {
			t.Fatal(upload, err)
		}

		return upload.Digest, dir
	}

	first, dir := add("first")
	if err := u.installAsSource(dir); err != nil || listed(t, os.DirFS(u.source)).Files != nil {
		t.Errorf("the folder of the user was changed: %v", err)
	}

	unused := time.Now().Add(-2 * uploadRetention)
	if err := os.Chtimes(dir, unused, unused); err != nil {
		t.Fatal(err)
	}

	add("second")
	if _, err := u.folderFor(first); !errors.Is(err, api.ErrNoFiles) {
		t.Errorf("files that were not used stay: %v", err)
	}
}
