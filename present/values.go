package present

import (
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/status"
)

// Exports returns the exported variables of an instance whose machine has the given address. They include the weight
// that a rollout has given the instance.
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

// ExportsTitle returns the heading for the result of Exports. For an old instance it mentions the new version, because
// the instance still publishes its previous values, which the model lacks.
func ExportsTitle(s status.Status) i18n.Text {
	if s.Age == rollout.Old {
		return "Exports of the new version"
	}
	return "[[heading]]Exports"
}

// MissingImports returns one import for each prefix from which an instance has received nothing.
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

// MissingImport says what the lack of an import means for an instance.
func MissingImport(i model.Import) i18n.Text {
	if i.Optional {
		return "missing, but optional"
	}
	return "missing: it cannot start"
}
