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

// fill copies the folder to the volume, with its owners and modes. The copy gets its final name last, so an interrupted
// copy is repeated.
func (v Volume) fill() error {
	if _, err := os.Lstat(v.Copy); !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	source, err := filepath.EvalSymlinks(v.Folder)
	if errors.Is(err, fs.ErrNotExist) {
		return os.Mkdir(v.Copy, 0o755)
	}

	partial := v.Copy + ".partial"
	if err := errors.Join(err, os.RemoveAll(partial)); err != nil {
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

	syscall.Sync()
	return os.Rename(partial, v.Copy)
}

// copyEntry copies a file, a link, or a folder without its content. It skips devices, pipes and sockets.
func copyEntry(from, to string, info fs.FileInfo) (err error) {
	owner := info.Sys().(*syscall.Stat_t)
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

	return errors.Join(
		os.Chown(to, int(owner.Uid), int(owner.Gid)), os.Chmod(to,
			info.Mode()), os.Chtimes(to, time.Time{}, info.ModTime()),
	)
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
