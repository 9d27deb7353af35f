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

// canMountHostFiles reports whether the engine can mount files of this host. If it cannot, files are copied. An engine
// behind a socket may run in a virtual machine (Docker Desktop) or next to this process's own container, and then has a
// different host name. With SELinux, containers cannot read the files of this process.
func (e *Engine) canMountHostFiles(ctx context.Context) bool {
	e.detectHostAccess(ctx)
	return e.canMount
}

// remapsUserIDs reports whether root in containers is another user on this host, who cannot read the files of this
// process.
func (e *Engine) remapsUserIDs(ctx context.Context) bool {
	e.detectHostAccess(ctx)
	return e.remapsUsers
}

// detectHostAccess asks the engine once how it accesses the files of this host. If the engine does not answer, files
// are copied.
func (e *Engine) detectHostAccess(ctx context.Context) {
	e.hostAccessOnce.Do(func() {
		// Later calls use the answer too, so the caller must not cancel the request.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
		defer cancel()

		info, err := e.api.Info(ctx, client.InfoOptions{})
		hostname, hostnameErr := os.Hostname()
		hasSELinux := slices.ContainsFunc(info.Info.SecurityOptions, func(o string) bool {
			return strings.HasPrefix(o, "name=selinux")
		})
		hasSameName := err == nil && hostnameErr == nil && info.Info.Name == hostname

		e.canMount = isLocalSocket(e.host) && hasSameName && !hasSELinux
		e.remapsUsers = err != nil || slices.Contains(info.Info.SecurityOptions, "name=userns")
	})
}

// isLocalSocket reports whether an engine address is a Unix socket on this host.
func isLocalSocket(host string) bool { return strings.HasPrefix(host, "unix://") }

// containerFile is a file to copy into a container.
type containerFile struct {
	path    string
	mode    int64
	content io.Reader
	size    int64
}

// openProgram opens a program of this host, in order to copy it to pathInContainer. The caller must close the returned
// io.Closer.
func openProgram(name, pathInContainer string) (containerFile, io.Closer, error) {
	f, err := os.Open(name)
	if err != nil {
		return containerFile{}, nil, err
	}

	info, err := f.Stat()
	if err != nil {
		return containerFile{}, nil, errors.Join(err, f.Close())
	}

	return containerFile{pathInContainer, 0o755, f, info.Size()}, f, nil
}

// isExecutableByAll reports whether every user may run a program. On a server, only the user who installed it may, and
// root in a container without capabilities is just another user.
func isExecutableByAll(program string) bool {
	path, err := agentPath(program)
	if err != nil {
		return false
	}

	info, err := os.Stat(path)
	return err == nil && info.Mode().Perm()&0o005 == 0o005
}

// copyFiles copies files into a container, and creates their parent folders. The container does not have to be running.
func (e *Engine) copyFiles(ctx context.Context, id string, files ...containerFile) error {
	return e.copyFilesBelow(ctx, id, "/", files...)
}

// agentCopyFolders lists the folders into which the agent and its user data are copied. They are volumes if the root
// file system is read-only, because an engine then copies only into volumes (containerExtractToDir in daemon/archive.go
// of moby).
var agentCopyFolders = []string{imageAgentFolder, path.Dir(userDataPath)}

// copyFiles copies files into the machine, even if its root file system is read-only.
func (c machineContainer) copyFiles(ctx context.Context, files []containerFile) (err error) {
	if c.HostConfig == nil || !c.HostConfig.ReadonlyRootfs {
		return c.engine.copyFiles(ctx, c.ID, files...)
	}

	for _, f := range files {
		dir, name := path.Split(f.path)
		f.path = name
		err = errors.Join(err, c.engine.copyFilesBelow(ctx, c.ID, dir, f))
	}

	return err
}

// copyFilesBelow copies files into a container, at paths that are relative to dir.
func (e *Engine) copyFilesBelow(ctx context.Context, id, dir string, files ...containerFile) error {
	read, write := io.Pipe()
	go func() { write.CloseWithError(writeArchive(write, files)) }()
	_, err := e.api.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: dir, Content: read})
	read.CloseWithError(context.Canceled) // stops the writer in any case
	return err
}

// writeArchive writes files as a tar archive, each preceded by its parent folder.
func writeArchive(w io.Writer, files []containerFile) error {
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

		if _, err := io.Copy(out, f.content); err != nil {
			return err
		}
	}

	return out.Close()
}
