package docker

import (
	"archive/tar"
	"context"
	"crypto/rand"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/runtime/patch/tree"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/target"
)

// RunningMachine is a machine whose container is running.
type RunningMachine struct {
	Path      string // the path of its instance
	Container string // the ID of the container
	Image     string // the ID of the image
}

// RunningMachines returns the running machines of an application in the domain of a deployment, sorted by path.
func (e *Engine) RunningMachines(ctx context.Context, domain, app string) (list []RunningMachine, err error) {
	filters := client.Filters{}.Add("label", target.LabelDomain+"="+domain)
	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: filters})
	for _, c := range found.Items {
		k, ours := machineKeyOf(c.Labels, c.Names...)
		belongsToApp := ours && k.Domain == domain && k.App == app
		if belongsToApp && c.State == container.StateRunning {
			list = append(list, RunningMachine{Path: k.Scope, Container: c.ID, Image: c.ImageID})
		}
	}

	slices.SortFunc(list, func(a, b RunningMachine) int { return strings.Compare(a.Path, b.Path) })
	return list, err
}

// OpenPatch connects to the agent of a running container. The connection outlives the context. It returns
// patch.ErrOlderAgent if the agent does not support the protocol.
func (e *Engine) OpenPatch(ctx context.Context, id string) (*patch.Conn, error) {
	stream, err := e.runAgent(ctx, id, patch.Flag)
	if err != nil {
		return nil, err
	}

	conn, err := patch.Open(ctx, stream)
	if err != nil && stream.refusedFlag(patch.Flag) {
		return nil, patch.ErrOlderAgent
	}

	return conn, err
}

// runAgent starts a second process of the agent's program in a running container, with additional arguments.
func (e *Engine) runAgent(ctx context.Context, id string, args ...string) (*execConn, error) {
	got, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return nil, err
	}

	agent := got.Container.Config.Entrypoint
	if at := slices.Index(agent, initScript); at >= 0 {
		agent = agent[at+2:]
	}
	if len(agent) == 0 || !slices.Contains([]string{imageAgentFolder, agentFolder, "/opt"}, path.Dir(agent[0])) {
		return nil, patch.ErrOlderAgent // the image starts an agent of its own
	}

	stream, err := e.dialExec(ctx, id, slices.Concat(agent, args)...)
	if err != nil {
		return nil, err
	}

	return stream.(*execConn), nil
}

// refusedFlag reports whether the agent has exited because it does not know a flag. The agent names the flag on
// standard error in that case.
func (c *execConn) refusedFlag(flag string) bool { return strings.Contains(c.stderr, flag) }

// Patched reports whether a container has received files that no Reset has undone. The container does not have to be
// running.
func (e *Engine) Patched(ctx context.Context, id string) (bool, error) {
	_, err := e.api.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{
		Path: path.Join(patch.Dir, patch.Marker),
	})
	return err == nil, ignoreNotFound(err)
}

// withoutPatches filters the changed files of a container. It drops the files that are still as a client of package
// patch left them.
func (c machineContainer) withoutPatches(ctx context.Context, files []string) (written []string, err error) {
	// maxStatRequests is the number of requests for single files that together take as long as one exec.
	const maxStatRequests = 4

	entries, err := c.readPatchLedger(ctx)
	if len(entries) > maxStatRequests && c.State.Running && !c.State.Paused {
		if copied, err := c.listCopiedFiles(ctx); err == nil { // otherwise the engine is asked below
			return slices.DeleteFunc(files, func(name string) bool {
				_, ok := slices.BinarySearch(copied, name)
				return ok
			}), nil
		}
	}

	written = slices.DeleteFunc(files, func(name string) bool {
		e, patched := entries[name]
		if !patched || err != nil {
			return false
		}

		got, statErr := c.engine.api.ContainerStatPath(ctx, c.ID, client.ContainerStatPathOptions{Path: name})
		err = ignoreNotFound(statErr)
		return statErr != nil || e.Has(tree.NewStamp(got.Stat.Mode, got.Stat.Size, got.Stat.Mtime))
	})

	return written, err
}

// readPatchLedger returns the agent's record of the patched files in the container, or nil if there is none.
func (c machineContainer) readPatchLedger(ctx context.Context) (map[string]tree.Entry, error) {
	from := client.CopyFromContainerOptions{SourcePath: path.Join(patch.Dir, tree.LedgerFile)}
	got, err := c.engine.api.CopyFromContainer(ctx, c.ID, from)
	if err != nil {
		return nil, ignoreNotFound(err)
	}
	defer got.Content.Close()

	archive := tar.NewReader(got.Content)
	if _, err := archive.Next(); err != nil {
		return nil, err
	}

	text, err := io.ReadAll(archive)
	return tree.ParseLedger(text), err
}

// listCopiedFiles asks the agent of a running container for the files that patches have copied into it.
func (c machineContainer) listCopiedFiles(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()

	conn, err := c.engine.OpenPatch(ctx, c.ID)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	return conn.Copied(ctx)
}

// writeInheritedList adds a list of names to an archive. The list keeps patches from replacing the data of an earlier
// container.
func writeInheritedList(to *tar.Writer, names []string) error {
	text := strings.Join(names, "\x00")
	return tarfile.AddBytes(to, tar.Header{Name: tree.InheritedPrefix + rand.Text(), Mode: 0o600}, []byte(text))
}
