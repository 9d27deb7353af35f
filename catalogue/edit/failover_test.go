package edit

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/model/load"
)

// newProjectWithDatabase returns a web service that uses a single PostgreSQL server.
func newProjectWithDatabase(t *testing.T) project {
	p := newProject(t)
	p.change(webCommand)
	p.change(serverFor("postgresql", "web"))

	return p
}

func (p project) application() *model.Application {
	r, _ := check.Dir(os.DirFS(p.dir), load.Options{})
	return r.App
}

// expectOnEachMember checks that the instances have a text once for each member of the cluster.
func (p project) expectOnEachMember(texts ...string) {
	p.Helper()
	instances := p.files()[mainInstances]

	for _, text := range texts {
		if count := strings.Count(instances, text); count != clusterSize {
			p.Errorf("%q occurs %d times in:\n%s", text, count, instances)
		}
	}
}

func TestASingleServerBecomesTheFirstMember(t *testing.T) {
	p := newProjectWithDatabase(t)
	p.write(mainInstances, strings.Replace(p.files()[mainInstances], "name: server;",
		"name: server;\n\t\tmemory: 256MB;\n\t\tfolder: /srv/postgresql/17;", 1))

	p.contains(p.change(p.add(builtin(FailoverPackage))), "/postgresql/server keeps its data", "/postgresql2, /postgresql3")
	p.expectOnEachMember("instance of Patroni {", "instance of PatroniEtcd {", "for: Web;", "memory: 256MB;")
	p.has(mainInstances, "!instance of PostgreSQL {", "data:/srv/postgresql, ", "data:/srv/postgresql/17, ")
	p.has("commands/postgresql-backup.commands", "create PatroniBackup as backup_job under /postgresql/server")
	p.has("commands/postgresql-restore-postgresql3.commands", "create PatroniRestore as $(name) under /postgresql3/server")
	p.has("scheduler/postgresql-backup-postgresql2.properties", "command-file-name = postgresql-backup-postgresql2")

	if peer := model.Find(p.application().Instances, "/postgresql3/peer"); len(peer.Overrides) != 1 {
		t.Errorf("the peer does not have the folder of its server: %v", peer.Overrides)
	}

	before := p.files()
	p.change(p.add(builtin(FailoverPackage)))
	p.sameAs(before)
}

func TestASecondReplicaOfADatabaseOffersTheCluster(t *testing.T) {
	p := newProjectWithDatabase(t)

	_, err := p.draft(counts("postgresql", 2))
	refusal, isFixable := errors.AsType[*FixableError](err)
	if !isFixable {
		t.Fatalf("the error is %v", err)
	}

	p.change(func(d *Draft) error { return refusal.Resolve(nil)(t.Context(), d) })
	p.expectOnEachMember("instance of Patroni {")

	p.refuses(counts("postgresql", 4), "needs its 3 members")
	p.refuses(counts("postgresql", 2), "needs its 3 members")
	p.refuses(counts("etcd", 1), "needs its 3 members")
	p.refuses(deletes("etcd"), "cannot fail over without etcd")
	p.refuses(p.addService(Service{Ref: builtin(FailoverPackage), As: "other"}), "one cluster")
}

func TestEachMemberGetsEachBinding(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(workerCommand)
	p.change(own(Own{Name: "api", Image: "api", Port: 3000}))
	p.change(serverFor(FailoverPackage, "web"))
	p.expectOnEachMember("for: Web;")

	p.change(connects("worker", "postgresql"))
	p.expectOnEachMember("for: Web, Worker;")

	p.change(p.add(builtin("postgresql"), "Api"))
	p.expectOnEachMember("for: Api;")
	p.has(mainInstances, "!PostgreSQLDatabase")

	p.change(disconnects("api", "postgresql"))
	p.change(disconnects("worker", "postgresql"))
	p.expectOnEachMember("for: Web;")
	p.has(mainInstances, "!Api;")

	p.change(deletes("postgresql"))
	p.has(mainInstances, "!Patroni", "!postgresql")
}

func TestConsumersOfAClusterImportItsPrimary(t *testing.T) {
	p := newProjectWithDatabase(t)
	p.write(graphFile, strings.Replace(p.files()[graphFile], "postgres.*", "postgres.url", 1))

	p.change(p.add(builtin(FailoverPackage)))
	p.has(graphFile, "postgres.*")
}

func TestAClusterBecomesASingleServerAgain(t *testing.T) {
	p := newProjectWithDatabase(t)
	before := p.files()

	p.change(p.add(builtin(FailoverPackage)))
	p.contains(p.change(counts("postgresql", 1)), "no longer survives the loss of its machine")

	for name, text := range p.files() {
		isOfPackage := strings.HasPrefix(name, "packages") || name == graphFile
		if !isOfPackage && text != before[name] {
			t.Errorf("%s was\n%s\nand is\n%s", name, before[name], text)
		}
	}
}

func TestAServerOnASharedMachineGetsMembersOfItsOwn(t *testing.T) {
	p := newProject(t)
	p.change(webCommand)
	p.change(p.addService(Service{Ref: builtin("postgresql"), On: "/web", For: []string{"Web"}}))

	p.change(p.add(builtin(FailoverPackage)))
	p.expectOnEachMember("instance of Patroni {", "instance of PatroniPeer {")

	if count := strings.Count(p.files()[mainInstances], "instance of Web {"); count != 1 {
		t.Errorf("web has %d replicas", count)
	}
}

func TestAnEnvironmentSpeaksForAllMembers(t *testing.T) {
	p := newProjectWithDatabase(t)
	p.change(p.add(builtin(FailoverPackage)))

	with, _, err := external.Apply(p.application(), map[string]string{"/postgresql/server/web.database": "prod"}, nil)
	if err != nil {
		t.Fatal(err)
	}

	binding := model.Find(with.Instances, "/postgresql3/server/web")
	if last := binding.Overrides[len(binding.Overrides)-1]; last.Name != "database" || last.Value != "prod" {
		t.Errorf("the binding of the third member has %v", binding.Overrides)
	}

	with, _, err = external.Bind(p.application(), map[string]string{"/postgresql/server/web": "postgresql://me@db.example.org/shop"})
	if err != nil {
		t.Fatal(err)
	}

	for path, i := range model.Walk(with.Instances) {
		if strings.HasPrefix(path, "/postgresql") {
			t.Errorf("%s is deployed beside the external database", path)
		}

		for _, v := range model.EffectiveExports(with.Graph, path, i, "") {
			if strings.HasSuffix(v.Name, "."+model.LoadBalancing) && model.IsStandIn(i) && v.Value.Text != "" {
				t.Errorf("the stand-in exports %s = %s", v.Name, v.Value.Text)
			}
		}
	}
}
