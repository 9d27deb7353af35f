package present

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/status"
)

// Exports returns those of an instance on a machine with an address, with the weight that a rollout has given it.
func Exports(
	g *model.Graph, roots []*model.Instance, i *model.Instance, s status.Status, address string,
) []model.Variable {
	exports := model.ResolvedExports(g, s.Path, i, address, model.FinderOf(roots))
	for k, e := range exports {
		if _, name := model.SplitName(e.Name); name == rollout.WeightVariable && s.Weight != nil {
			exports[k].Value.Text = strconv.Itoa(*s.Weight)
		}
	}
	return exports
}

// ExportsTitle returns the heading of Exports. An old instance still publishes former values, which the model lacks.
func ExportsTitle(s status.Status) i18n.Text {
	if s.Age == rollout.Old {
		return "Exports of the new version"
	}
	return "[[heading]]Exports"
}

// MissingImports returns one import of each prefix from which an instance has nothing.
func MissingImports(needs []model.Import, s status.Status) (missing []model.Import) {
	var seen []string
	for _, i := range s.Imports {
		seen = append(seen, i.Prefix)
	}

	for _, n := range needs {
		if !slices.Contains(seen, n.Prefix) {
			seen = append(seen, n.Prefix)
			missing = append(missing, n)
		}
	}

	return missing
}

// MissingImport says what the lack of an import means.
func MissingImport(i model.Import) i18n.Text {
	if i.Optional {
		return "missing, but optional"
	}
	return "missing: it cannot start"
}
