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

// indexPath returns the path of the index, which lists the files of the recipe in dir, one on each line. The index is
// beside the directory, where recipes do not write. Its name cannot be the name of another directory, because Encode
// leaves no dot in a name.
func indexPath(dir string) string { return dir + ".files" }

// updateIndex adds files to the index before they are written. With replace, it also deletes the indexed files that are
// not in list, from the disk and from the index.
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
			for name != "." && root.Remove(name) == nil { // also removes the folders that become empty
				name = path.Dir(name)
			}
		}
	}

	if err := os.WriteFile(indexPath(dir)+".new", []byte(strings.Join(names, "\n")), 0o600); err != nil {
		return err
	}

	return os.Rename(indexPath(dir)+".new", indexPath(dir))
}

// readIndex returns the names of the files of the recipe. Agents of earlier releases wrote no index. In that case, only
// the files that the agent itself would use count.
func readIndex(root *os.Root, dir string) (names []string, err error) {
	text, err := os.ReadFile(indexPath(dir))
	if !errors.Is(err, fs.ErrNotExist) {
		return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), err
	}

	for _, pattern := range []string{"scripts/*.sh", "roboconf-templates/*.template", "recipe.properties"} {
		found, _ := fs.Glob(root.FS(), pattern) // the pattern is valid
		names = append(names, found...)
	}

	return names, nil
}

// isUnchanged reports whether a file exists with the expected content, and is executable if it should be.
func isUnchanged(root *os.Root, f message.File) bool {
	_, mode := modesFor(f)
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

// advanceModTime gives the temporary file a modification time in a later second than the file that it replaces. If the
// second and the size were the same, Python would keep its compiled module (PEP 552), and nginx would keep its ETag.
func advanceModTime(root *os.Root, name string) {
	old, err := root.Lstat(name)
	if err != nil {
		return
	}

	now, err := root.Lstat(tempName)
	if err == nil && now.ModTime().Unix() <= old.ModTime().Unix() {
		_ = root.Chtimes(tempName, time.Time{}, time.Unix(old.ModTime().Unix()+1, 0)) // an error only affects caches
	}
}
