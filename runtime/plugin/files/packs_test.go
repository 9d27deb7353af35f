package files

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// pack returns a pack of some files.
func pack(t *testing.T, list ...message.File) message.File {
	t.Helper()

	var data bytes.Buffer
	archive := tar.NewWriter(&data)
	for _, f := range list {
		permissions, _ := message.Permissions(f.Mode)
		header := tar.Header{Name: f.Name, Mode: int64(permissions), Size: f.Size}
		content := f.Data
		if f.Mode == message.ModeLink {
			header = tar.Header{Name: f.Name, Typeflag: tar.TypeSymlink, Linkname: string(f.Data)}
			content = nil
		}

		err := archive.WriteHeader(&header)
		if _, more := archive.Write(content); err != nil || more != nil {
			t.Fatal(err, more)
		}
	}

	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}

	return file("files/pack", message.ModePack, data.String())
}

// shown returns the modes and contents of the entries of files/.
func shown(dir string) string {
	var lines []string
	entries, _ := os.ReadDir(filepath.Join(dir, "files"))
	for _, e := range entries {
		name := filepath.Join(dir, "files", e.Name())
		info, _ := e.Info()
		text, _ := os.ReadFile(name)
		if target, err := os.Readlink(name); err == nil {
			lines = append(lines, e.Name()+" -> "+target)
		} else {
			lines = append(lines, fmt.Sprintf("%s %o %s", e.Name(), info.Mode().Perm(), text))
		}
	}

	return strings.Join(lines, ", ")
}

// Versions of a source give the same files with and without packs.
func TestLinksModesAndPacks(t *testing.T) {
	for _, packed := range []bool{false, true} {
		dir := filepath.Join(t.TempDir(), "instance")
		for n, version := range []struct {
			want  string
			files []message.File
		}{
			{"a 644 1, b 755 2, c -> a, key 600 k", []message.File{
				file("files/a", "0644", "1"), file("files/b", "0755", "2"), file("files/c", "link", "a"),
				file("files/key", "0600", "k"),
			}},
			{"a 600 1, b 644 2, c 644 3, key -> c", []message.File{
				file("files/a", "0600", "1"), file("files/b", "0644", "2"), file("files/c", "0644", "3"),
				file("files/key", "link", "c"),
			}},
			{"b 644 4", []message.File{file("files/b", "0644", "4")}},
		} {
			if packed {
				version.files = []message.File{pack(t, version.files...)}
			}

			if err := Replace(dir, version.files, 0, nil); err != nil || shown(dir) != version.want {
				t.Errorf("packed %t, version %d: %s, %v; want %s", packed, n, shown(dir), err, version.want)
			}
		}
	}
}

func TestUnchangedPackRestoresItsFiles(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "instance")
	list := []message.File{
		file("files/a", "0644", "of a layer"), pack(t, file("files/a", "0644", "1"), file("files/b", "0644", "2")),
	}
	name := filepath.Join(dir, "files", "b")
	later := time.Now().Add(time.Minute)
	for _, damage := range []func() error{
		func() error { return nil },
		func() error { return os.Remove(name) },
		func() error {
			return errors.Join(os.WriteFile(name, []byte("x"), 0o644), os.Chtimes(name, later, later))
		},
	} {
		if err := errors.Join(damage(), Replace(dir, list, 0, nil)); err != nil || shown(dir) != "a 644 1, b 644 2" {
			t.Errorf("%s, %v", shown(dir), err)
		}
	}
}

// PL-22: links and the files of packs stay in files/.
func TestBadLinksAndPacksAreRefused(t *testing.T) {
	link := file("files/d", "link", ".")
	damaged := pack(t, file("files/a", "0644", "1"))
	damaged.SHA256 = digest("other")
	for name, list := range map[string][]message.File{
		"absolute":       {file("files/a", "link", "/x")},
		"leaves":         {file("files/a", "link", "../scripts")},
		"script":         {file("scripts/a", "link", "b")},
		"private script": {file("scripts/a", "0600", "b")},
		"writable":       {file("files/a", "0666", "b")},
		"below a link":   {link, file("files/d/a", "0644", "1")},
		"packed below":   {link, pack(t, file("files/d/a", "0644", "1"))},
		"packed script":  {pack(t, file("scripts/a", "0644", "1"))},
		"packed outside": {pack(t, file("files/../../a", "0644", "1"))},
		"packed twice":   {pack(t, file("files/a", "0644", "1"), file("files/a", "0644", "2"))},
		"packed link":    {pack(t, file("files/a", "link", "../.."))},
		"damaged":        {damaged},
	} {
		err := Write(filepath.Join(t.TempDir(), "instance"), list, 0, nil)
		if !errors.Is(err, ErrRefused) && (name != "damaged" || !errors.Is(err, ErrDigest)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
