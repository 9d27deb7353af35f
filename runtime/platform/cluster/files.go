package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agentd/dbscan"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// searchTimeout limits how long a plan waits for a look at the files of one machine.
const searchTimeout = 30 * time.Second

// SearchFolders implements platform.VolumeSearcher.
func (p *provider) SearchFolders(
	ctx context.Context, machine target.Spec, folders []string,
) ([]platform.FolderContent, error) {
	var results []dbscan.Result
	if err := p.askAgent(ctx, machine, &results, execwire.SearchFolders, folders...); err != nil {
		return nil, err
	}
	if len(results) != len(folders) {
		return nil, io.ErrUnexpectedEOF
	}

	var contents []platform.FolderContent
	for _, r := range results {
		contents = append(contents, platform.FolderContent(r))
	}

	return contents, nil
}

// WrittenFiles implements platform.WrittenFileLister. The next container never gets the files, because a cluster can
// move a machine at any time.
func (p *provider) WrittenFiles(ctx context.Context, machine target.Spec) (files []string, moved bool, err error) {
	err = p.askAgent(ctx, machine, &files, execwire.ListWritten)
	if err != nil && p.lacksContainer(ctx, machine) {
		return nil, false, nil
	}

	return files, false, err
}

// lacksContainer reports whether a machine is known to have no running container, so that it has no files to lose.
func (p *provider) lacksContainer(ctx context.Context, machine target.Spec) bool {
	s, err := p.withTarget(machine)
	if err != nil {
		return false
	}

	seen, err := p.engine.Observe(ctx, s)
	return err == nil && seen.Phase != target.Running && seen.Phase != target.Unknown
}

// withTarget returns the spec of an existing machine with the properties of its target.
func (p *provider) withTarget(machine target.Spec) (target.Spec, error) {
	k := machine.Key
	return p.specOf(k.App, manager.Status{
		Path: k.Scope, Gen: k.Gen, Component: machine.Component, MachineID: machine.ID,
	})
}

// askAgent runs the agent of a machine that runs an image, and decodes what it prints into answer. It returns
// platform.ErrCannotSearch if the agent is too old for the mode.
func (p *provider) askAgent(
	ctx context.Context, machine target.Spec, answer any, mode execwire.Mode, args ...string,
) error {
	s, err := p.withTarget(machine)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()

	var output, problem bytes.Buffer
	streams := cluster.Terminal{In: strings.NewReader(""), Out: &output, Err: &problem}
	exit, err := p.engine.Shell(ctx, s, streams, cluster.AgentCommand(mode, args...))
	switch {
	case err != nil:
		return err
	case strings.HasPrefix(output.String(), execwire.Greeting):
		return platform.ErrCannotSearch
	case exit != 0:
		return i18n.Errorf("%s", strings.TrimSpace(problem.String()))
	}

	return json.Unmarshal(output.Bytes(), answer)
}
