package check_test

import (
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// PL-66: what the files of installers/ must be, for a component with the installer Make.
func TestExternalInstallers(t *testing.T) {
	const graph = "VM {\n\tinstaller: target;\n\tchildren: Web;\n}\n\nWeb {\n\tinstaller: Make;\n}\n"
	watched := []diag.Code{
		diag.XUnknownInstaller, diag.XInstallerInterpreter, diag.XInstallerBuiltIn, diag.XScriptLineEnds,
	}
	for _, c := range []struct {
		file, text string
		want       []diag.Code
	}{
		{"installers/make", "#!/bin/sh\n", nil},
		{"installers/make", "\x7fELF\x02\x01\x00\x00", nil},
		{"packages/tools/installers/make", "#!/bin/sh\n", nil},
		{"installers/make", "", []diag.Code{diag.XInstallerInterpreter}},
		{"installers/make", "\ufeff#!/bin/sh\n", []diag.Code{diag.XInstallerInterpreter}},
		{"installers/make", "#!/bin/sh\r\n", []diag.Code{diag.XScriptLineEnds}},
		{"installers/make.sh", "#!/bin/sh\n", []diag.Code{diag.XUnknownInstaller}},
		{"installers/README", "text\n", []diag.Code{diag.XUnknownInstaller}},
		{
			"packages/tools/installers/Script",
			"#!/bin/sh\n",
			[]diag.Code{diag.XInstallerBuiltIn, diag.XUnknownInstaller},
		},
	} {
		_, problems := check.Dir(fstest.MapFS{
			"descriptor/application.properties": {
				Data: []byte("name = a\nversion = 1\ngraph-entry-point = main.graph\n"),
			},
			"packages/tools/package.properties": {Data: []byte("name = tools\nversion = 1.0.0\n")},
			"graph/main.graph":                  {Data: []byte(graph)},
			c.file:                              {Data: []byte(c.text)},
		}, load.Options{})

		var got []diag.Code
		for _, p := range problems {
			if slices.Contains(watched, p.Code) {
				got = append(got, p.Code)
			}

			if p.Code == diag.XUnknownInstaller && c.file == "installers/make.sh" &&
				(len(p.Fixes) != 1 || len(p.Fixes[0].Moves) != 1 || p.Fixes[0].Moves[0].From != c.file) {
				t.Errorf("no fix renames %s: %+v", c.file, p.Fixes)
			}
		}

		slices.Sort(got)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s with %q: %v; want %v", c.file, c.text, got, c.want)
		}
	}
}
