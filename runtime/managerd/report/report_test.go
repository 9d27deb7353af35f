package report

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// shop is an application with a database and two machines with a Tomcat. The first Tomcat hosts a page.
func shop() App {
	ref := func(names ...string) (list []model.Ref) {
		for _, n := range names {
			list = append(list, model.Ref{Name: n})
		}
		return list
	}

	g := model.NewGraph([]*model.Component{
		{
			Name:      "VM",
			Installer: model.Ref{Name: "target"},
			Children:  ref("MySQL", "TomcatServer"),
			Exports:   []model.Variable{{Name: "ip"}},
		},
		{
			Name:      "MySQL",
			Installer: model.Ref{Name: "puppet"},
			Exports:   []model.Variable{{Name: "ip"}, {Name: "port", Value: model.Text("3306")}},
		},
		{Name: "Server", Installer: model.Ref{Name: "script"}},
		{Name: "TomcatServer", Extends: model.Ref{Name: "Server"}, Facets: ref("web"), Children: ref("Page")},
		{Name: "Page", Installer: model.Ref{Name: "file"}},
	}, []*model.Facet{{Name: "web"}})

	on := func(name, component string, children ...*model.Instance) *model.Instance {
		return &model.Instance{Name: name, Component: component, Children: children}
	}
	app := App{Name: "shop", Description: "a <shop>", Graph: g, Instances: []*model.Instance{
		on("db", "VM", on("mysql", "MySQL")), on("vm1", "VM", on("tomcat", "TomcatServer", on("page", "Page"))),
		on("vm2", "VM", on("tomcat", "TomcatServer")),
	}}

	app.Instances[0].Data = map[string]string{"size": "large", "color": "red"}

	for path, i := range model.Walk(app.Instances) {
		s := manager.Status{
			Path:      path,
			Component: i.Component,
			State:     lifecycle.DeployedStarted,
			Since:     time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		}

		s.Machine = i.Component == "VM"
		if s.Machine {
			s.Address = "10.0.0." + path[len(path)-1:]
		}

		if path == "/vm1/tomcat" {
			s.State = lifecycle.Starting

			s.Imports = []manager.Import{
				message.Import{
					Prefix: "MySQL",
					App:    "shop",
					Path:   "/db/mysql",
					Vars:   []model.Variable{{Name: "MySQL.port", Value: model.Text("3306")}},
				},
				message.Import{Prefix: "Mail", App: "other", Path: "/db/mysql"},
			}
		}

		app.Statuses = append(app.Statuses, s)
	}

	return app
}

func TestDocuments(t *testing.T) {
	const paths = "{{path}} "
	for _, c := range []struct{ name, template, want string }{
		{"application", "{{name}}: {{description}}, {{lastModified}}", "shop: a <shop>, 2026-01-02T03:04:05Z"},
		{"escaped", "{{! roboconf-escape: html }}{{description}} {{{description}}}", "a &lt;shop&gt; a <shop>"},
		{
			"all, breadth first for each root",
			"{{#all}}" + paths + "{{/all}}",
			"/db /db/mysql /vm1 /vm1/tomcat /vm1/tomcat/page /vm2 /vm2/tomcat ",
		},
		{"a component", "{{#all VM}}" + paths + "{{/all}}", "/db /vm1 /vm2 "},
		{
			"quoted, a star",
			"{{#all 'VM/Tomcat*' installer='script'}}{{path}} {{status}} {{/all}}",
			"/vm1/tomcat STARTING /vm2/tomcat DEPLOYED_STARTED ",
		},
		{"what it extends", "{{#all \"Server\"}}" + paths + "{{/all}}", "/vm1/tomcat /vm2/tomcat "},
		{"a facet, with a child", "{{#all web/*}}" + paths + "{{/all}}", "/vm1/tomcat/page "},
		{"alternatives", "{{#all MySQL | Page}}" + paths + "{{/all}}", "/db/mysql /vm1/tomcat/page "},
		{"roots", "{{#all /*}}" + paths + "{{/all}}{{#all /MySQL}}no{{/all}}", "/db /vm1 /vm2 "},
		{"an installer", "{{#all installer=\"puppet\"}}" + paths + "{{/all}}", "/db/mysql "},
		{
			"below an instance, depth first",
			"{{#all /VM}}{{name}}({{#all}}{{name}} {{/all}}) {{/all}}",
			"db(mysql ) vm1(tomcat page ) vm2(tomcat ) ",
		},
		{"nobody", "{{#all Nobody}}x{{else}}none{{/all}}", "none"},
		{
			"places",
			"{{#all VM}}{{@index}}{{#if @first}}f{{/if}}{{#if @last}}l{{/if}}{{#if @odd}}o{{/if}} {{/all}}",
			"0f 1o 2l ",
		},
		{
			"each, around",
			"{{#each components}}{{name}} of {{../name}}{{#unless @last}}, {{/unless}}{{/each}}",
			"VM of shop, MySQL of shop, Server of shop, TomcatServer of shop, Page of shop",
		},
		{
			"types",
			"{{#all Page}}{{#with parent}}{{#each types}}{{this}} {{/each}}{{/with}}{{/all}}",
			"TomcatServer Server web ",
		},
		{"by type", "{{#each instancesByType.MySQL}}{{ip}} {{parent.name}}{{/each}}", "10.0.0.b db"},
		{"a root has no parent", "{{#all VM}}{{#if parent}}x{{else}}-{{/if}}{{/all}}", "---"},
		{"data", "{{#all /VM}}{{#each data}}{{#is-key 'size'}}ignored{{/is-key}}{{/each}}{{/all}}", "large"},
		{
			"exports",
			"{{#all MySQL}}{{#each exports}}{{name}}={{value}} {{/each}}{{/all}}",
			"MySQL.ip=10.0.0.b MySQL.port=3306 ",
		},
		{
			"imports", "{{#all TomcatServer}}{{#each imports}}{{component}} {{#if " +
				"instance}}{{instance.path}}{{else}}outside{{/if}} {{#each variables}}{{value}}{{/each}};{{/each}}{{/all}}",
			"MySQL /db/mysql 3306;Mail outside ;",
		},
		{"steady", "{{#all web}}{{statusIsStable}} {{/all}}", "false true "},
		{
			"comments, else on its line",
			"a\n{{!-- not {{this}} --}}\n{{#if nothing}}\nx\n{{else}}\ny\n{{/if}}\n",
			"a\ny\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, warnings, err := Fill(c.template, shop())
			if err != nil || got != c.want || warnings != nil {
				t.Errorf("%q gives\n%q, %v, %v, want\n%q", c.template, got, warnings, err, c.want)
			}
		})
	}
}

func TestWhatIsWrongIsTold(t *testing.T) { // MG-84
	got, warnings, err := Fill("{{#all VM//Page | MySQL}}{{name}}{{/all}}", shop())
	if err != nil || got != "mysql" || len(warnings) != 1 || !strings.Contains(warnings[0], `"VM//Page"`) {
		t.Errorf("%q, %v, %v", got, warnings, err)
	}

	for _, text := range []string{"{{#all VM}}", "{{#if x}}{{/unless}}", "{{! roboconf-escape: xml }}"} {
		if _, _, err := Fill(text, shop()); err == nil {
			t.Errorf("%s is filled", text)
		}
	}
}

// MG-81 to MG-84: which template applies to which application, where the reports are written, when, and when they are
// deleted.
func TestFolder(t *testing.T) {
	dir := t.TempDir()
	f := Folder{Templates: filepath.Join(dir, "in"), Output: filepath.Join(dir, "out")}
	put := func(name, text string) {
		t.Helper()
		name = filepath.Join(f.Templates, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755),
			os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	out := func(name, want string) {
		t.Helper()
		text, err := os.ReadFile(filepath.Join(f.Output, name))
		if string(text) != want || (err != nil) != (want == "") {
			t.Errorf("%s is %q, %v; want %q", name, text, err, want)
		}
	}
	app := shop()
	other := shop()
	other.Name = "other"
	if errs := f.Refresh([]App{app}); len(errs) != 1 {
		t.Errorf("without templates: %v", errs)
	}
	put("name.txt.tpl", "{{name}}")
	put("notes.txt", "no template")
	put("shop/db.tpl", "{{#all MySQL}}{{path}}{{/all}}")
	put("shop/deeper/no.tpl", "no")
	put("hosts.tpl", "{{! roboconf-output: all/${app}.hosts }}{{#all VM}}{{ip}} {{/all}}")
	put("outside.tpl", "{{! roboconf-output: ../${app} }}")
	put("broken.tpl", "{{#all VM}}")
	if errs := f.Refresh([]App{app, other}); len(errs) != 4 { // two templates for two applications
		t.Errorf("%v", errs)
	}
	out("shop/name.txt", "shop")
	out("other/name.txt", "other")
	out("shop/db", "/db/mysql")
	out("other/db", "")
	out("shop/notes.txt", "")
	out("shop/no", "")
	out("shop/broken", "")
	out("all/shop.hosts", "10.0.0.b 10.0.0.1 10.0.0.2 ")
	if _, err := os.Stat(filepath.Join(dir, "shop")); err == nil {
		t.Error("a template wrote outside")
	}

	if err := os.Remove(filepath.Join(f.Output, "shop", "db")); err != nil {
		t.Fatal(err)
	}
	if errs := f.Refresh([]App{app, other}); errs != nil {
		t.Errorf("told twice: %v", errs)
	}
	out("shop/db", "") // nothing changed, so nothing is written
	app.Version++
	app.Statuses[0].Address = "10.1.1.1"
	put("name.txt.tpl", "again {{name}}")
	if errs := f.Refresh([]App{app}); errs != nil {
		t.Errorf("told again: %v", errs)
	}
	out("shop/db", "/db/mysql")
	out("shop/name.txt", "again shop")
	out("all/shop.hosts", "10.1.1.1 10.0.0.1 10.0.0.2 ")
	out("other/name.txt", "") // the application is gone, and so are its reports
	out("all/other.hosts", "10.0.0.b 10.0.0.1 10.0.0.2 ")
}

func FuzzFill(f *testing.F) {
	f.Add("{{#all 'VM/*' installer='x'}}{{#each exports}}{{#is-key \"ip\"}}{{/is-key}}{{else}}{{../name}}{{/each}}{{/all}}{{!-- x --}}")
	app := shop()
	f.Fuzz(func(t *testing.T, text string) {
		if out, _, err := Fill(text, app); err != nil && out != "" {
			t.Errorf("%q is half filled: %q, %v", text, out, err)
		}
	})
}

func TestDocumentsOfAnEarlierProcessAreRemoved(t *testing.T) { // MG-83
	for name, templates := range map[string]string{"with templates": ".", "without templates": "missing"} {
		t.Run(name, func(t *testing.T) {
			f := Folder{Templates: filepath.Join(t.TempDir(), templates), Output: t.TempDir()}
			for _, dir := range []string{"deleted", "shop", "foreign"} {
				if err := os.MkdirAll(filepath.Join(f.Output, dir, "document"), 0o755); err != nil {
					t.Fatal(err)
				}
			}

			f.Adopt("deleted")
			f.Adopt("shop")
			f.Refresh([]App{shop()})

			for dir, want := range map[string]bool{"deleted": false, "shop": true, "foreign": true} {
				_, err := os.Stat(filepath.Join(f.Output, dir))
				if exists := err == nil; exists != want {
					t.Errorf("%s exists: %v, want %v", dir, exists, want)
				}
			}
		})
	}
}
