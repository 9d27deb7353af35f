package edit

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue"
)

// withShop returns an application with two components of its own on the machine /vm.
func withShop(t *testing.T, imports string) project {
	const descriptor = "descriptor/application.properties"
	p := newProject(t)
	p.write(
		graphFile, "VM {\n\tinstaller: target;\n\tchildren: Shop, Blog;\n}\n\n"+
			"Shop {\n\tinstaller: script;\n"+imports+"}\n\nBlog {\n\tinstaller: script;\n}\n",
		"graph/Shop/recipe.properties", "run = shop\n", "graph/Blog/recipe.properties", "run = blog\n",
		instancesFile, "instance of VM {\n\tname: vm;\n\n\tinstance of Shop {\n\t\tname: shop;\n\t}\n\n"+
			"\tinstance of Blog {\n\t\tname: blog;\n\t}\n}\n",
		descriptor, withKey(p.files()[descriptor], "instance-entry-point", "main.instances"),
	)

	return p
}

func TestEachConsumerGetsABindingOnOneServer(t *testing.T) {
	p := withShop(t, "")
	p.contains(p.change(p.add(builtin("sql"), "Shop")),
		"postgresql is the default", "Shop gets sql from /postgresql/server/shop")
	p.contains(p.change(p.add(builtin("postgres"), "Blog")),
		"Blog gets postgres from /postgresql/server/blog", "!runs at")
	p.has(graphFile, "imports: sql.*;", "imports: postgres.*;")
	p.has(instancesFile, "for: Shop;", "for: Blog;", "!Consumer", "!postgresql2")
	p.contains(p.change(p.add(builtin("postgresql"), "Shop")), "has the binding /postgresql/server/shop already")
}

func TestAComponentThatImportsInVainGetsTheBinding(t *testing.T) {
	p := withShop(t, "\timports: cache.url;\n")
	p.contains(p.change(p.add(builtin("redis"))), "Shop gets cache from /redis/server/shop", "!Blog")
	p.has(graphFile, "imports: cache.url;")
}

func TestAnotherProviderTakesTheConsumer(t *testing.T) {
	p := withShop(t, "")
	p.change(p.add(builtin("postgresql"), "Shop"))
	p.change(p.add(builtin("postgres"), "Blog"))
	p.contains(p.change(p.add(builtin("mariadb"), "Shop")),
		"Shop leaves /postgresql/server/shop", "from /mariadb/server/shop")
	p.refuses(p.add(builtin("mariadb"), "Blog"), "Blog imports postgres from /postgresql/server/blog")
}

func TestASecondServerHasItsOwnCommands(t *testing.T) {
	p := withShop(t, "")
	p.change(p.add(builtin("postgresql"), "Shop"))
	p.change(p.addService(Service{Ref: builtin("postgresql"), For: []string{"Blog"}, As: "archive"}))
	p.has("commands/postgresql-backup.commands", "/postgresql/server", "!/archive")
	p.has("commands/postgresql-backup-archive.commands", "/archive/server", "!/postgresql/")
	p.has("scheduler/postgresql-backup-archive.properties", "postgresql-backup-archive")
}

func TestServersShareAMachine(t *testing.T) {
	p := withShop(t, "")
	for _, name := range []string{"postgresql", "redis"} {
		p.change(p.addService(Service{Ref: builtin(name), For: []string{"Shop"}, On: "/vm"}))
	}

	p.has(instancesFile, "name: postgresql;", "name: redis;", "postgresql-data:", "redis-data:", "!Machine")
	p.has("commands/postgresql-backup.commands", "/vm/postgresql")
}

func TestRemoveUndoesAdd(t *testing.T) {
	p := withShop(t, "")
	before := p.files()
	p.change(p.add(builtin("postgresql")))
	p.change(remove("postgresql"))
	p.change(remove("base"))
	for name, text := range p.files() {
		if text != before[name] {
			t.Errorf("%s is now:\n%s", name, text)
		}
	}
}

func TestEachLineOfAProcfileBecomesAComponent(t *testing.T) {
	p := newProject(t)
	p.write("src/Procfile", "\uFEFFweb: gunicorn app:app\r\n# later\r\nsend-mail:node mail.js\r\n",
		"src/Aptfile", "libpq5 # driver\n")
	p.change(p.addApp(App{Count: 2, Needs: []catalogue.Ref{builtin("sql")}}))
	p.has(graphFile, "ShopWeb {", "ShopSendMail {", "facets: app-worker;", "!ShopRelease")
	p.has(instancesFile, "count: 2;", "instance of HAProxy")
	p.has("graph/Shop/recipe.properties", "source = src", "packages = gunicorn, libpq5, nodejs")

	p.write("src/Procfile", "web: gunicorn app:app\nsend-mail: node mail.js\nrelease: true\nreport: true\n")
	p.change(p.addApp(App{Cron: map[string]string{"report": "0 6 * * *"}}))
	p.has(graphFile, "imports: ShopRelease.process;")
	p.has(instancesFile, "instance of ShopRelease", "!ShopReport")
	p.has("commands/shop-report.commands", "create ShopReport as report under /shop-work")
}

func TestTheModelFollowsAChangedProcfile(t *testing.T) {
	p := newProject(t)
	p.write("Procfile", "web: x\nrelease: x\nmail: x\nreport: x\nclean: x\n")
	p.change(p.addApp(App{Count: 2, Cron: map[string]string{"clean": "0 6 * * *"}}))
	p.write("Procfile", "web: x\nreport: x\n")
	p.contains(p.change(p.addApp(App{Cron: map[string]string{"report": "0 7 * * *"}})),
		"no line mail any more", "ShopWeb does not import ShopRelease.process",
		"the worker ShopReport is replaced by a task")
	p.has(graphFile, "facets: app-job;", "!ShopMail", "!ShopRelease", "!ShopClean", "!app-worker")
	p.has(instancesFile, "count: 2;", "!ShopReport", "!ShopMail")
	p.has("scheduler/shop-report.properties", "0 7 * * *")
	if _, left := p.files()["scheduler/shop-clean.properties"]; left {
		t.Error("the schedule of the removed task is left")
	}

	p.write("Procfile", "report: x\n")
	p.change(p.addApp(App{}))
	p.has(instancesFile, "name: shop-work;", "!shop-web")
}

func TestTheReleaseJobNeedsNoMachineOfItsOwn(t *testing.T) {
	p := newProject(t)
	expect := func(procfile string, change func(*Draft) error, want string) {
		t.Helper()

		p.write("Procfile", procfile)

		p.change(func(d *Draft) error {
			err := change(d)
			if got := strings.Join(d.instancesOf("ShopRelease"), " "); got != want {
				t.Errorf("with %q, the job is at %q, want %q", procfile, got, want)
			}
			return err
		})
	}

	const both = "release: x\nweb: x\n"
	expect(both, p.addApp(App{Count: 2}), "/haproxy/release")
	p.has(instancesFile, "!shop-work")
	expect("web: x\n", p.addApp(App{}), "")
	expect(both+"mail: x\n", p.addApp(App{}), "/shop-work/release")
	expect(both, p.addApp(App{}), "/shop-work/release")
	expect("web: x\n", p.addApp(App{}), "")
	expect(both, p.addApp(App{}), "/haproxy/release")
	expect(both, remove("haproxy"), "/shop-work/release")
	p.has(instancesFile, "!haproxy", "!8080")
	p.has(graphFile, "!HAProxy")
}

func TestASecondApplicationHasItsOwnNameAndHost(t *testing.T) {
	p := newProject(t)
	p.write("src/Procfile", "web: x\n", "blog/Procfile", "web: y\n")
	p.change(p.addApp(App{}))
	p.refuses(p.addApp(App{Source: "blog"}), "Shop runs the folder src already")
	p.contains(p.change(p.addApp(App{Name: "Blog", Source: "blog"})), "only the requests for its host, blog.localhost")
	p.has(instancesFile, "host: blog.localhost;", "!shop.localhost")
}

func TestAProcessNeverGetsTwoCaches(t *testing.T) {
	p := newProject(t)
	p.write("Procfile", "web: x\n")
	p.change(p.addApp(App{}))
	p.change(p.add(builtin("redis"), "ShopWeb"))
	p.contains(p.change(p.add(builtin("memcached"), "Shop")), "ShopWeb leaves /redis/server/shopweb")
	p.has(instancesFile, "for: Shop;", "!for: ShopWeb;")
	p.has("packages/.gitattributes", "* -text")
	p.has("packages/.gitignore", "\n!*/\n")
}

func TestConsumersLoseTheImportsOfARemovedPackage(t *testing.T) {
	p := withShop(t, "")
	p.change(p.add(builtin("redis"), "Shop"))
	p.contains(p.change(remove("redis")), "Shop does not import cache.* any more")
	p.has(graphFile, "!cache")
	p.refuses(p.add(builtin("cahce")), "did you mean cache?")
}

func TestMistakesOfAProcfileAreNamed(t *testing.T) {
	p := newProject(t)
	p.refuses(p.addApp(App{}), "has no Procfile")
	for text, want := range map[string]string{
		"":                 "has no process",
		"web python3 a.py": "Procfile:1 is no process",
		"Web: x":           "write Web in small letters",
		"a: x\n\nA: y":     "Procfile:3: the process A is there already",
	} {
		p.write("Procfile", text)
		p.refuses(p.addApp(App{}), want)
	}

	p.write("Procfile", "web: x\nreport: y\n")
	p.refuses(p.addApp(App{Cron: map[string]string{"reports": "0 6 * * *"}}), "did you mean report?")
	p.refuses(p.addApp(App{Cron: map[string]string{"report": "often"}}), "the times of report")
	p.refuses(p.addApp(App{Name: "VM"}), "has a type VM already")
	p.refuses(p.addApp(App{Balancer: "redis"}), "redis is no balancer")
}

func FuzzParseProcfile(f *testing.F) {
	f.Add("web: gunicorn app:app\r\n# x\nsend-mail:a\n")

	f.Fuzz(func(t *testing.T, text string) {
		list, err := parseProcfile(procfile, text)
		for _, p := range list {
			if err != nil || pascalCase(p.name) == "" || p.command == "" {
				t.Errorf("%+v, %v", p, err)
			}
		}
	})
}

func TestPortOfTheBalancer(t *testing.T) {
	p := newProject(t)
	p.write("src/Procfile", "web: x\n")
	for _, c := range [][2]string{{"", "8080-8179"}, {"9000", "9000"}, {"", "9000"}, {"9000-9005", "9000-9005"}} {
		p.change(p.addApp(App{Port: c[0]}))
		p.has(instancesFile, "ports: "+c[1]+":80;")
	}

	for _, port := range []string{"http", "70000", "9-1", "80:80"} {
		p.refuses(p.addApp(App{Port: port}), "is no port")
	}
}
