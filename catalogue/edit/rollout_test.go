package edit

import (
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestRemoveDisablesTheRolloutLinesOfAPackage(t *testing.T) {
	const prod = ".roboconf/environments/prod"
	const lines = "at least 1 Shop\nat most 1 PostgreSQL\nnever Shop without sql\n"
	p := withShop(t, "")
	p.change(p.add(builtin("postgresql"), "Shop"))
	p.write(model.RolloutFile, lines, prod+".rollout", lines, prod+".properties", "target = here\n",
		".roboconf/targets/here.properties", "handler = local\n")
	p.contains(p.change(remove("postgresql")), `"at most 1 PostgreSQL" (prod.rollout:2) becomes a comment`)

	for _, file := range []string{model.RolloutFile, prod + ".rollout"} {
		p.has(file, "!# at least", "# at most 1 PostgreSQL\n# never Shop without sql\n")
	}
}
