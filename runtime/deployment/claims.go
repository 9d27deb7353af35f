package deployment

import (
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
)

// heldClaims returns the ports and writable volumes that each existing machine holds, by path.
func heldClaims(app managerd.App) map[string][]platform.Claim {
	held := map[string][]platform.Claim{}
	for _, st := range app.Statuses {
		if st.MachineID != "" {
			held[st.Path] = platform.Claims(app.Requested[st.Path])
		}
	}
	return held
}

// findHandovers returns the machines that release a port or a writable volume which another machine takes over, as
// happens when a service is renamed. Two databases on one volume would destroy its data.
func (p *planner) findHandovers(t *template.Template, app managerd.App) (paths []string) {
	if !p.Platform().Containers {
		return nil
	}

	held := heldClaims(app)
	wanted := map[string][]platform.Claim{}
	var taken []platform.Claim
	for m := range platform.Machines(t.App) {
		properties, _ := platform.Described(t.App.Graph, m, t.Targets)
		wanted[m.Path] = platform.Claims(properties)
		taken = append(taken, platform.Without(wanted[m.Path], held[m.Path])...)
	}

	for _, path := range slices.Sorted(maps.Keys(held)) {
		released := platform.Without(held[path], wanted[path])
		if len(platform.Without(released, taken)) < len(released) &&
			model.Find(app.Instances, path).Data[manager.ByRule] == "" {
			paths = append(paths, path)
		}
	}

	return paths
}
