package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

const serversPackage = `facet postgres { exports: url; }
facet mysql { exports: url; }
facet memcached { exports: url; }
facet redis { exports: url; }
App { installer: script; }
Postgres { installer: script; children: Account; exports: folder = /srv/postgres; }
Account { installer: script; facets: postgres; exports: url = a; }
Maria { installer: script; facets: mysql; exports: url = b; }
Memcached { installer: script; facets: memcached; exports: url = c; }
Redis { installer: script; facets: redis; exports: url = d; }
`

// secondSourcesOf checks an application with /web/web, and returns the findings about second sources.
func secondSourcesOf(graph, instances string, more map[string]string) (found []string) {
	lines := strings.NewReplacer("{ ", "{\n", "; ", ";\n", "} ", "}\n")
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = shop\nversion = 1\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"packages/servers/package.properties": "name = servers\nversion = 1.0.0\n",
		"packages/servers/graph/main.graph":   serversPackage,
		"graph/main.graph":                    "VM { installer: target; }\n" + graph,
		"instances/main.instances":            machineWith("web", "Web", "") + instances,
	} {
		files[name] = &fstest.MapFile{Data: []byte(lines.Replace(text))}
	}
	for name, text := range more {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	_, problems := check.Dir(files, load.Options{})
	for _, p := range problems {
		if p.Code != diag.XSplitData && p.Code != diag.XAmbiguousSource {
			continue
		}

		text := fmt.Sprint(p.Code, " ", p.On)
		for _, d := range p.Details {
			if d.Kind == diag.KindVariable {
				text += " " + d.Text
			}
		}
		found = append(found, text)
	}

	return found
}

func machineWith(name, component, properties string) string {
	return fmt.Sprintf("instance of VM { name: %s; %sinstance of %s { name: %[1]s; } }\n", name, properties, component)
}

func TestSeveralServersWithData(t *testing.T) {
	const (
		web    = "Web { installer: script; imports: Back.ip; }\n"
		plain  = "Back { installer: script; exports: ip; }\n"
		folder = "Back { installer: script; exports: ip, folder = /srv; }\n"
		recipe = "graph/Back/recipe.properties"
		volume = "data.machine.volumes: data:/srv; "
	)
	two := machineWith("a", "Back", "") + machineWith("b", "Back", "")

	for name, tt := range map[string]struct {
		graph, instances string
		files            map[string]string
		want             string
	}{
		"one server":   {graph: web + folder, instances: machineWith("a", "Back", "")},
		"no data":      {graph: web + plain, instances: two},
		"a folder":     {graph: web + folder, instances: two, want: "/b/b"},
		"a count":      {graph: web + folder, instances: machineWith("a", "Back", "count: 3; "), want: "/a2/a"},
		"an image":     {web + plain, two, map[string]string{recipe: "image = postgres:16\n"}, "/b/b"},
		"a cache":      {web + plain, two, map[string]string{recipe: "image = memcached\n"}, ""},
		"a data dir":   {web + plain, two, map[string]string{recipe: "run = back $ROBOCONF_DATA_DIR\n"}, "/b/b"},
		"a backup job": {web + folder, two, map[string]string{"graph/Web/recipe.properties": "job = true\n"}, ""},
		"volumes": {
			graph:     web + plain,
			instances: machineWith("a", "Back", volume) + machineWith("b", "Back", volume),
			want:      "/b/b",
		},
		"a name": {
			graph:     web + plain + "MySQL { extends: Back; }\nSpareDb { extends: Back; }\n",
			instances: machineWith("a", "MySQL", "") + machineWith("b", "SpareDb", ""), want: "/b/b",
		},
		"peers": {graph: web + strings.Replace(folder, "}", "imports: Back.ip (optional); }", 1), instances: two},
		"a primary and a replica": {
			graph:     web + plain + "MainDb { extends: Back; }\nSpareDb { extends: Back; imports: MainDb.ip; }\n",
			instances: machineWith("a", "MainDb", "") + machineWith("b", "SpareDb", ""),
		},
		"a monitor": {graph: strings.Replace(web, "Back.ip", "Back.ip (optional)", 1) + folder, instances: two},
		"other consumers": {
			graph:     web + folder + "Blog { extends: Back; }\n",
			instances: strings.Replace(two, "name: b; }", "name: b; for: Blog; }", 1),
		},
	} {
		var want []string
		if tt.want != "" {
			want = []string{"X_SPLIT_DATA " + tt.want}
		}

		if got := secondSourcesOf(tt.graph, tt.instances, tt.files); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestVariableOfAPackageWithTwoSources(t *testing.T) {
	app := func(imports string) string { return "Web { extends: App; imports: " + imports + "; }\n" }
	script := func(imports string) string { return "Web { installer: script; imports: " + imports + "; }\n" }
	account := func(name string) string { return "instance of Account { name: " + name + "; for: Web; } " }
	postgres := func(name, accounts string) string {
		return "instance of VM { name: " + name + "; instance of Postgres { name: server; " + accounts + "} }\n"
	}
	main := postgres("main", account("web"))
	standby := postgres("standby", account("web"))
	maria := machineWith("maria", "Maria", "")
	cache := machineWith("cache", "Memcached", "")

	for name, tt := range map[string]struct{ graph, instances, want string }{
		"one source":   {app("postgres.*"), main, ""},
		"a standby":    {app("postgres.*"), main + standby, "X_AMBIGUOUS_SOURCE /standby/server/web DATABASE_URL"},
		"for a script": {script("postgres.*"), main + standby, "X_AMBIGUOUS_SOURCE /standby/server/web postgres.url"},
		"two accounts": {
			app("postgres.*"), postgres("main", account("a")+account("b")),
			"X_AMBIGUOUS_SOURCE /main/server/b DATABASE_URL",
		},
		"two dialects": {
			app("postgres.*, mysql.*"), main + maria, "X_AMBIGUOUS_SOURCE /maria/maria DATABASE_URL",
		},
		"two dialects for a script": {script("postgres.*, mysql.*"), main + maria, ""},
		"a value of its own":        {app("postgres.*, mysql.*; exports: DATABASE_URL = x"), main + maria, ""},
		"two kinds of caches":       {app("memcached.*, redis.*"), cache + machineWith("redis", "Redis", ""), ""},
		"two caches": {
			app("memcached.* (optional)"), cache + machineWith("b", "Memcached", ""),
			"X_AMBIGUOUS_SOURCE /b/b CACHE_URL",
		},
	} {
		if got := strings.Join(secondSourcesOf(tt.graph, tt.instances, nil), "; "); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
