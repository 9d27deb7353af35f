package agentd

import (
	"context"
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/balancing"
	"github.com/roboconf/workbench/runtime/agentd/repoint"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/replicas"
)

// newBalancer returns the keeper of the load balancer that gives the replicas of a service one address.
func (h *effectHandler) newBalancer() *balancing.Keeper {
	c := &h.cfg

	return balancing.NewKeeper(balancing.Options{
		Dir:     c.pathOf(balancing.Folder),
		Scope:   c.Scope,
		Command: c.Balancer,
		Log:     c.Log,
	})
}

// reservePorts keeps the load balancer off the ports of the machine's own programs, if an instance imports replicas. It
// must be called by the goroutine of the event loop.
func (h *effectHandler) reservePorts(v *agent.View) {
	if len(replicas.Find(v)) == 0 {
		return
	}

	ports := h.machine.agent.ExportedPorts()
	for _, encoded := range h.cfg.Programs {
		p, _ := program.Decode(encoded) // The start of the program reports a damaged value.
		ports = append(ports, p.Ports...)
	}

	h.balancer.Reserve(ports)
}

// openBalancer waits until the addresses of the replicas that a recipe imports accept connections. A recipe that stops
// or removes something runs in any case.
func (h *effectHandler) openBalancer(ctx context.Context, r agent.Run) error {
	if r.Op == lifecycle.Start {
		h.balancer.Prune(&r.View)
	}

	err := h.openPools(ctx, &r.View)
	if err != nil && (r.Op == lifecycle.Stop || r.Op == lifecycle.Undeploy) {
		h.cfg.Log.Warn("a recipe runs without the load balancer", "path", r.View.Path, "error", err)
		return nil
	}

	return err
}

// poolsOpened is an internal event that only causes a step, after which the pools follow the imports. The journal leaves
// it out.
type poolsOpened struct{}

// openPools waits until the pools of a view accept connections. A new pool has the replicas of the view, so it must
// catch up with the imports that have arrived since.
func (h *effectHandler) openPools(ctx context.Context, v *agent.View) error {
	err := h.balancer.Open(ctx, v)
	if len(h.balancer.PoolsOf(v.Path)) > 0 {
		h.loop.Post(poolsOpened{})
	}

	return err
}

// callUnlessApplied calls the plugin, except for an update for a replica that has come or gone. The instance already has
// the imports of such an update, so neither its update script nor its reload must disturb it.
func (h *effectHandler) callUnlessApplied(ctx context.Context, p plugin.Plugin, c *plugin.Call, r agent.Run) plugin.Result {
	if isReplicaUpdate(r) && h.balancer.IsApplied(&r.View) {
		return plugin.Result{}
	}

	h.balancer.SetApplied(&r.View, false)

	result := h.callPlugin(ctx, p, c, r)
	appliesImports := r.Op == lifecycle.Start || r.Op == lifecycle.Update
	if appliesImports && !result.Failed() && !result.NeedsRestart {
		h.balancer.SetApplied(&r.View, true)
	}

	return result
}

// isReplicaUpdate reports whether a recipe only runs because the import of a replica has changed.
func isReplicaUpdate(r agent.Run) bool {
	if r.Op != lifecycle.Update || r.Change == nil || r.Replace || r.Drained {
		return false
	}

	_, isReplica := replicas.Parse(r.Change.Import)

	return isReplica
}

// exportersOf returns the instances that some imports come from, with their addresses.
func exportersOf(imports []agent.Import) (all []repoint.Exporter) {
	for _, from := range imports {
		exporter := repoint.Exporter{Path: from.Path}
		for _, v := range from.Vars {
			if address, err := netip.ParseAddr(v.Value.Text); model.IsAddress(v.Name) && err == nil {
				exporter.Address = address
			}
		}

		if !slices.Contains(all, exporter) {
			all = append(all, exporter)
		}
	}

	return all
}
