package refactor_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model/load"
)

func TestRenameInScaleRulesAndConditions(t *testing.T) {
	const scale, when, probes = "rules.autonomic/s.drl", "rules.autonomic/w.drl", "probes/Web.measures"
	files := folder{
		"descriptor/application.properties": "name = a\nversion = 1.0\ngraph-entry-point = main.graph\n",

		"graph/main.graph":       "Web {\ninstaller: script;\n}\n",
		"commands/note.commands": "write a into b\n",

		probes: "[VALUE rest users]\nCheck http://h/ THAT users\n[EVENT rest idle]\nCheck http://h/jobs THAT jobs < 1\n",
		scale:  "scale Web between 1 and 2 to keep users at 1\n",
		when:   "rule \"w\" when all idle or mean users of Web < 1 or max jobs of Web < 1 then note with a=b end\n",
	}

	snap := snapshotOf(files, load.Options{})
	rename := func(word, to string) (refactor.Renaming, error) {
		return refactor.Rename(snap, when, strings.Index(files[when], word), to)
	}
	for _, word := range []string{"Web", "users", "idle", "note"} {
		r, err := rename(word, "other")
		if err != nil {
			t.Fatal(err)
		}

		after := applied(t, files, r)
		for _, file := range []string{scale, when} {
			if after[file] != strings.ReplaceAll(files[file], word, "other") {
				t.Errorf("%s: got %s", word, after[file])
			}
		}

		if word == "users" && after[probes] != strings.Replace(files[probes], word, "other", 1) {
			t.Errorf("the name in the answer of the server must stay: %s", after[probes])
		}
	}

	for _, c := range [][3]string{{"jobs", "other", "[VALUE"}, {"users", "jobs", "taken"}, {"users", "a b", "cannot"}} {
		if _, err := rename(c[0], c[1]); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s to %s: got %v", c[0], c[1], err)
		}
	}
}
