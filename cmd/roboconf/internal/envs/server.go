package envs

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment/setup"
)

// findServerLeftovers implements findLeftovers for an environment on one server in a cloud. Its cleaner refuses to
// remove the machine, because it may be in use; only roboconf destroy does that.
func findServerLeftovers(
	ctx context.Context, h *reach.Host, dir, name string,
) (left []setup.Leftover, _ cleaner, _ error) {
	server, err := h.CloudServer(dir, name)
	if err != nil {
		return nil, nil, err
	}

	machine, others, err := server.Left(ctx)
	if machine != "" {
		left = append(left, setup.Leftover{ID: machine})
	}

	for _, l := range others {
		left = append(left, setup.Leftover{ID: l.ID, Path: l.Key.Scope})
	}

	return left, func(ctx context.Context, seen []setup.Leftover) error {
		if machine != "" ||
			slices.ContainsFunc(left, func(l setup.Leftover) bool { return !slices.Contains(seen, l) }) {
			return i18n.Errorf("the server may be in use; to remove it with its data: %s --volumes",
				appdir.SelectorOf(dir, name).Command("destroy"))
		}
		return server.Remove(ctx, true, func(i18n.Text) {})
	}, err
}
