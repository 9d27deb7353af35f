package swarm

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/target"
)

// Processors returns the CPU architecture of each available node that meets the constraints of a target, as uname -m
// names it.
func (h *Handler) Processors(ctx context.Context, properties map[string]string) (all []string, err error) {
	spec := target.Spec{Properties: properties}
	wanted, err := readSettings(spec)
	if err != nil {
		return nil, err
	}

	err = h.withSession(ctx, "probe the swarm", spec, func(ctx context.Context, s session) error {
		inv, err := s.loadInventory(ctx)
		for _, n := range inv.nodes {
			excludes := func(text string) bool {
				c, _ := targetkeys.ParseConstraint(text)
				return !n.meetsConstraint(c)
			}

			if unavailableState(n.Node) == "" && !slices.ContainsFunc(wanted.constraints, excludes) {
				all = append(all, n.Description.Platform.Architecture)
			}
		}

		return err
	})

	return all, err
}
