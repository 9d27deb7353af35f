package release

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/sources"
)

// LinkAll copies a folder whose files never change. It uses hard links where the file system supports them.
func LinkAll(from, to string) error {
	return filepath.WalkDir(from, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		copied := filepath.Join(to, strings.TrimPrefix(name, from))

		if d.IsDir() {
			return os.MkdirAll(copied, 0o700)
		}
		if os.Link(name, copied) == nil {
			return nil
		}

		text, err := os.ReadFile(name)
		if err == nil {
			err = os.WriteFile(copied, text, 0o700) // Recipes may be programs.
		}

		return err
	})
}

// walkDigests passes the name and the digest of each file in a folder to take. It passes the parts of stored sources
// to takePart.
func walkDigests(dir string, take func(name string, digest []byte), takePart func(string, sources.Part)) error {
	files := os.DirFS(dir)
	return fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && name == load.StoredSources && d.IsDir() {
			stored, err := sources.Stored(dir)
			for _, source := range slices.Sorted(maps.Keys(stored)) {
				for _, p := range stored[source] {
					takePart(source, p)
				}
			}
			return cmp.Or(err, fs.SkipDir)
		}

		if err != nil || d.IsDir() || textfile.IsStray(d.Name()) {
			return err
		}

		f, err := files.Open(name)
		if err != nil {
			return err
		}
		defer f.Close()

		own := sha256.New()
		if _, err := io.Copy(own, f); err != nil {
			return i18n.Errorf("read %s: %w", filepath.Join(dir, name), err)
		}

		take(name, own.Sum(nil))
		return nil
	})
}

// FilesDigest returns the digest of the names and contents of all files in a folder.
func FilesDigest(dir string) (string, error) {
	sum := sha256.New()
	add := func(name string, own []byte) { fmt.Fprintf(sum, "%q %x\n", name, own) }
	addPart := func(source string, p sources.Part) { add(path.Join(source, p.Name), []byte(p.SHA256+p.Mode)) }
	if err := walkDigests(dir, add, addPart); err != nil {
		return "", err
	}

	return string(sum.Sum(nil)), nil
}

// changedFiles returns the sorted names of the files that differ between two folders. The result only informs users, so
// a file that cannot be read counts as missing.
func changedFiles(old, next string) (names []string) {
	before := fileVersions(old, next)
	after := fileVersions(next, old)
	for _, versions := range []map[fileVersion]bool{before, after} {
		for v := range versions {
			if before[v] != after[v] {
				names = append(names, v.name)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// fileVersion identifies the content of a file.
type fileVersion struct {
	name, digest string
	executable   bool
}

// fileVersions returns the files of a folder, except for the files in packs that the folder other also contains.
func fileVersions(dir, other string) map[fileVersion]bool {
	all := map[fileVersion]bool{}
	shared, _ := sources.Stored(other)
	add := func(name string, digest []byte) { all[fileVersion{name, hex.EncodeToString(digest), false}] = true }
	_ = walkDigests(dir, add, func(source string, p sources.Part) {
		if p.Mode != message.ModePack {
			all[fileVersion{path.Join(source, p.Name), p.SHA256, p.Executable()}] = true
		} else if !slices.ContainsFunc(shared[source], func(o sources.Part) bool { return o.SHA256 == p.SHA256 }) {
			_ = p.Unpack(func(name string, executable bool, content []byte) {
				all[fileVersion{path.Join(source, name), fmt.Sprintf("%x", sha256.Sum256(content)), executable}] = true
			})
		}
	})

	return all
}

// contentDigest returns a digest of what a deployment gets from a template. Other files in its folder do not count.
func contentDigest(t *template.Template) string {
	create := manager.Create{Template: t.App, Recipes: managerd.RecipesOf(t)}

	// The error is ignored because the plan fails too if the template cannot be encoded.
	text, _ := manager.EncodeEventAs(manager.Do{Op: create}, manager.DigestFormat)
	p, _ := preferences.Read(t.Dir) // Applying the plan reports errors.
	text = fmt.Appendf(text, "%q %t %q", t.ID, t.App.Rollout, p.All())
	for _, target := range t.Targets {
		text = fmt.Appendf(text, " %q %q", target.Component, target.Text)
	}

	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// saveBuildLock stores the lock file of a template's build with the files of its release, so that a rollback to that
// release builds nothing.
func saveBuildLock(t *template.Template, dir string) error {
	if t.Lock.Format == 0 {
		return nil
	}

	file := filepath.Join(dir, template.LockFile)
	text, err := json.Marshal(t.Lock)
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o700)); err != nil {
		return err
	}

	return writePrivate(file, text)
}

// writePrivate writes a file that only this user can read.
func writePrivate(file string, text []byte) error {
	if err := atomicfile.Write(file, text, 0o600); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}
	return nil
}
