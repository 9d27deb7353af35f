// Package files manages the files of recipes on the disk of a machine.
//
// Each instance has its own directory. File names come from the network, so each one is checked, and nothing is
// written through a link or outside of the directory (PL-22). Contents are identified by digest (MS-65) and come from
// a Blobs or another source of the caller.
package files

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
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
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/runtime/message"
)

// These constants are the limits of MS-65.
const (
	MaxName  = 512                    // the bytes in a name
	MaxFiles = 5000                   // the files in a request
	MaxBytes = message.MaxRequestSize // the bytes in a request, by default
)

// ErrRefused is wrapped by every error about invalid files. It means that the request is rejected and that nothing was
// written.
var ErrRefused = errors.New("files refused")

// Check checks the names, modes, number and sizes of the files of a request (MS-65, PL-22). limit is the maximum total
// size in bytes, and defaults to MaxBytes when it is zero. All errors wrap ErrRefused.
func Check(list []message.File, limit int64) error {
	if limit <= 0 {
		limit = MaxBytes
	}

	if len(list) > MaxFiles {
		return refusalf("%d files, more than %d", len(list), MaxFiles)
	}

	total := int64(0)
	seen := make(map[string]bool, len(list)) // true: a file; false: a folder
	for _, f := range list {
		if err := CheckName(f.Name); err != nil {
			return err
		}

		if err := checkMode(f); err != nil {
			return err
		}

		if f.Size < 0 || f.Size > limit-total {
			return refusalf("%s: all files together have more than %d bytes", f.Name, limit)
		}

		total += f.Size

		if f.Data != nil && int64(len(f.Data)) != f.Size {
			return refusalf("%s should have %d bytes, but has %d", f.Name, f.Size, len(f.Data))
		}
		if !isDigest(f.SHA256) {
			return refusalf("%s has no valid SHA-256 digest", f.Name)
		}

		if err := reserveName(seen, f.Name); err != nil {
			return err
		}
	}

	return nil
}

// publicFolder is the folder with the files that other accounts may read (PL-73), such as the source of a program.
const publicFolder = "files/"

func checkMode(f message.File) error {
	if f.Mode == "0644" || f.Mode == "0755" || (message.IsMode(f.Mode) && strings.HasPrefix(f.Name, publicFolder)) {
		return nil
	}
	return refusalf("%s has the mode %q; only 0644 and 0755 are allowed, and in %s links, packs and modes such as 0600",
		f.Name, f.Mode, publicFolder)
}

// reserveName records a file and its folders in seen, where true marks a file and false a folder. It returns an error
// if two files have the same name, or if a name is needed for both a file and a folder.
func reserveName(seen map[string]bool, name string) error {
	if file, taken := seen[name]; taken {
		if file {
			return refusalf("two files are named %s", name)
		}
		return refusalf("%s is a file and a folder", name)
	}

	seen[name] = true
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if seen[dir] {
			return refusalf("%s is a file and a folder", dir)
		}
		seen[dir] = false
	}

	return nil
}

// CheckName checks that a name is relative and in its shortest form, without "..", backslash, drive or control
// characters, and has at most MaxName bytes (MS-65). Errors are ErrRefused.
func CheckName(name string) error {
	reason := ""
	switch {
	case name == "":
		reason = "it is empty"
	case len(name) > MaxName:
		reason = fmt.Sprintf("it has more than %d bytes", MaxName)
	case !utf8.ValidString(name):
		reason = "it is not valid UTF-8"
	case strings.ContainsRune(name, '\\'):
		reason = "it contains a backslash"
	case strings.ContainsFunc(name, unicode.IsControl):
		reason = "it contains a control character"
	case name[0] == '/':
		reason = "it is absolute"
	case len(name) > 1 && name[1] == ':' && isLetter(name[0]):
		reason = "it begins with a drive"
	case path.Clean(name) != name || name == ".":
		reason = "it contains an empty part, . or .."
	case name == tempName || strings.HasPrefix(name, tempName+"/"):
		reason = "it is reserved for the agent"
	case name == ".." || strings.HasPrefix(name, "../"):
		reason = "it leaves the folder"
	default:
		return nil
	}

	return refusalf("name %.80q: %s", name, reason)
}

func isLetter(b byte) bool { return b|0x20 >= 'a' && b|0x20 <= 'z' }

func isDigest(s string) bool {
	return len(s) == 2*sha256.Size && strings.Trim(s, "0123456789abcdef") == ""
}

// refusalf returns an error that wraps ErrRefused.
func refusalf(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrRefused}, args...)...)
}

// Opener is a function that opens the content of a file by its digest, such as Blobs.Open.
type Opener func(digest string) (io.ReadCloser, error)

// Write creates or empties the directory of an instance, then writes files into it (PL-20, PL-21) and verifies their
// digests. open returns the contents that are not inlined. Directories get the mode 0700, and files 0600 or 0700. In
// "files/", directories get 0755 and files keep their own modes (PL-73). Write calls Check first. After a later error,
// the files written so far remain for inspection.
func Write(dir string, list []message.File, limit int64, open Opener) error {
	if err := Check(list, limit); err != nil {
		return err
	}

	if err := Remove(dir); err != nil { // the directory may be a link created by a recipe
		return err
	}

	return Add(dir, list, limit, open)
}

// Add writes files like Write, but keeps the existing ones. A file with the same name is replaced atomically.
func Add(dir string, list []message.File, limit int64, open Opener) error {
	return addFiles(dir, list, limit, open, false)
}

// Replace is like Add for a new version of the recipe. It deletes the files of the previous version that the new
// version lacks, and keeps the files that recipes wrote.
func Replace(dir string, list []message.File, limit int64, open Opener) error {
	return addFiles(dir, list, limit, open, true)
}

// addFiles implements Add and, if replace is set, Replace.
func addFiles(dir string, list []message.File, limit int64, open Opener, replace bool) error {
	if err := Check(list, limit); err != nil {
		return err
	}

	// The parent folders can be traversed but not listed, because a recipe may run as another user that owns only its
	// own directory (PL-73).
	if err := os.MkdirAll(filepath.Dir(dir), 0o711); err != nil {
		return fmt.Errorf("create the directory of the instance: %w", err)
	}

	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("create the directory of the instance: %w", err)
	}

	root, err := openRootNoFollow(dir)
	if err != nil {
		return fmt.Errorf("open the directory of the instance: %w", err)
	}
	defer root.Close()

	return writeAll(root, dir, list, open, replace)
}

// writeAll writes the files and the packs of a list, and updates the index and the manifest. With replace, it skips the
// files that are unchanged.
func writeAll(root *os.Root, dir string, list []message.File, open Opener, replace bool) error {
	plain, packed, err := expandPacks(list, open)
	if err != nil {
		return err
	}

	all := slices.Clone(plain)

	previous := readManifest(dir)
	next := manifest{modes: map[string]string{}, packs: map[string]bool{}}
	if !replace {
		next.modes = maps.Clone(previous.modes)
	}

	for digest, files := range packed { // updateIndex sorts them
		all = append(all, files...)
		next.packs[digest] = true
	}

	if err := os.RemoveAll(manifestPath(dir)); err != nil {
		return fmt.Errorf("replace the files of the recipe: %w", err)
	}

	if err := updateIndex(root, dir, all, replace); err != nil {
		return fmt.Errorf("replace the files of the recipe: %w", err)
	}

	put := func(f message.File) (err error) {
		if f.Mode == message.ModeLink {
			err = writeLink(root, f, open)
		} else if !replace || previous.hasModeChanged(f) || !isUnchanged(root, f) { // a program may watch its files
			err = writeFile(root, f, open)
		}

		if err != nil {
			return fmt.Errorf("write %s of the recipe: %w", f.Name, err)
		}

		return nil
	}

	for _, f := range plain {
		if err := put(f); err != nil {
			return err
		}
	}

	for _, f := range list {
		if f.Mode == message.ModePack && (!replace || !previous.isPackIntact(dir, f.SHA256, packed[f.SHA256])) {
			if err := readPack(f, open, true, put); err != nil {
				return err
			}
		}
	}

	for _, f := range all {
		if strings.HasPrefix(f.Name, publicFolder) {
			next.modes[f.Name] = f.Mode
		}
	}

	return next.save(dir)
}

// openRootNoFollow opens a directory. It returns an error if a recipe has replaced the directory by a link (PL-22).
func openRootNoFollow(dir string) (*os.Root, error) {
	above, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return nil, err
	}
	defer above.Close()

	name := filepath.Base(dir)
	info, err := above.Lstat(name)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%s is not a directory, but %v", dir, info.Mode().Type())
	}

	return above.OpenRoot(name)
}

// Remove deletes the directory of an instance after its undeployment (PL-21). A missing directory is not an error.
func Remove(dir string) error {
	if err := errors.Join(os.RemoveAll(dir), os.RemoveAll(indexPath(dir)),
		os.RemoveAll(manifestPath(dir))); err != nil {
		return fmt.Errorf("delete the directory of the instance: %w", err)
	}
	return nil
}

// writeFile writes a file under a temporary name, verifies its content, and then gives it its final name.
func writeFile(root *os.Root, f message.File, open Opener) error {
	folder, mode := modesFor(f)
	if err := root.MkdirAll(path.Dir(f.Name), folder); err != nil {
		return err
	}

	from, err := openContent(f, open)
	if err != nil {
		return err
	}
	defer from.Close()

	if err := root.RemoveAll(tempName); err != nil { // left by a crash
		return err
	}

	to, err := root.OpenFile(tempName, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}

	sum := sha256.New()
	n, err := io.Copy(io.MultiWriter(to, sum), io.LimitReader(from, f.Size+1))
	switch {
	case err != nil:
	case n != f.Size:
		err = fmt.Errorf("it does not have the expected %d bytes", f.Size)
	case hex.EncodeToString(sum.Sum(nil)) != f.SHA256:
		err = ErrDigest
	}

	err = errors.Join(err, to.Chmod(mode), to.Close()) // the umask may have removed bits
	if err == nil {
		advanceModTime(root, f.Name)
		err = root.Rename(tempName, f.Name)
	}

	if err != nil {
		_ = root.Remove(tempName) // the next call removes it otherwise
	}

	return err
}

// tempName is the name of a file until it is complete. CheckName reserves it.
const tempName = ".unfinished"

// modesFor returns the permissions of the folders that are created for a file, and of the file itself (PL-73).
func modesFor(f message.File) (folder, file fs.FileMode) {
	switch permissions, _ := message.Permissions(f.Mode); {
	case strings.HasPrefix(f.Name, publicFolder):
		return 0o755, permissions
	case f.Mode == "0755":
		return 0o700, 0o700
	}
	return 0o700, 0o600
}

// openContent returns a reader for the content of a file, which is either inlined or provided by open.
func openContent(f message.File, open Opener) (io.ReadCloser, error) {
	if f.Data != nil || f.Size == 0 {
		return io.NopCloser(bytes.NewReader(f.Data)), nil
	}
	if open == nil {
		return nil, errors.New("its content is missing")
	}

	return open(f.SHA256)
}
