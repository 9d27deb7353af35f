package compose

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
)

func TestUpdateConfig(t *testing.T) {
	for deploy, tt := range map[string]struct{ lines, recipe string }{
		"update_config: {order: start-first, failure_action: rollback}": {
			"surge Web by 1\n", "update.failure-action = rollback",
		},
		"update_config: {order: stop-first, failure_action: continue}": {
			"roll Web by 1\n", "update.failure-action = pause",
		},
		"update_config: {delay: 10s, parallelism: 2}": {},
		"update_config: {monitor: 90s}":               {lines: "watch Web for 1m30s\n"},

		"replicas: 4, update_config: {parallelism: 2, delay: 10s}": {
			lines: "roll Web by 2\nwatch Web for 10s\n",
		},
		"replicas: 3, update_config: {parallelism: 0, order: start-first}": {lines: "surge Web by 3\nroll Web by 3\n"},
	} {
		app, err := read(t, "services:\n  web:\n    image: busybox\n    deploy: {"+deploy+"}\n")
		if err != nil {
			t.Fatalf("%s: %v", deploy, err)
		}

		_, lines, _ := strings.Cut(strings.TrimPrefix(app.text(model.RolloutFile), rollout.Starter), ":\n")
		if lines != tt.lines {
			t.Errorf("%s: got the lines %q, want %q", deploy, lines, tt.lines)
		}

		if recipe := app.text("graph/Web/recipe.properties"); !strings.Contains(recipe, tt.recipe) {
			t.Errorf("%s: the recipe lacks %q:\n%s", deploy, tt.recipe, recipe)
		}

		if problems := findings(app); len(problems) > 0 {
			t.Errorf("%s: check finds %v", deploy, problems)
		}
	}
}
