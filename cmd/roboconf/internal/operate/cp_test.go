//go:build unix

package operate

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/codec/tarfile"
)

// filesBelow returns the content of each file below a folder, or the target of a link.
func filesBelow(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		if target, err := os.Readlink(filepath.Join(dir, name)); err == nil {
			files[name] = "-> " + target
			return nil
		}

		content, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	return files
}

// enterDestination changes to a new folder with the file keep and the empty folder there.
func enterDestination(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("keep", []byte("mine"), 0o600), os.Mkdir("there", 0o700)); err != nil {
		t.Fatal(err)
	}
}

func TestCopiesAreNamedAsInDocker(t *testing.T) {
	source := t.TempDir()
	err := os.CopyFS(source, fstest.MapFS{
		"logs/old/a": {Data: []byte("A")}, "logs/last": {Data: []byte("old/a"), Mode: fs.ModeSymlink},
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		from, to string
		want     map[string]string
		err      error
	}{
		{"logs/old/a", "b", map[string]string{"b": "A"}, nil},
		{"logs/old/a", "keep", map[string]string{"keep": "A"}, nil},
		{"logs/old/a", "there", map[string]string{"there/a": "A"}, nil},
		{"logs/old/a", "missing/", nil, errNoSuchFolder},
		{"logs", "new", map[string]string{"new/old/a": "A", "new/last": "-> old/a"}, nil},
		{"logs/", "there", map[string]string{"there/logs/old/a": "A", "there/logs/last": "-> old/a"}, nil},
		{"logs/.", "there", map[string]string{"there/old/a": "A", "there/last": "-> old/a"}, nil},
		{"logs", "keep", nil, errFolderOntoFile},
	} {
		enterDestination(t)

		var archive bytes.Buffer
		name := localName(c.from)
		if name == "." { // tar begins with the folder itself
			_ = tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "./", Typeflag: tar.TypeDir})
		}
		if _, err := pack(&archive, source+"/"+c.from, name); err != nil {
			t.Fatal(err)
		}

		want := map[string]string{"keep": "mine"}
		maps.Copy(want, c.want)

		_, err := unpack(&archive, name, c.to)
		if got := filesBelow(t, "."); !errors.Is(err, c.err) || !maps.Equal(got, want) {
			t.Errorf("%s to %s: got %v, %v", c.from, c.to, got, err)
		}
	}
}

func TestArchivesCannotWriteOutsideOfTheCopy(t *testing.T) {
	folder := tar.Header{Name: "./logs/", Typeflag: tar.TypeDir}
	up := tar.Header{Name: "logs/up", Typeflag: tar.TypeSymlink, Linkname: ".."}

	for name, headers := range map[string][]tar.Header{
		"parent":        {folder, {Name: "logs/../keep"}},
		"sibling":       {folder, {Name: "keep"}},
		"first entry":   {{Name: "keep"}},
		"through link":  {folder, up, {Name: "logs/up/keep"}},
		"link as top":   {{Name: "logs", Typeflag: tar.TypeSymlink, Linkname: "."}, {Name: "logs/keep"}},
		"hard link":     {folder, {Name: "logs/hard", Typeflag: tar.TypeLink, Linkname: "keep"}},
		"empty archive": {},
	} {
		enterDestination(t)

		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		for _, header := range headers {
			if err := tarfile.AddBytes(w, header, nil); err != nil {
				t.Fatal(err)
			}
		}

		_, err := unpack(&archive, "logs", ".")
		if got := filesBelow(t, "."); err == nil || got["keep"] != "mine" {
			t.Errorf("%s: got %v, %v", name, got, err)
		}
	}
}

func TestInterruptedCopyKeepsTheOldFile(t *testing.T) {
	enterDestination(t)

	var archive bytes.Buffer
	if err := tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "keep", Size: 10}); err != nil {
		t.Fatal(err)
	}

	_, err := unpack(&archive, "keep", ".")
	if got := filesBelow(t, "."); err == nil || !maps.Equal(got, map[string]string{"keep": "mine"}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestParseLocation(t *testing.T) {
	for arg, want := range map[string]location{
		"web:/a:b": {"web", "/a:b"}, "web:": {"web", ""}, "a": {"", "a"}, "./a:b": {"", "./a:b"}, "/a:b": {"", "/a:b"},
	} {
		if got := parseLocation(arg); got != want {
			t.Errorf("%s: got %+v", arg, got)
		}
	}
}
