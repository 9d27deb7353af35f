package refactor_test

import (
	"maps"
	"testing"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

func TestANewFileHasNoSevereFinding(t *testing.T) {
	for name, more := range map[string]folder{
		"no command":   {},
		"no instance":  {"instances/main.instances": "# none\n"},
		"a command":    {"commands/halt.commands": "stop all /h\n"},
		"a stray file": {"docs/old.commands": "stop all /h\n"},
		"parameters":   {"commands/a.commands": "stop all /$(host)\n", "commands/b.commands": "execute a with host=h\n"},
	} {
		for _, file := range []string{
			"graph/new.graph", "instances/new.instances", "commands/new.commands", "rules.autonomic/new.drl",
			"probes/Host.measures", "scheduler/new.properties", ".roboconf/targets/new.properties",
			".roboconf/preferences.properties", ".roboconf/profile", "graph/Host/target.properties",
		} {
			files := messy("Host {\n\tinstaller: target;\n}\n", "instance of Host {\n\tname: h;\n}\n")
			files["graph/Host/README.md"] = "# Host\n"
			maps.Copy(files, more)
			files[file] = refactor.NewFile(ground(files, load.Options{}).Result, file).Text
			for _, p := range ground(files, load.Options{}).Problems {
				if p.Level() == diag.Severe {
					t.Errorf("%s, %s: %s", name, file, p)
				}
			}
		}
	}
}
