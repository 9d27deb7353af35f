package check_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

func TestImportsOfServicesAdviseAdd(t *testing.T) {
	const facet = "facet sql {\n\texports: url;\n}\n"
	const provider = "Database {\n\tinstaller: logger;\n\tfacets: sql;\n}\n"
	for name, c := range map[string]struct {
		imports, own, packaged string
		advised                bool
	}{
		"no package":                {imports: "sql.*", advised: true},
		"only the facet":            {imports: "sql.url", packaged: facet, advised: true},
		"no binding":                {imports: "sql.*", packaged: facet + provider, advised: true},
		"a misspelt variable":       {imports: "sql.uri", packaged: facet},
		"a facet of the user":       {imports: "sql.*", own: facet},
		"a misspelt component":      {imports: "sql.*", own: "SQL {\n\tinstaller: logger;\n\texports: ip;\n}\n"},
		"what no package would add": {imports: "search.*"},
	} {
		fsys := fstest.MapFS{}
		for file, text := range map[string]string{
			"descriptor/application.properties": "name = shop\nversion = 1.0\ngraph-entry-point = main.graph\n" +
				"instance-entry-point = main.instances\n",
			"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Shop;\n}\n" +
				"Shop {\n\tinstaller: logger;\n\timports: " + c.imports + ";\n}\n" + c.own,
			"instances/main.instances":         "instance of VM {\n\tname: vm;\n\tinstance of Shop {\n\t\tname: shop;\n\t}\n}\n",
			"packages/base/package.properties": "name = base\nversion = 1.0.0\n",
			"packages/base/graph/main.graph":   "facet other {\n}\n" + c.packaged,
		} {
			fsys[file] = &fstest.MapFile{Data: []byte(text)}
		}

		_, found := check.Dir(fsys, load.Options{})
		advised := false
		for _, p := range found {
			for _, r := range p.Related {
				advised = advised || strings.Contains(r.Message.In(diag.English), "roboconf add sql")
			}
		}

		if advised != c.advised {
			t.Errorf("%s: advised is %v; the findings are %v", name, advised, found)
		}
	}
}
