package refactor_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

func TestANewFileHasNoSevereFinding(t *testing.T) {
	for name, more := range map[string]folder{
		"no command":   {},
		"no instance":  {"instances/main.instances": "# none\n"},
		"a command":    {"commands/halt.commands": "stop all /h\n"},
		"a stray file": {"docs/old.commands": "stop all /h\n"},
		"parameters": {
			"commands/a.commands": "stop all /$(host)\n",
			"commands/b.commands": "execute a with host=h\n",
		},
	} {
		for _, file := range []string{
			"graph/new.graph", "instances/new.instances", "commands/new.commands", "rules.autonomic/new.drl",
			"probes/Host.measures", "scheduler/new.properties", ".roboconf/targets/new.properties",
			".roboconf/preferences.properties", ".roboconf/profile", "graph/Host/target.properties",
		} {
			files := messy("Host {\n\tinstaller: target;\n}\n", "instance of Host {\n\tname: h;\n}\n")
			files["graph/Host/README.md"] = "# Host\n"
			maps.Copy(files, more)
			files[file] = refactor.NewFile(snapshotOf(files, load.Options{}).Result, file).Text
			for _, p := range snapshotOf(files, load.Options{}).Problems {
				if p.Level() == diag.Severe {
					t.Errorf("%s, %s: %s", name, file, p)
				}
			}
		}
	}
}

// Each name is refused or gives a valid example, also in the files that are created later and refer to it.
func TestEveryAcceptedNameGivesAValidExample(t *testing.T) {
	usual := []string{"arrêt db", "l'arrêt", "7up", "end", "a.b", "a/b", "a (2)"}
	odd := []string{"a ", " a", "a #b", "“a”", "'a'", "$(a)", "{{a}}", "{command}", "a\u00a0b", "a\u200b", "a with b=c"}
	for _, c := range "!\"#$%&'()*+,-:;<=>?@[]^_`{|}~" {
		odd = append(odd, "a"+string(c)+"b", string(c)+"a")
	}

	for i, name := range append(usual, odd...) {
		for _, kinds := range []string{
			"graph/*.graph", "instances/*.instances", "rules.autonomic/*.drl",
			"probes/*.measures", "scheduler/*.properties",
			"graph/Host/scripts/*.sh", "commands/*.commands rules.autonomic/r.drl scheduler/j.properties",
			".roboconf/targets/*.properties .roboconf/environments/*.properties",
		} {
			files := messy("Host {\n\tinstaller: target;\n}\n", "instance of Host {\n\tname: h;\n}\n")
			files["graph/Host/README.md"] = "# Host\n"
			for kind := range strings.FieldsSeq(kinds) {
				file := strings.Replace(kind, "*", name, 1)
				if refactor.UnwritableChar(file) == "" {
					files[file] = refactor.NewFile(snapshotOf(files, load.Options{}).Result, file).Text
				} else if i < len(usual) {
					t.Errorf("%s is refused", file)
				}
			}

			for _, p := range snapshotOf(files, load.Options{}).Problems {
				if p.Level() == diag.Severe {
					t.Errorf("%q in %s: %s", name, kinds, p)
				}
			}
		}
	}
}

func TestEnvironmentsFollowARenamedTarget(t *testing.T) {
	const from, to = ".roboconf/targets/old.properties", ".roboconf/targets/new.properties"
	const a, b = ".roboconf/environments/old.properties", ".roboconf/environments/b.properties"
	files := messy("Host {\n\tinstaller: target;\n}\n", "instance of Host {\n\tname: h;\n}\n")
	maps.Copy(files, folder{
		from: "handler = embedded\n",
		a:    "# old\ntarget = old\n",
		b:    "target = older\ntarget./h=old\nexport./h.x = old\n",
	})

	c, named := refactor.RenameFile(snapshotOf(files, load.Options{}), source.Move{From: from, To: to})
	now := done(t, files, c)
	if !named || now[to] == "" || now[a] != "# old\ntarget = new\n" ||
		now[b] != "target = older\ntarget./h=new\nexport./h.x = old\n" {
		t.Errorf("the environments are %q and %q", now[a], now[b])
	}
}
