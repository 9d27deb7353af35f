package check_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

var webAndDb = lines("vm {", "\tinstaller: target;", "\tchildren: Web, Db;", "}",
	"Db {", "\tinstaller: script;", "\texports: ip, port = 1;", "}",
	"Web {", "\tinstaller: script;", "\timports: Db.*;", "}")

var oneMachine = lines("# The machine.", "instance of vm {", "\tname: vm;", "}")

// told returns the sentence of a finding with its related texts.
func told(p diag.Problem) string {
	text := p.Message(diag.English)
	for _, r := range p.Related {
		text += " " + r.Message.String()
	}
	return text
}

func TestUnknownWordsListTheKnownOnes(t *testing.T) {
	graph := func(old, with string) [2]string {
		return [2]string{"graph/main.graph", strings.Replace(webAndDb, old, with, 1)}
	}
	instance := func(line string) [2]string {
		return [2]string{"instances/model.instances", lines("instance of vm {", "\tname: vm;", line, "}")}
	}
	for _, c := range []struct {
		file  [2]string
		code  diag.Code
		known string
	}{
		{graph("installer: script", "installer: bash"), diag.XUnknownInstaller, "script, puppet, file, logger"},
		{graph("imports:", "depends_on:"), diag.PMPropertyNotAppliable, "imports: Type.*;"},
		{graph("imports:", "wait-for:"), diag.PMPropertyNotAppliable, "imports: Type.*;"},
		{graph("imports:", "colour:"), diag.PMPropertyNotAppliable, "exports, children"},
		{graph("Web, Db", "Web, Db, Queue"), diag.COInexistingChild, "Db, Web"},
		{graph("Db.*", "Db.password"), diag.RMUnresolvableVariable, "Db.ip, Db.port"},
		{graph("port = 1", "port = $(HOST)"), diag.XUnknownMetaVariable, "$(ROBOCONF_INSTANCE_NAME)"},
		{instance("\tdepends_on: db;"), diag.RMMagicInstanceVariable, "imports: Type.*;"},
		{instance("\treplicas: 2;"), diag.RMMagicInstanceVariable, "name, count"},
		{instance("\tinstance-state: up;"), diag.XUnknownState, "deployed_started"},
		{
			[2]string{"descriptor/application.properties", descriptor + "author = a\n"},
			diag.XUnknownDescriptorKey,
			"version",
		},
		{[2]string{"graph/vm/target.properties", "handler = mainframe\n"}, diag.XUnknownTargetHandler, "docker"},
		{[2]string{"probes/Web.measures", "[EVENT smell a]\nb\n"}, diag.XProbeUnknownHandler, "rest"},
		{[2]string{"commands/a.commands", "bounce /vm\n"}, diag.CmdUnrecognizedInstruction, "deploy"},
		{[2]string{"commands/a.commands", "create Queue as q\n"}, diag.CmdInexistingComponent, "Web"},
		{[2]string{"commands/a.commands", "delete /elsewhere\n"}, diag.CmdNoMatchingInstance, "/vm"},
		{[2]string{".roboconf/environments/a.properties", "colour = red\n"}, diag.XEnvironmentName, "protected"},
		{
			[2]string{".roboconf/environments/a.properties", "target./elsewhere = a\n"},
			diag.XEnvironmentName,
			"target./vm",
		},
		{[2]string{".roboconf/check", "X_UNUSED_EXPORT = loud\n"}, diag.XSetting, "warning"},
	} {
		files := project(webAndDb, oneMachine)
		files[c.file[0]] = &fstest.MapFile{Data: []byte(c.file[1])}
		_, found := check.Dir(files, load.Options{})
		if text := told(find(t, found, c.code)); !strings.Contains(text, c.known) {
			t.Errorf("%s does not name %s: %s", c.code, c.known, text)
		}
	}
}

// A variable without a value is a warning only where the script must fail, so that --strict accepts those that work.
func TestUnknownVariableUnderNounset(t *testing.T) {
	for script, want := range map[string]diag.Level{
		"#!/bin/sh\nset -eu\necho $Db_0_prot":                        diag.Warning,
		"#!/bin/bash -u\nx=${Db_0_prot}":                             diag.Warning,
		"set -o nounset\ncat <<END\n$Db_0_prot\nEND":                 diag.Warning,
		"set -euo pipefail\nrun() { echo $Db_0_prot; }\nrun":         diag.Warning,
		"set -u\nif [ $Db_0_prot ]; then :; fi":                      diag.Warning,
		"set -u\necho $vm_0_ip":                                      diag.Warning,
		"set -e\necho $Db_0_prot":                                    diag.Hint,
		"echo $Db_0_prot\nset -u":                                    diag.Hint,
		"set -u\nset +u\necho $Db_0_prot":                            diag.Hint,
		"set -u\necho ${Db_0_prot:-1}":                               diag.Hint,
		"set -u\nif [ \"${Db_0_prot-}\" ]; then echo $Db_0_prot; fi": diag.Hint,
		"set -u\nunused() { echo $Db_0_prot; }":                      diag.Hint,
		"set -u\nfalse && echo $Db_0_prot":                           diag.Hint,
		"# set -u\necho $Db_0_prot":                                  diag.Hint,
	} {
		files := project(webAndDb, oneMachine)
		files["graph/Web/scripts/start.sh"] = &fstest.MapFile{Data: []byte(script + "\n")}

		_, found := check.Dir(files, load.Options{})
		got := diag.Level(99)
		for _, p := range found {
			if p.Code == diag.XScriptUnknownVariable {
				got = min(got, p.Level())
			}
		}

		if got != want {
			t.Errorf("%q: level %d, want %s", script, got, want)
		}
	}
}

// A file whose lines end with a separator of Unicode means the same, and has one finding more.
func TestLineSeparators(t *testing.T) {
	texts := map[string]string{
		"descriptor/application.properties": descriptor,
		"graph/main.graph":                  "# Types.\n" + webAndDb,
		"instances/model.instances":         oneMachine,
		"graph/vm/target.properties":        "# Here.\nid = a\nname = a\nhandler = docker\n",
		"graph/Web/scripts/start.sh":        "#!/bin/sh\n# Start.\ntrue\n",
		"commands/a.commands":               "# All.\ndeploy and start all /vm\nstop all /vm\n",
		"probes/Web.measures":               "# Flag.\n[EVENT file flag]\n/tmp/flag\n",
		"rules.autonomic/a.drl":             "// Flag.\nrule \"a\"\nwhen\n\tflag\nthen\n\ta\nend\n",
	}

	codes := func(name, text string) (list []diag.Code) {
		files := fstest.MapFS{}
		for name, text := range texts {
			files[name] = &fstest.MapFile{Data: []byte(text)}
		}

		files[name] = &fstest.MapFile{Data: []byte(text)}
		_, found := check.Dir(files, load.Options{})
		for _, p := range found {
			list = append(list, p.Code)
		}

		slices.Sort(list)
		return list
	}

	for name, text := range texts {
		want := append(codes(name, text), diag.XLineSeparator)
		slices.Sort(want)
		for _, end := range []string{"\u2028", "\u2029", "\u0085", "\v", "\f"} {
			for _, last := range []string{"", "\n"} {
				if got := codes(name, strings.ReplaceAll(text, "\n", end)+last); !slices.Equal(got, want) {
					t.Errorf("%s with %q: %v, want %v", name, end, got, want)
				}
			}

			got := codes(name, strings.Replace(text, "\n", end, 1))
			if end != "\f" && !slices.Contains(got, diag.XLineSeparator) {
				t.Errorf("%s with one %q: %v", name, end, got)
			}
		}
	}

	quoted := strings.Replace(webAndDb, "port = 1", "port = 1, text = \"a\u2028b\"", 1)
	if got := codes("graph/main.graph", quoted); slices.Contains(got, diag.XLineSeparator) {
		t.Errorf("a separator in quotes: %v", got)
	}
}
