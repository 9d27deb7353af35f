package docker

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/target"
)

// RunningMachine is a machine whose container runs.
type RunningMachine struct {
	Path      string // of its instance
	Container string // the id
	Image     string // the id
}

// RunningMachines returns those of an application in the domain of a deployment, sorted by path.
func (e *Engine) RunningMachines(ctx context.Context, domain, app string) (list []RunningMachine, err error) {
	with := client.Filters{}.Add("label", target.LabelDomain+"="+domain)
	found, err := e.api.ContainerList(ctx, client.ContainerListOptions{Filters: with})
	for _, c := range found.Items {
		if k, ours := target.KeyOf(c.Labels); ours && k.Domain == domain && k.App == app && c.State == container.StateRunning {
			list = append(list, RunningMachine{Path: k.Scope, Container: c.ID, Image: c.ImageID})
		}
	}
	slices.SortFunc(list, func(a, b RunningMachine) int { return strings.Compare(a.Path, b.Path) })
	return list, err
}

// OpenPatch connects to the agent of a running container. The connection outlasts the context. The error is
// patch.ErrOlderAgent if the agent lacks the protocol.
func (e *Engine) OpenPatch(ctx context.Context, id string) (*patch.Conn, error) {
	got, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return nil, err
	}
	agent := got.Container.Config.Entrypoint
	if at := slices.Index(agent, parent); at >= 0 {
		agent = agent[at+2:]
	}
	if len(agent) == 0 || !slices.Contains([]string{imageAgentFolder, agentFolder, "/opt"}, path.Dir(agent[0])) {
		return nil, patch.ErrOlderAgent // the image starts an agent of its own
	}
	stream, err := e.pipe(ctx, id, append(slices.Clip(agent), patch.Flag)...)
	if err != nil {
		return nil, err
	}
	conn, err := patch.Open(ctx, stream)
	if err != nil && strings.Contains(stream.(*pipe).problem, patch.Flag) { // it names an unknown option
		return nil, patch.ErrOlderAgent
	}
	return conn, err
}

// Patched reports whether a container has got files that no Reset has undone. It need not run.
func (e *Engine) Patched(ctx context.Context, id string) (bool, error) {
	_, err := e.api.ContainerStatPath(ctx, id, client.ContainerStatPathOptions{Path: path.Join(patch.Dir, patch.Marker)})
	return err == nil, ignoreAbsent(err)
}
