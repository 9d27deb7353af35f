package check_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

var shop = lines(
	"vm {", "\tinstaller: target;", "\tchildren: db, app;", "\texports: size;", "}",
	"db {", "\tinstaller: script;",
	"\texports: ip, port = 3306, random[port] admin, host.ip;", "\tchildren: table;", "}",
	"app {", "\textends: db;", "\texports: path;", "}",
	"table {", "\tinstaller: script;", "}",
)

// twoPorts is shop in which app inherits a second variable called port.
var twoPorts = strings.Replace(shop, "\textends: db;", "\textends: db;\n\tfacets: web;", 1) +
	lines("facet web {", "\texports: port = 80;", "}")

func TestPlacement(t *testing.T) {
	run(t, "RM_", []example{
		{
			"MOD-95 well placed",
			shop,
			lines("instance of vm {", "\tname: vm 1;", "\tsize: 3;", "\tinstance of app {", "\t\tname: app;",
				"\t\tpath: /;", "\t\tinstance of table {", "\t\t\tname: t;", "\t\t}", "\t}", "}"),
			nil,
		},
		{"MOD-95 a root that has ancestors", shop, lines("instance of table {", "\tname: t;", "}"), []string{
			"i:1:1 RM_MISSING_INSTANCE_PARENT (app; db)",
		}},
		{
			"MOD-95 a wrong parent", shop, lines("instance of vm {", "\tname: v;",
				"\tsize: 1;", "\tinstance of table {", "\t\tname: t;", "\t}", "}"), []string{
				"i:4:2 RM_INVALID_INSTANCE_PARENT (app; db)",
			},
		},
		{
			"MOD-96 a root below something", shop, lines("instance of vm {", "\tname: v;", "\tsize: 1;",
				"\tinstance of vm {", "\t\tname: w;", "\t\tsize: 1;", "\t}", "}"), []string{
				"i:4:2 RM_INVALID_INSTANCE_PARENT",
			},
		},
		{
			"an unknown component is told once",
			shop,
			lines("instance of nothing {", "\tname: v;", "\tsize: 1;",
				"\tinstance of table {", "\t\tname: t;", "\t}", "}"),
			nil,
		},
	})
}

func TestOverrides(t *testing.T) {
	in := func(l ...string) string {
		return lines(slices.Concat([]string{
			"instance of vm {", "\tname: vm;", "\tsize: 1;", "\tinstance of app {", "\t\tname: app;",
		}, l, []string{"\t}", "}"})...)
	}

	run(t, "RM_", []example{
		{
			"MOD-116 a missing value",
			shop,
			lines("instance of vm {", "\tname: vm;", "}"),
			[]string{"i:1:1 RM_MISSING_VARIABLE_VALUE (vm.size)"},
		},
		{"MOD-116 addresses and random ports are given later, inherited or not", shop, in("\t\tpath: /;"), nil},
		{"MOD-110 full names", shop, in("\t\tapp.path: /;", "\t\tdb.port: 1;"), nil},
		{"MOD-110 an inherited variable", shop, in("\t\tpath: /;", "\t\tport: 1;"), nil},
		{
			"MOD-110 a variable of a facet",
			strings.Replace(twoPorts, "port = 3306, ", "", 1),
			in("\t\tpath: /;", "\t\tport: 1;"),
			nil,
		},
		{"MOD-110 several variables of one local name", twoPorts, in("\t\tpath: /;", "\t\tport: 1;"), []string{
			"i:4:2 RM_AMBIGUOUS_OVERRIDING (port; app.port; db.port; web.port)",
		}},
		{"MOD-110 a variable of the instance alone", shop, in("\t\tpath: /;", "\t\tcolour: red;"), []string{
			"i:4:2 RM_MAGIC_INSTANCE_VARIABLE (colour)",
		}},
		{"DSL-60 words of the graph have a code of their own", shop, in("\t\tpath: /;", "\t\tChildren: x;"), nil},
		{
			"DIA-11 copies stand where their block stands", shop,
			lines("instance of vm {", "\tname: vm;", "\tcount: 3;", "\tcolour: red;", "}"),
			[]string{
				"i:1:1 RM_MAGIC_INSTANCE_VARIABLE (colour)", "i:1:1 RM_MISSING_VARIABLE_VALUE (vm.size)",
			},
		},
		{"channel was the word for channels", shop, in("\t\tpath: /;", "\t\tchannel: demo;"), nil},
	})

	run(t, "X_GRAPH", []example{
		{
			"DSL-60",
			shop,
			in("\t\tpath: /;", "\t\tChildren: x;"),
			[]string{"i:7:3 X_GRAPH_PROPERTY_IN_INSTANCE (Children)"},
		},
	})
}

// DEV-14: an empty value in quotes is a value.
func TestEmptyValueIsAValue(t *testing.T) {
	run(t, "RM_", []example{{
		"DEV-14", "vm {\n\tinstaller: target;\n\texports: v = \"\";\n}\n", "instance of vm {\n\tname: a;\n}\n", nil,
	}})
}

// MOD-110: a facet that repeats a variable of the facet that it extends has the same variable.
func TestVariableOfAnExtendedFacet(t *testing.T) {
	graph := func(extends string) string {
		return lines("facet sql {", "\texports: user;", "}", "facet postgres {", extends, "\texports: user;", "}",
			"vm {", "\tinstaller: target;", "\tfacets: sql, postgres;", "\texports: user = a;", "}")
	}

	instances := lines("instance of vm {", "\tname: vm;", "\tuser: b;", "}")
	run(t, "RM_AMBIGUOUS", []example{
		{"extended", graph("\textends: sql;"), instances, nil},
		{
			"unrelated",
			graph(""),
			instances,
			[]string{"i:1:1 RM_AMBIGUOUS_OVERRIDING (user; postgres.user; sql.user; vm.user)"},
		},
	})
}

// DIA-51: the fix replaces a local name that matches several variables by full names. The new lines have the line end
// of the others.
func TestQualifyFix(t *testing.T) {
	instances := lines("instance of vm {", "\tname: vm;", "\tsize: 1;",
		"\tinstance of app {", "\t\tname: app;", "\t\tport: 9;", "\t\tpath: /;", "\t}", "}")
	for _, end := range []string{"\n", "\r\n"} {
		files := project(twoPorts, strings.ReplaceAll(instances, "\n", end))
		_, found := check.Dir(files, load.Options{})
		p := find(t, found, diag.RMAmbiguousOverriding)
		if got := textAt(files, p.Related[0].Place); got != "port" {
			t.Errorf("the place beside is %q", got)
		}

		files = fixed(t, files, found, diag.RMAmbiguousOverriding)
		_, found = check.Dir(files, load.Options{})
		same(t, found, "RM_", nil)

		text := string(files["instances/model.instances"].Data)
		for _, d := range p.Details[1:] { // components that import the variable by any of its names get the new value
			if !strings.Contains(text, "\t\t"+d.Text+": 9;"+end) {
				t.Errorf("%s is not set in\n%q", d.Text, text)
			}
		}
	}
}

// MOD-116: the related place is the declaration of the variable without a value, also if it is in a facet.
func TestBesideAMissingValue(t *testing.T) {
	files := project(lines("facet sized {", "\texports: size;", "}", "vm {", "\tinstaller: target;",
		"\tfacets: sized;", "}"), lines("instance of vm {", "\tname: vm;", "}"))
	_, found := check.Dir(files, load.Options{})
	same(t, found, "RM_", []string{
		"i:1:1 RM_MISSING_VARIABLE_VALUE (sized.size)",
		"i:1:1 RM_MISSING_VARIABLE_VALUE (vm.size)",
	})

	want := []string{"graph/main.graph:2:11 declared here without a value"}
	if got := beside(find(t, found, diag.RMMissingVariableValue)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Only one of the instances directly on a machine can listen on a port.
func TestSharedPorts(t *testing.T) {
	graph := vm("web, box", "web {", "\tinstaller: script;",
		"\tchildren: page;", "\texports: httpPort = 80, support = 5;", "}",
		"page {", "\tinstaller: script;", "\texports: port = 80;",
		"}", "box {", "\tinstaller: target;", "\tchildren: web;", "}")

	web := func(name string, more ...string) string {
		return lines("\tinstance of web {", "\t\tname: "+name+";") + strings.Join(more, "") + "\t}\n"
	}
	run(t, "X_SHARED_PORT", []example{
		{
			"three on one machine are told once",
			graph,
			on(web("a"), web("b"), web("c")),
			[]string{"i:7:2 X_SHARED_PORT (80)"},
		},
		{"copies", graph, on(web("a", "\t\tcount: 3;\n")), []string{"i:3:2 X_SHARED_PORT (80)"}},
		{"ports of their own", graph, on(web("a"), web("b", "\t\thttpPort: 81;\n")), nil},
		{
			"the port of the server around",
			graph,
			on(web("a", "\t\tinstance of page {\n\t\t\tname: x;\n\t\t}\n",
				"\t\tinstance of page {\n\t\t\tname: y;\n\t\t}\n")),
			nil,
		},
		{"machines of their own", graph, on(web("a"), "\tinstance of box {\n\t\tname: b;\n"+web("a")+"\t}\n"), nil},
	})
}
