package files

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/message"
)

// Surge holds the directories of a temporary replica (Copy) and of the original instance that it stands in for. The
// programs of both may write data into files/.
type Surge struct {
	Copy, Original string
	// Patched lists the paths that live reload has written. They do not count as data.
	Patched []string
}

// deployedListPath returns the path of the file that lists what the replica had before its first start. The
// modification time of that file is the time of the start.
func (s Surge) deployedListPath() string { return filepath.Join(s.Copy, ".deployed") }

// withRoots calls do with the folders files/ of the replica and of the original, if both exist. Each folder is opened
// as an os.Root, because the program controls its content. source contains the files of the original's recipe, and
// their folders.
func (s Surge) withRoots(do func(copied, original *os.Root, source map[string]bool) error) error {
	var roots [2]*os.Root
	for k, dir := range [...]string{s.Copy, s.Original} {
		root, err := openRootNoFollow(filepath.Join(dir, publicFolder))
		if err != nil {
			return ignoreMissing(err)
		}
		defer root.Close()
		roots[k] = root
	}

	source := map[string]bool{}
	for name := range readManifest(s.Original).modes { // the order does not matter
		for name = strings.TrimPrefix(name, publicFolder); name != "."; name = path.Dir(name) {
			source[name] = true
		}
	}

	for _, file := range s.Patched {
		if name, below := strings.CutPrefix(file, s.Original+"/"+publicFolder); below {
			source[name] = true
		}
	}

	return do(roots[0], roots[1], source)
}

// Share creates links in the replica to the files that the original has written, so that both use the same files. Only
// the first call has an effect.
func (s Surge) Share() error {
	if _, err := os.Lstat(s.deployedListPath()); err == nil {
		return nil
	}

	return s.withRoots(func(copied, original *os.Root, source map[string]bool) error {
		var deployed []byte
		listErr := walkData(copied, ".", func(name string, _ fs.FileInfo) (bool, error) {
			deployed = append(append(deployed, name...), 0)
			return true, nil
		})

		err := walkData(original, ".", func(name string, _ fs.FileInfo) (bool, error) {
			if has, err := copied.Lstat(name); err == nil || source[name] {
				return err == nil && has.IsDir(), nil
			}
			return false, copied.Symlink(filepath.Join(s.Original, publicFolder, name), name)
		})
		if err = errors.Join(listErr, err); err != nil {
			return err
		}

		return os.WriteFile(s.deployedListPath(), deployed, 0o600)
	})
}

// HandOver copies the files that the replica has written since Share to the original, with uid and gid as their owner.
// It may be repeated.
func (s Surge) HandOver(uid, gid int) error {
	began, err := os.Stat(s.deployedListPath())
	if err != nil {
		return ignoreMissing(err)
	}

	text, err := os.ReadFile(s.deployedListPath())
	if err != nil {
		return err
	}

	deployed := map[string]bool{}
	for name := range strings.SplitSeq(string(text), "\x00") {
		deployed[name] = true
	}

	return s.withRoots(func(copied, original *os.Root, source map[string]bool) error {
		h := handover{from: copied, to: original, source: source, startedAt: began.ModTime(), uid: uid, gid: gid}
		return walkData(copied, ".", func(name string, info fs.FileInfo) (bool, error) {
			if !info.Mode().IsRegular() || (deployed[name] && !info.ModTime().After(h.startedAt)) {
				return true, nil
			}
			return false, h.copyFile(name, info)
		})
	})
}

// handover copies files from a temporary replica to its original.
type handover struct {
	from, to *os.Root
	// source contains the files of the original's recipe, and their folders.
	source    map[string]bool
	startedAt time.Time
	uid, gid  int
}

// copyFile copies one file to the original. If a different file has the same name there, one of the two gets the name
// from model.OldName. Normally the original's file is renamed. The replica's file is renamed instead if the original's
// file belongs to the recipe, or if the original has written it in the meantime, because its program may have it open.
func (h handover) copyFile(name string, info fs.FileInfo) error {
	digest, err := h.copyToTemp(name, info)
	if err == nil {
		err = h.makeFolder(path.Dir(name))
	}

	if err != nil || isUnchanged(h.to, message.File{Name: name, Size: info.Size(), SHA256: digest}) {
		return errors.Join(err, h.to.RemoveAll(tempName))
	}

	switch has, err := h.to.Lstat(name); {
	case err != nil:
	case h.source[name] || !has.Mode().IsRegular() || has.ModTime().After(h.startedAt):
		name = model.OldName(name, info.ModTime())
	default:
		if err := h.to.Rename(name, model.OldName(name, has.ModTime())); err != nil {
			return err
		}
	}

	return h.to.Rename(tempName, name)
}

// copyToTemp copies a file of the replica to the temporary file in the original's folder, and returns its digest.
func (h handover) copyToTemp(name string, info fs.FileInfo) (digest string, err error) {
	in, err := h.from.Open(name)
	if err != nil {
		return "", err
	}
	defer in.Close()

	_ = h.to.Remove(tempName) // only a crash leaves one

	out, err := h.to.OpenFile(tempName, os.O_WRONLY|os.O_CREATE|os.O_EXCL, info.Mode().Perm())
	if err != nil {
		return "", err
	}

	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(out, sum), in)
	return hex.EncodeToString(sum.Sum(nil)), errors.Join(err, out.Sync(), out.Close(), h.chown(tempName))
}

func (h handover) makeFolder(name string) error {
	if _, err := h.to.Lstat(name); err == nil || name == "." {
		return err
	}
	return errors.Join(h.makeFolder(path.Dir(name)), h.to.Mkdir(name, 0o755), h.chown(name))
}

// chown changes the owner of a file of the original, unless uid is negative.
func (h handover) chown(name string) error {
	if h.uid < 0 {
		return nil
	}
	return h.to.Lchown(name, h.uid, h.gid)
}

// walkData calls visit for everything below a folder, except for derived files. It follows no links. It does not use
// fs.WalkDir, which refuses names that are not UTF-8.
func walkData(root *os.Root, folder string, visit func(name string, info fs.FileInfo) (enter bool, err error)) error {
	dir, err := root.Open(folder)
	if err != nil {
		return ignoreMissing(err) // the program has removed it meanwhile
	}

	entries, err := dir.Readdir(-1)
	err = errors.Join(err, dir.Close())
	for _, info := range entries {
		if name := path.Join(folder, info.Name()); err == nil && !model.IsDerived(info.Name()) {
			var enter bool
			if enter, err = visit(name, info); err == nil && enter && info.IsDir() {
				err = walkData(root, name, visit)
			}
		}
	}

	return err
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
