package deployment

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/api/client"
)

const (
	socketName = "control.sock"
	// socketFile holds the path of the socket if that cannot be in the folder of the deployment. Other terminals may
	// have another TMPDIR.
	socketFile         = "socket"
	maxSocketPathBytes = 100 // the limit of the strictest system
)

// MakeSocket returns a path for the control socket that no other deployment uses. The length of that path is limited,
// so if the folder of the deployment is too deep, MakeSocket creates a temporary folder that only this user can enter.
func (f Record) MakeSocket() (string, error) {
	if near := f.path(socketName); len(near) <= maxSocketPathBytes {
		return near, nil
	}

	if err := f.RemoveSocket(); err != nil { // A killed manager may have left a socket.
		return "", err
	}

	dir, err := os.MkdirTemp("", "roboconf-")
	if err == nil && len(filepath.Join(dir, socketName)) > maxSocketPathBytes {
		err = os.Remove(dir)
		if err == nil {
			dir, err = os.MkdirTemp("/tmp", "roboconf-")
		}
	}

	if err != nil {
		return "", i18n.Errorf("make a folder for the control socket: %w", err)
	}

	at := filepath.Join(dir, socketName)
	return at, writePrivate(f.path(socketFile), []byte(at))
}

// Socket returns the path of the control socket. It returns "" if the socket must be outside of the folder of the
// deployment, and none has been created.
func (f Record) Socket() (string, error) {
	if near := f.path(socketName); len(near) <= maxSocketPathBytes {
		return near, nil
	}

	at, err := os.ReadFile(f.path(socketFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}

	return string(at), err
}

// RemoveSocket removes a socket outside of the folder of the deployment, with its folder.
func (f Record) RemoveSocket() error {
	at, err := f.Socket()
	if err != nil || at == "" || at == f.path(socketName) {
		return err
	}

	for _, file := range []string{at, filepath.Dir(at), f.path(socketFile)} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return i18n.Errorf("remove the control socket: %w", err)
		}
	}

	return nil
}

// legacySocket returns the socket path that earlier versions used for a deep folder. Deployments of one application in
// several state folders share that path.
func (f Record) legacySocket() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("roboconf-%d", os.Getuid()), f.Domain+".sock")
}

// answersAt reports whether the process that listens on a socket manages this deployment, which means that it holds the
// lock.
func (f Record) answersAt(ctx context.Context, at string) bool {
	st, err := (&client.Client{Transport: client.Socket(at)}).Status(ctx)
	return err == nil && filelock.Holder(f.path(lockFile)) == fmt.Sprint(st.Pid)
}
