package pid1

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const lockPause = 200 * time.Millisecond

// lockSubfolders locks each folder in parent until this process exits, and waits for folders that are locked. It
// returns false if a signal asks the container to stop. The locks are needed because a node that returns to its swarm
// starts the next container while the previous one is still stopping.
func lockSubfolders(parent string, signals <-chan os.Signal, log io.Writer) (bool, error) {
	folders, err := os.ReadDir(parent)
	if err != nil {
		return false, err
	}

	for _, folder := range folders {
		fd, err := syscall.Open(filepath.Join(parent, folder.Name()), syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
		for tries := 0; err == nil; tries++ {
			if err = syscall.Flock(fd, syscall.LOCK_EX|syscall.LOCK_NB); !errors.Is(err, syscall.EWOULDBLOCK) {
				break
			}

			if err = nil; tries == 0 {
				fmt.Fprintln(log, "roboconf: waiting for the container that still uses the volume", folder.Name())
			}

			if !sleepUnlessStopped(signals, lockPause) {
				return false, nil
			}
		}

		if err != nil {
			return false, fmt.Errorf("lock the volume %s: %w", folder.Name(), err)
		}
	}

	return true, nil
}

// fillAll fills the volumes in a value of FillVariable.
func fillAll(list string) error {
	var volumes []Volume
	if err := json.Unmarshal([]byte(list), &volumes); err != nil {
		return fmt.Errorf("read %s: %w", FillVariable, err)
	}

	for _, v := range volumes {
		if err := v.fill(); err != nil {
			return fmt.Errorf("fill the volume of %s: %w", v.Folder, err)
		}
	}

	return nil
}

// fill copies the folder to the volume with its owners and modes, if the volume is empty. Like Docker, it does that for
// each container, because the first user of a shared volume may have nothing to put there.
//
// Other containers may have mounted the volume already, so its folder is never replaced. The files are copied beside
// it, and moved into it once they are complete. A later call finishes an interrupted move.
func (v Volume) fill() error {
	// NFS only locks files that are open for writing (flock(2)).
	if lock, err := os.OpenFile(v.Copy+".lock", os.O_WRONLY|os.O_CREATE, 0o600); err == nil { // The disk may be full.
		defer lock.Close()
		_ = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX) // The file system may have no locks.
	}

	if err := os.Mkdir(v.Copy, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}

	complete := v.Copy + ".complete"
	if _, err := os.Lstat(complete); errors.Is(err, fs.ErrNotExist) && isEmptyFolder(v.Copy) {
		if err := v.copyFolderTo(complete); err != nil {
			return err
		}
	}

	return moveEntries(complete, v.Copy)
}

func isEmptyFolder(name string) bool {
	folder, err := os.Open(name)
	if err != nil {
		return false
	}
	defer folder.Close()

	_, err = folder.Readdirnames(1)
	return err == io.EOF
}

// copyFolderTo copies the folder of the image, if there is one. The copy gets its name last.
func (v Volume) copyFolderTo(name string) error {
	if _, err := os.Stat(v.Folder); errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	source, err := filepath.EvalSymlinks(v.Folder)
	partial := v.Copy + ".partial"
	if err := errors.Join(err, os.RemoveAll(partial)); err != nil {
		return err
	}

	// An empty folder of root must not take the volume away from the user of another image.
	info, err := os.Stat(source)
	if err != nil || (ownerOf(info).Uid == 0 && isEmptyFolder(source) && !belongsToRoot(v.Copy)) {
		return err
	}

	err = filepath.Walk(source, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		return copyEntry(path, filepath.Join(partial, path[len(source):]), info)
	})
	if err != nil {
		return err
	}

	if !isEmptyFolder(partial) {
		syscall.Sync()
	}

	return os.Rename(partial, name)
}

func ownerOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }

func belongsToRoot(name string) bool {
	info, err := os.Stat(name)
	return err == nil && ownerOf(info).Uid == 0
}

// moveEntries moves the content of a folder into another one, which gets its owner and its mode, and then removes it.
// It replaces no file, and does nothing if the folder is missing.
func moveEntries(from, to string) error {
	info, err := os.Stat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	entries, readErr := os.ReadDir(from)
	if err := errors.Join(err, readErr); err != nil {
		return err
	}

	for _, e := range entries {
		name := filepath.Join(to, e.Name())
		if _, err := os.Lstat(name); err == nil {
			continue
		}

		if err := os.Rename(filepath.Join(from, e.Name()), name); err != nil {
			return err
		}
	}

	if err := copyAttributes(to, info); err != nil {
		return err
	}

	return os.RemoveAll(from)
}

// copyEntry copies a file, a link, or a folder without its content. It skips devices, pipes and sockets.
func copyEntry(from, to string, info fs.FileInfo) (err error) {
	owner := ownerOf(info)
	switch info.Mode().Type() {
	case fs.ModeSymlink:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return errors.Join(os.Symlink(target, to), os.Lchown(to, int(owner.Uid), int(owner.Gid)))
	case fs.ModeDir:
		err = os.Mkdir(to, 0o700)
	case 0:
		err = copyFile(from, to)
	default:
		return nil
	}

	if err != nil {
		return err
	}

	return copyAttributes(to, info)
}

// copyAttributes gives a file the owner, the mode and the time of another one.
func copyAttributes(to string, info fs.FileInfo) error {
	owner := ownerOf(info)
	if err := os.Chown(to, int(owner.Uid), int(owner.Gid)); err != nil {
		return err
	}

	if err := os.Chmod(to, info.Mode()); err != nil {
		return err
	}

	return os.Chtimes(to, time.Time{}, info.ModTime())
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()

	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
