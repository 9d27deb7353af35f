package docker

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/roboconf/workbench/runtime/agentd/dbscan"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/target"
)

const databaseSearchTimeout = 30 * time.Second

// SearchFolders searches the given folders of a running machine for databases, and returns one result for each folder.
// It returns patch.ErrOlderAgent if the agent of the machine cannot search.
func (h *Handler) SearchFolders(ctx context.Context, spec target.Spec, folders []string) ([]dbscan.Result, error) {
	cfg, _ := h.parseSettings(spec.Properties) // Check reports errors
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return nil, err
	}

	machine, err := e.inspectMachine(ctx, spec.Key)
	if err != nil {
		return nil, err
	}

	stream, err := e.runAgent(ctx, machine.ID, append([]string{dbscan.Flag}, folders...)...)
	if err != nil {
		return nil, err
	}
	defer stream.Close()

	ctx, cancel := context.WithTimeout(ctx, databaseSearchTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()

	output, err := io.ReadAll(stream)
	if stream.refusedFlag(dbscan.Flag) {
		return nil, patch.ErrOlderAgent
	}
	if err != nil {
		return nil, err
	}

	var results []dbscan.Result
	if err := json.Unmarshal(output, &results); err != nil {
		return nil, err
	}
	if len(results) != len(folders) {
		return nil, io.ErrUnexpectedEOF
	}

	return results, nil
}
