package docker

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/client"
)

// shows reports whether the engine can mount files of this host. If not, they are copied. An engine behind a socket
// may run in a virtual machine (Docker Desktop) or next to this process's own container; its host name then differs.
// With SELinux, containers cannot read the files of this process.
func (e *Engine) shows(ctx context.Context) bool {
	e.detectHostAccess(ctx)
	return e.shown
}

// renames reports whether root in containers is another user on this host, who cannot read the files of this process.
func (e *Engine) renames(ctx context.Context) bool {
	e.detectHostAccess(ctx)
	return e.others
}

// detectHostAccess asks the engine once how it accesses the files of this host. If the engine does not answer, files
// are copied.
func (e *Engine) detectHostAccess(ctx context.Context) {
	e.files.Do(func() {
		// the answer is used by later calls too
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
		defer cancel()

		info, err := e.api.Info(ctx, client.InfoOptions{})
		here, unnamed := os.Hostname()
		guarded := slices.ContainsFunc(info.Info.SecurityOptions, func(o string) bool {
			return strings.HasPrefix(o, "name=selinux")
		})
		e.shown = near(e.host) && err == nil && unnamed == nil && info.Info.Name == here && !guarded
		e.others = err != nil || slices.Contains(info.Info.SecurityOptions, "name=userns")
	})
}

// near reports whether an address is a socket of this host.
func near(host string) bool { return strings.HasPrefix(host, "unix://") }

// file is a file to copy into a container.
type file struct {
	path string
	mode int64
	text io.Reader
	size int64
}

// openProgram returns a program of this host as the file with a path in a container.
func openProgram(name, inside string) (file, io.Closer, error) {
	f, err := os.Open(name)
	if err != nil {
		return file{}, nil, err
	}

	info, err := f.Stat()
	if err != nil {
		return file{}, nil, errors.Join(err, f.Close())
	}

	return file{inside, 0o755, f, info.Size()}, f, nil
}

// put copies files into a container, with their parent folders. The container may be running or not.
func (e *Engine) put(ctx context.Context, id string, files ...file) error {
	return e.putBelow(ctx, id, "/", files...)
}

// copiedFolders get the agent and its user data. They are volumes if the root is read-only, because an engine then
// copies only into volumes (containerExtractToDir in daemon/archive.go of moby).
var copiedFolders = []string{imageAgentFolder, path.Dir(userDataPath)}

// put copies files into a machine.
func (i inspected) put(ctx context.Context, files []file) (err error) {
	if i.HostConfig == nil || !i.HostConfig.ReadonlyRootfs {
		return i.engine.put(ctx, i.ID, files...)
	}

	for _, f := range files {
		dir, name := path.Split(f.path)
		f.path = name
		err = errors.Join(err, i.engine.putBelow(ctx, i.ID, dir, f))
	}

	return err
}

func (e *Engine) putBelow(ctx context.Context, id, dir string, files ...file) error {
	read, write := io.Pipe()
	go func() { write.CloseWithError(archive(write, files)) }()
	_, err := e.api.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: dir, Content: read})
	read.CloseWithError(context.Canceled) // ends the writer in any case
	return err
}

func archive(w io.Writer, files []file) error {
	out := tar.NewWriter(w)
	for _, f := range files {
		dir := tar.Header{Typeflag: tar.TypeDir, Name: strings.TrimPrefix(path.Dir(f.path), "/") + "/", Mode: 0o755}
		if err := out.WriteHeader(&dir); err != nil {
			return err
		}

		head := tar.Header{
			Typeflag: tar.TypeReg,
			Name:     strings.TrimPrefix(f.path, "/"),
			Mode:     f.mode,
			Size:     f.size,
			ModTime:  time.Unix(0, 0),
		}

		if err := out.WriteHeader(&head); err != nil {
			return err
		}

		if _, err := io.Copy(out, f.text); err != nil {
			return err
		}
	}

	return out.Close()
}
