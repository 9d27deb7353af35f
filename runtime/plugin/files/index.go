package files

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

// index returns the file that names the files of the recipe in a directory, one on a line. It is beside the directory,
// where recipes do not write. Encode leaves no dot in the name of another directory.
func index(dir string) string { return dir + ".files" }

// updateIndex adds files to the index before they are written. With replace, it deletes the others of the index.
func updateIndex(root *os.Root, dir string, list []message.File, replace bool) error {
	previous, err := readIndex(root, dir)
	if err != nil {
		return err
	}

	names := make([]string, len(list))
	for i, f := range list {
		names[i] = f.Name
	}

	slices.Sort(names)
	if !replace {
		names = slices.Compact(slices.Sorted(slices.Values(append(names, previous...))))
	}

	for _, name := range previous {
		if _, stays := slices.BinarySearch(names, name); !stays {
			for name != "." && root.Remove(name) == nil { // then its folders, as far as they are empty
				name = path.Dir(name)
			}
		}
	}

	if err := os.WriteFile(index(dir)+".new", []byte(strings.Join(names, "\n")), 0o600); err != nil {
		return err
	}

	return os.Rename(index(dir)+".new", index(dir))
}

// readIndex returns the files of the recipe. Agents of earlier releases wrote no index; only the files that the agent
// itself would use count then.
func readIndex(root *os.Root, dir string) (names []string, err error) {
	text, err := os.ReadFile(index(dir))
	if !errors.Is(err, fs.ErrNotExist) {
		return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), err
	}

	for _, pattern := range []string{"scripts/*.sh", "roboconf-templates/*.template", "recipe.properties"} {
		found, _ := fs.Glob(root.FS(), pattern) // the pattern is valid
		names = append(names, found...)
	}

	return names, nil
}

// unchanged reports whether a file is there with its content, and is executable if it should be.
func unchanged(root *os.Root, f message.File) bool {
	_, mode := modes(f)
	info, err := root.Lstat(f.Name)
	if err != nil || !info.Mode().IsRegular() || info.Size() != f.Size || info.Mode()&mode != mode {
		return false
	}

	file, err := root.Open(f.Name)
	if err != nil {
		return false
	}
	defer file.Close()

	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return err == nil && hex.EncodeToString(sum.Sum(nil)) == f.SHA256
}

// postdate gives the unfinished file a later second than the file that it replaces. Python would keep its compiled
// module for a source with the same second and size (PEP 552), and nginx its ETag.
func postdate(root *os.Root, name string) {
	old, err := root.Lstat(name)
	if err != nil {
		return
	}

	now, err := root.Lstat(unfinished)
	if err == nil && now.ModTime().Unix() <= old.ModTime().Unix() {
		_ = root.Chtimes(unfinished, time.Time{}, time.Unix(old.ModTime().Unix()+1, 0)) // only caches are concerned
	}
}
