package refactor_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
)

func TestRenameInRolloutFiles(t *testing.T) {
	const prod = ".roboconf/environments/prod.rollout"
	const lines = "never old Web with new Web\nwatch served for 1m unless slow\n"
	files := folder{
		"descriptor/application.properties": "name = a\nversion = 1.0\ngraph-entry-point = main.graph\n",

		"graph/main.graph":    "facet served {\n}\nWeb {\ninstaller: script;\nfacets: served;\n}\n",
		"probes/Web.measures": "[EVENT file slow]\n/srv/flag\n",
		model.RolloutFile:     lines,
		prod:                  lines,
	}

	snap := snapshotOf(files, load.Options{})
	for _, word := range []string{"Web", "served", "slow"} {
		use, _ := names.At(snap, prod, strings.Index(lines, word))
		r, err := refactor.RenameName(snap, use.Name, "other")
		if err != nil || names.Uses(snap, use.Name)[0].Role != names.Declaration {
			t.Fatalf("%s is %v: %v", word, use, err)
		}

		after := applied(t, files, r)
		want := strings.ReplaceAll(lines, word, "other")
		if after[prod] != want || after[model.RolloutFile] != want {
			t.Errorf("%s: %v", word, differing(files, after))
		}

		if _, err := refactor.RenameName(snap, use.Name, "5%"); err == nil {
			t.Errorf("%s gets a name that no line can have", word)
		}
	}
}
