package edit

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/model/services"
)

type edit = func(*Draft) error

func own(o Own) edit { return func(d *Draft) error { return d.AddOwn(context.Background(), o) } }

func serverFor(name string, users ...string) edit {
	return func(d *Draft) error { return d.AddPackage(context.Background(), name, "", users) }
}

func counts(name string, n int) edit {
	return func(d *Draft) error { return d.SetCount(context.Background(), name, n) }
}

func connects(from, to string) edit { return func(d *Draft) error { return d.Connect(from, to) } }

func disconnects(from, to string) edit { return func(d *Draft) error { return d.Disconnect(from, to) } }
func renames(from, to string) edit     { return func(d *Draft) error { return d.Rename(from, to) } }
func deletes(name string) edit         { return func(d *Draft) error { return d.Delete(name) } }

const mainInstances = "instances/main.instances"

var (
	webCommand    = own(Own{Command: "python3 app.py", Port: 8000})
	workerCommand = own(Own{Command: "python3 worker.py"})
)

func (p project) sameAs(before map[string]string) {
	p.Helper()
	now := p.files()
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(now))) {
		if before[name] != now[name] {
			p.Fatalf("%s was\n%s\nand is\n%s", name, before[name], now[name])
		}
	}
}

func TestServicesFromNothingAndBack(t *testing.T) {
	p := newProject(t)
	empty := p.files()
	p.change(webCommand)
	p.has(mainInstances, "8000-8099:8000")
	p.change(workerCommand)
	p.contains(p.change(serverFor("postgresql", "web", "worker")), "worker finds postgresql in DATABASE_URL")
	p.contains(p.change(connects("worker", "web")), "WEB_URL")
	p.change(counts("web", 3))
	p.has(mainInstances, "for: Web, Worker;", "8000-8099:80;", "!:8000", "name: web3;")
	p.has(graphFile, "WEB_URL = http://$(ip):$(port)", "facets: app-web")
	p.has("graph/Shop/recipe.properties", "packages = python3")
	p.refuses(counts("postgresql", 2), "would not have the data")
	p.refuses(counts("haproxy", 2), "only one replica")
	p.change(func(d *Draft) error {
		d.BehindProxy = true
		return d.SetCount(t.Context(), "haproxy", 2)
	})
	p.has(mainInstances, "name: haproxy2;")
	p.change(counts("haproxy", 1))
	p.refuses(serverFor("mariadb", "web"), "disconnect it first")
	p.refuses(connects("haproxy", "worker"), "no port for HTTP")
	p.refuses(renames("web", "worker"), "in use")
	p.refuses(renames("web", "../x"), "cannot be the name")
	p.change(renames("web", "site"))
	p.has(mainInstances, "for: Site, Worker;", "name: site3;", "!Web")
	p.change(counts("site", 1))
	p.change(deletes("haproxy"))
	p.has(mainInstances, "8000-8099:8000")
	p.contains(p.change(deletes("postgresql")), "volumes stay", "worker needs postgresql")
	p.change(deletes("site"))
	p.change(deletes("worker"))
	p.sameAs(empty)
}

func TestDeletingAPackageAsksAboutItsCommands(t *testing.T) {
	const backup = "commands/postgresql-backup.commands"
	p := newProject(t)
	p.change(webCommand)
	p.change(serverFor("postgresql", "web"))
	p.write(backup, p.files()[backup]+"# mine\n")

	c, err := p.draft(deletes("postgresql"))
	if err != nil {
		t.Fatal(err)
	}

	p.contains(fmt.Sprint(c.Cautions), "edits of yours", backup, "commands/postgresql-restore.commands")
}

func TestCodeOutlivesItsService(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.write("app.py", "print('mine')\n")
	p.change(func(d *Draft) error { return d.AddApp(t.Context(), App{}) })
	p.has(graphFile, "!ShopWeb")
	p.change(deletes("web"))
	p.has("app.py", "mine")
}

func TestImagesGetVariablesAndKeepVolumes(t *testing.T) {
	const recipe = "graph/Web/recipe.properties"
	p := newProject(t)
	p.change(own(Own{Name: "db", Image: "postgres:16", Variables: []string{"POSTGRES_PASSWORD=a/b"}}))
	p.change(own(Own{Name: "api", Image: "api", Port: 3000}))
	p.change(own(Own{Name: "web", Image: "nginx", Port: 80, Needs: []string{"db", "api", "cache"}}))
	p.has(recipe, "env.DATABASE_URL = postgresql://postgres:a%2Fb@db:5432/postgres", "env.REDIS_URL = {{redis_0_url}}")
	p.change(renames("api", "api-two"))
	p.has(recipe, "env.API_URL = http://{{Api_two_0_ip}}:{{Api_two_0_port}}")
	p.has(mainInstances, "name: api;")
	p.refuses(counts("db", 2), "would not have the data")
	p.write(recipe, p.files()[recipe]+"volumes = files:/data\n")
	p.contains(p.change(counts("web", 2)), "may keep data in files:/data")

	for _, name := range []string{"db", "api-two", "redis"} {
		p.change(disconnects("web", name))
	}

	p.has(recipe, "!env.")
}

func TestAddGivesImagesTheURL(t *testing.T) {
	const web, worker = "graph/Web/recipe.properties", "graph/Worker/recipe.properties"
	p := newProject(t)
	p.change(own(Own{Name: "web", Image: "web", Port: 80}))
	p.change(own(Own{Name: "worker", Image: "worker", Variables: []string{"REDIS_URL=redis://mine"}}))

	heirs := strings.NewReplacer("\nWeb {", "\nWeb {\nextends: Program;", "\nWorker {", "\nWorker {\nextends: Program;")
	p.write(graphFile, heirs.Replace(p.files()[graphFile])+"Program {\ninstaller: script;\n}\n")
	p.contains(p.change(p.add(builtin("redis"), "Program")), "Web finds redis in REDIS_URL", "Worker keeps its own")
	p.has(web, "env.REDIS_URL = {{cache_0_url}}")
	p.change(remove("redis"))
	p.has(web, "!REDIS_URL")
	p.has(worker, "env.REDIS_URL = redis://mine")
}

func TestAServiceUpgradesItsPackage(t *testing.T) {
	p := newProject(t)
	ref := p.publish("clock", "clock", "1.0.0", "", "graph/main.graph", "Clock {\n\tinstaller: script;\n}\n",
		"graph/Clock/recipe.properties", "run = sleep 1\n",
		"example.instances", "instance of Machine {\n\tname: m;\n"+instanceText("Clock", "c", 1)+"}\n")
	p.change(func(d *Draft) error { return d.Add(t.Context(), Service{Ref: ref}) })
	p.publish("clock", "clock", "1.1.0", "")
	p.contains(p.change(func(d *Draft) error { return d.UpgradeService(t.Context(), "clock") }), "1.0.0 -> 1.1.0")
}

func TestEachServiceOfTheSamplesCanBeDeleted(t *testing.T) {
	for _, sample := range strings.Fields("hello lamp iot openpaas replicas stream") {
		d := draftOf(t, sample)
		for _, s := range d.Services().Services {
			if next := branch(t, d); next.Delete(s.Name) != nil || next.verify() != nil {
				t.Errorf("%s of %s: %v, %v", s.Name, sample, branch(t, d).Delete(s.Name), next.verify())
			}
		}
	}
}

var editSeed = flag.Uint64("seed", 1, "the seed of the random edits")

// randomEdit returns an edit with its description. fresh is a name that is not in use.
func randomEdit(r *rand.Rand, have []services.Service, fresh string) (do edit, text string) {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	o := Own{Name: fresh, Command: "python3 " + fresh + ".py", Port: uint16(8000 * r.IntN(2))}

	if len(have) == 0 {
		return own(o), fmt.Sprint("add ", o)
	}

	a := have[r.IntN(len(have))].Name
	b := have[r.IntN(len(have))].Name
	n := 1 + r.IntN(3)
	server := pick("postgresql", "redis", "rabbitmq", "nginx", "memcached")
	switch r.IntN(11) {
	case 0:
		return serverFor(server, a), "add " + server + " for " + a
	case 1, 2:
		return connects(a, b), "connect " + a + " " + b
	case 3:
		return disconnects(a, b), "disconnect " + a + " " + b
	case 4:
		return counts(a, n), fmt.Sprint("count ", a, " ", n)
	case 5:
		return renames(a, fresh), "rename " + a + " " + fresh
	case 6:
		return deletes(a), "delete " + a
	case 9:
		role := pick("web", "worker", "job")
		return configures(a, SettingRole, role), "kind " + a + " " + role
	case 10:
		return configures(a, SettingPort, "9000"), "port " + a
	case 7:
		o.Image = "busybox"
		o.Command = ""
	}

	return own(o), fmt.Sprint("add ", o)
}

// An edit is refused with a reason of its own, or leaves no mistake. Deleting a new service restores the files.
func TestRandomEditsOfServices(t *testing.T) {
	steps := 25
	if testing.Short() {
		steps = 10
	}

	for k, start := range strings.Fields("empty source image hello lamp iot openpaas replicas stream") {
		t.Run(start, func(t *testing.T) {
			r := rand.New(rand.NewPCG(*editSeed, uint64(k)))
			d := draftOf(t, start)
			t.Logf("replay with -seed=%d", *editSeed)
			for n := range steps {
				do, text := randomEdit(r, d.Services().Services, fmt.Sprintf("s%dx", n))
				next := branch(t, d)

				err := do(next)
				t.Log(text, ": ", err)
				if err != nil {
					continue
				}

				if _, err := next.Finish(); err != nil {
					t.Fatal(err)
				}

				d = next
			}

			for _, o := range []Own{{Name: "last", Command: "python3 last.py"}, {Name: "last", Image: "busybox"}} {
				next := branch(t, d)
				if err := errors.Join(own(o)(next), next.Delete(o.Name)); err != nil {
					t.Fatal(err)
				}

				if c, err := next.Finish(); err != nil {
					t.Fatal(err)
				} else if len(c.Files) > 0 {
					t.Errorf("adding and deleting %v leaves\n%s", o, c.Diff())
				}
			}
		})
	}
}

// branch returns a draft that begins with the files of another.
func branch(t *testing.T, d *Draft) *Draft {
	fsys := fstest.MapFS{}
	err := fs.WalkDir(d.files, ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			fsys[name] = &fstest.MapFile{Mode: 0o755}
			fsys[name].Data, err = fs.ReadFile(d.files, name)
		}
		return err
	})

	next, unread := OpenFS(d.dir, fsys)
	if err = errors.Join(err, unread); err != nil {
		t.Fatal(err)
	}

	return next
}

func draftOf(t *testing.T, start string) *Draft {
	p := newProject(t)
	switch form := Form(start); form {
	case "empty":
	case SourceForm, ImageForm:
		p.write("Procfile", "web: python3 app.py\nworker: python3 app.py\nrelease: true\n", "app.py", "print(1)\n")
		p.change(func(d *Draft) error {
			return d.AddApp(t.Context(), App{Form: form, Count: 2, Needs: []catalogue.Ref{builtin("sql")}})
		})
	default:
		p.dir = filepath.Join("..", "..", "samples", start)
	}

	d, err := openReadOnly(p.dir)
	if err != nil {
		t.Fatal(err)
	}

	return d
}

func TestWhatIsTypedForAnImageReachesIt(t *testing.T) {
	p := newProject(t)
	for _, command := range []string{"a; b", "a && b", "a >b", `a "b`} {
		p.refuses(own(Own{Image: "busybox", Command: command}), "sh -c")
	}

	p.refuses(own(Own{Image: "busybox", Variables: []string{"a:b=1"}}), "is no variable")
	p.change(own(Own{Image: "busybox", Command: `sh -c 'echo "é$A"; b #'`, Variables: []string{"A=a$b", "B=${B:-1}"}}))
	p.has("graph/Busybox/recipe.properties", `sh -c 'echo "é$$A"; b #'`, "A = a$$b", "B = ${B:-1}")
}

func TestNoServiceIsNamedAfterAKeyword(t *testing.T) {
	p := newProject(t)
	p.change(own(Own{Command: "python3 import.py"}))
	p.refuses(renames("import2", "facet"), "choose another one")
}

func TestTheLastServiceTakesOnlyWhatWasWrittenForIt(t *testing.T) {
	const target = "graph/Machine/target.properties"
	p := newProject(t)
	p.change(webCommand)
	p.change(workerCommand)
	p.change((*Draft).AddRepairRule)
	p.write(target, p.files()[target]+"# mine\n", "probes/Web.measures", "# mine\n")
	p.contains(p.change(deletes("web")), "probes/Web.measures is deleted")
	p.has(repairFile, "@repair")
	p.change(deletes("worker"))
	p.has(target, "# mine")
	if p.files()[repairFile] != "" {
		t.Error("the rule stays without a machine")
	}
}

func TestEditsOfServicesKeepCRLF(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(own(Own{Image: "busybox"}))

	names := []string{graphFile, mainInstances, procfile, recipeOf("Busybox")}
	for _, name := range names {
		p.write(name, strings.ReplaceAll(p.files()[name], "\n", "\r\n"))
	}

	for _, do := range []edit{
		workerCommand, serverFor("redis", "web", "busybox"),
		counts("web", 2), renames("web", "site"), deletes("worker"),
	} {
		p.change(do)
	}

	for _, name := range names {
		p.contains(strings.ReplaceAll(p.files()[name], "\r\n", "|"), "!\n", "!\r")
	}
}

func TestAnImageOfRedisKeepsItsWrites(t *testing.T) {
	for want, o := range map[string]Own{
		"redis-server --appendonly yes":  {Image: "redis:7-alpine"},
		"valkey-server --appendonly yes": {Image: "valkey/valkey"},
		"!appendonly":                    {Image: "redis", Command: "redis-cli monitor"},
		"!command":                       {Image: "redis/redisinsight"},
	} {
		p := newProject(t)
		o.Name = "store"
		p.change(own(o))
		p.has("graph/Store/recipe.properties", want)
	}
}

func TestEditsRespectSeparateNetworks(t *testing.T) {
	const web, worker = "graph/Web/recipe.properties", "graph/Worker/recipe.properties"
	p := newProject(t)
	p.change(own(Own{Name: "api", Image: "api", Port: 3000}))
	p.change(own(Own{Name: "web", Image: "web", Port: 80}))
	p.write("Dockerfile", "FROM busybox\n", web, "build = .\ncap-drop = ALL\nnetworks = front, back\n"+
		"network.front = alias=www\nnetwork.back = internal, alias=shop\n")

	p.change(own(Own{Name: "worker", Command: "work"}))
	p.has(worker, "networks = front, back", "network.back = internal\n", "cap-drop = ALL", "!alias=")

	p.contains(p.change(connects("worker", "api")), "add default to the key networks in "+worker)
	p.contains(p.change(connects("worker", "web")), "!networks")
}

func TestReplicasBehindAProxyNeedNoBalancer(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(func(d *Draft) error {
		(&serviceEditor{Draft: d}).setPublishedPorts(d.Services().Named("web"), "127.0.0.1:80:8000")
		return nil
	})

	p.change(func(d *Draft) error {
		d.BehindProxy = true
		return d.SetCount(t.Context(), "web", 2)
	})
	p.has(mainInstances, "name: web2;", "127.0.0.1:80-179:8000", "!HAProxy")
}
