package deployment_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

const (
	secretGraph = `VM { installer: target; children: Database, Shop, Blog, Monitor; }
Database { installer: script; exports: ip, random[secret] password, url = "db://user:$(password)@host/data"; }
Shop { installer: script; imports: Database.*; }
Blog { installer: script; imports: Database.* (optional); }
Monitor { installer: script; imports: Database.ip (optional); }
`
	shopDatabase = "instance of Database { name: shop; for: Shop, Monitor; } "
	blogDatabase = "instance of Database { name: blog; for: Blog; } "
	consumers    = "instance of VM { name: shop; instance of Shop { name: app; } }\n" +
		"instance of VM { name: blog; instance of Blog { name: app; } }\n" +
		"instance of VM { name: monitor; instance of Monitor { name: app; } }\n"
)

func withDatabases(databases string) fixture.Files {
	return fixture.Files{fixture.Instances: "instance of VM { name: db; " + databases + "}\n" + consumers}
}

// secretStory has a database for each of two applications, and a monitor that imports no password.
type secretStory struct {
	story
	recipes fixture.Recorder
}

func newSecretStory(t *testing.T, databases string) secretStory {
	s := shop(t, fixture.Files{fixture.Graph: secretGraph})
	s.Write(withDatabases(databases))
	return secretStory{s, s.RecordRecipes()}
}

// got returns a variable of the last start recipe of an instance.
func (s secretStory) got(path, name string) string {
	s.t.Helper()
	for _, run := range slices.Backward(s.recipes.Runs()) {
		if run.Op == "start" && run.Path == path {
			return run.Variables[name]
		}
	}
	s.t.Fatalf("%s was not started", path)
	return ""
}

func (s secretStory) wantPassword(password string) {
	s.t.Helper()
	own := s.got("/db/shop", "password")
	imported := s.got("/shop/app", "Database_0_password")
	if own != password ||
		imported != password {
		s.t.Errorf("the database got %q and the shop %q, want %q", own, imported, password)
	}
}

func (s secretStory) restart(path string) {
	s.t.Helper()
	s.Set(path, lifecycle.DeployedStopped)
	s.Set(path, lifecycle.DeployedStarted)
}

// wantOnlyOn checks that nothing has a value but the files of secrets of some machines.
func (s secretStory) wantOnlyOn(value string, machines ...string) {
	s.t.Helper()

	synctest.Wait()
	var found []string
	search := func(place, dir string) {
		s.Must(filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
			if err != nil || !e.Type().IsRegular() {
				return err
			}

			text, err := os.ReadFile(name)
			info, _ := e.Info()
			if e.Name() == "secrets.json" && place != "the manager" && info.Mode() == 0o600 {
				var kept struct{ Secrets []struct{ Value []byte } }
				s.Must(json.Unmarshal(text, &kept))
				if slices.ContainsFunc(kept.Secrets,
					func(k struct{ Value []byte }) bool { return string(k.Value) == value }) {
					found = append(found, place)
				}
			} else if bytes.Contains(text, []byte(value)) {
				found = append(found, name)
			}

			return err
		}))
	}

	search("the manager", filepath.Dir(s.Options.Root))

	for _, m := range s.Infra.Machines() {
		search(m.Key.Scope, s.Infra.Folder(m.Key))
	}

	told, err := json.Marshal([]any{s.Status(), s.Statuses(), s.plan(forward).Summary(), s.output("")})
	s.Must(err)
	if bytes.Contains(told, []byte(value)) {
		found = append(found, "an answer of the manager")
	}

	slices.Sort(found)
	if !slices.Equal(found, machines) {
		s.t.Errorf("the secret is in %q, want %q", found, machines)
	}
}

// MS-66, PL-72: only the exporter and its importers get a generated secret.
func TestGeneratedSecretReachesOnlyItsImporters(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase+blogDatabase)
		s.Write(fixture.Files{"graph/Shop/scripts/stop.sh": sh(`cat "$ROBOCONF_CONTEXT_FILE"`)})
		s.Up()

		password := s.got("/db/shop", "password")
		wantedState(t, password, `\A[A-Z2-7]{26}\z`)
		s.wantPassword(password)
		wantedState(t, s.got("/shop/app", "Database_0_url"), `\Adb://user:`+password+`@host/data\z`)

		all, err := s.Current().Generated().List(s.Name)
		other := s.got("/db/blog", "password")
		if wanted := []api.GeneratedSecret{
			{Path: "/db/blog", Name: "password", Value: other}, {Path: "/db/shop", Name: "password", Value: password},
		}; err != nil || !slices.Equal(all, wanted) || other == password {
			t.Errorf("the generated secrets are %v: %v", all, err)
		}

		s.Set("/shop/app", lifecycle.DeployedStopped)
		wantedState(t, s.output("/shop/app"), `"db://user:\*{8}@host/data"`)
		s.Set("/shop/app", lifecycle.NotDeployed)
		s.wantOnlyOn(password, "/db")
		s.wantOnlyOn(other, "/blog", "/db")
		s.Remove()
	})
}

func TestGeneratedSecretIsDrawnOnce(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase)
		s.Up()

		password := s.got("/db/shop", "password")
		s.Close()
		s.Up()
		s.Edit(fixture.Graph, "exports: ip,", "exports: ip, port = 1,")
		s.succeed(withRestart, 8)
		wantedState(t, s.got("/shop/app", "Database_0_port"), "1")
		s.wantPassword(password)

		s.Expect("/db", "/shop")
		s.Must(errors.Join(s.Inject("destroy /db"), s.Inject("destroy /shop")))
		s.Reach(lifecycle.NotDeployed, "/db", "/shop")
		s.Up()
		s.wantPassword(password)
		s.wantOnlyOn(password, "/db", "/shop")
		s.Remove()
	})
}

// A user who has signed in must stay signed in, whichever replica gets the next request.
func TestReplicasShareTheirGeneratedSecret(t *testing.T) {
	const graph = `VM { installer: target; children: Web, Admin; }
facet http-backend { exports: ip; }
Web { installer: script; facets: http-backend; exports: port = 80, random[secret] key; }
Admin { installer: script; exports: port = 81, random[secret] key; }
`
	machine := func(name, component string) string {
		return "instance of VM { name: " + name + "; instance of " + component + " { name: app; } }\n"
	}

	fixture.Run(t, func(t *testing.T) {
		instances := machine("web", "Web") + machine("admin", "Admin")
		story := shop(t, fixture.Files{fixture.Graph: graph, fixture.Instances: instances})
		s := secretStory{story, story.RecordRecipes()}
		s.Up()

		webKey := s.got("/web/app", "key")
		adminKey := s.got("/admin/app", "key")

		s.Write(fixture.Files{model.RolloutFile: "surge Web by 1\nsurge Admin by 1\n"})
		s.Edit(fixture.Graph, "port = 80", "port = 90")
		s.Edit(fixture.Graph, "port = 81", "port = 91")
		s.succeed(withRestart, 4)

		s.Write(fixture.Files{fixture.Instances: instances + machine("web2", "Web") + machine("admin2", "Admin")})
		s.succeed(withRestart, 8)

		for path, want := range map[string]string{
			"/web/app": webKey, "/web-surge/app": webKey, "/web2/app": webKey,
			"/admin/app": adminKey, "/admin-surge/app": adminKey,
		} {
			if got := s.got(path, "key"); got != want {
				t.Errorf("%s got the key %q, want %q", path, got, want)
			}
		}

		if own := s.got("/admin2/app", "key"); own == adminKey || adminKey == webKey {
			t.Errorf("instances without a load balancer share a key: %q, %q, %q", webKey, adminKey, own)
		}

		s.Remove()
	})
}

// Kept data need their passwords, so those go with the volumes. Hosts keep their data in any case.
func TestGeneratedSecretStaysWithTheData(t *testing.T) {
	for name, tt := range map[string]struct{ volumes, hostsStay, stays bool }{
		"down": {false, false, true}, "down --volumes": {true, false, false}, "hosts": {true, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := newSecretStory(t, shopDatabase)
				s.Options.Platforms[0].HostsStay = tt.hostsStay
				s.Up()

				password := s.got("/db/shop", "password")
				record := s.Current()
				s.Remove()

				_, err := record.Volumes().RemoveOrKeep(t.Context(), tt.volumes)
				s.Must(err)
				s.Up()
				if same := s.got("/shop/app", "Database_0_password") == password; same != tt.stays {
					t.Errorf("the password is the same: %t", same)
				}

				s.Remove()
			})
		})
	}
}

// A damaged store is never replaced, because the data have its passwords.
func TestDamagedStoreOfGeneratedSecrets(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase)
		s.Up()

		password := s.got("/db/shop", "password")
		key := filepath.Join(s.Options.Root, "..", "generated.key")
		s.Must(os.Rename(key, key+".away"))
		s.restart("/shop/app")
		s.wantPassword(password)
		s.Write(withDatabases(shopDatabase + blogDatabase))
		s.Expect("/db/blog")
		wantIs(t, s.update(forward).err, api.ErrStuck)
		wantedState(t, s.status("/db/blog").Failure.Message,
			`generated secrets of shop: .*generated.key is not there; restore both`)
		s.Must(os.Rename(key+".away", key))
		s.succeed(forward, 9)
		s.restart("/shop/app")
		s.wantPassword(password)
		s.Remove()
	})
}

// An agent has its secrets after a restart, and uses them while no manager answers.
func TestSecretsWithoutAManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase)
		s.Write(fixture.Files{
			"graph/Shop/recipe.properties": "run = exec sleep infinity\nready = none\nrestart = always\n",
		})
		s.Up()

		password := s.got("/db/shop", "password")
		s.Expect("/shop")
		s.Must(s.Inject("kill /shop"))
		s.Reach(lifecycle.Problem, "/shop")
		s.Must(s.Inject(s.Faults()[0].Ends))
		s.Reach(lifecycle.DeployedStarted)
		s.Close()
		before := s.recipes.Counts()["start /shop/app"]

		if !s.Infra.Services.Kill("/shop/app") {
			t.Fatal("the service does not run")
		}

		time.Sleep(time.Minute)
		if starts := s.recipes.Counts()["start /shop/app"]; starts != before+1 {
			t.Errorf("%d starts, %d before", starts, before)
		}

		s.wantPassword(password)
		s.Up()
		s.Remove()
	})
}

// An importer deletes the secret of an exporter that has left the model.
func TestAgentDropsASecretThatItDoesNotNeed(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase+blogDatabase)
		s.Up()

		password := s.got("/db/blog", "password")
		s.Set("/db/blog", lifecycle.DeployedStopped)
		s.restart("/blog/app")
		s.wantOnlyOn(password, "/blog", "/db")
		s.Write(withDatabases(shopDatabase))
		s.succeed(forward, 8)
		s.restart("/blog/app")
		s.wantOnlyOn(password)
		s.Remove()
	})
}

// A value that spells out the reference of another instance gets no password.
func TestReferenceToTheSecretOfAnotherInstance(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase)
		s.Edit(fixture.Graph, "imports: Database.ip (optional);", `exports: word = "${random:/db/shop:password}";`)
		s.Expect("/monitor")
		s.Request()
		s.Reach(lifecycle.DeployedStarted, "/shop/app")
		wantIs(t, s.Started(t.Context()), api.ErrStuck)
		wantedState(t, s.status("/monitor/app").Failure.Message,
			`refuses the secret .*no instance on /monitor exports or imports it`)
		s.wantOnlyOn(s.got("/db/shop", "password"), "/db", "/shop")
		s.Remove()
	})
}

const storedDatabase = `instance of Database { name: shop; for: Shop; password: "${secret:db}"; } `

// withStore gives the deployment a store of secrets.
func (s secretStory) withStore() secret.Store {
	store := secret.Store{Dir: s.t.TempDir(), Key: filepath.Join(s.t.TempDir(), "key")}
	s.Options.Secret = store.Value
	return store
}

// TG-160: a secret of the user in a value must exist and be trusted before anything is created.
func TestStoredSecretInAValue(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		const password = `p@ss "w/rd'`
		s := newSecretStory(t, storedDatabase)
		s.Write(fixture.Files{
			"graph/Shop/scripts/stop.sh": sh(`env | grep ^Database_0`, `cat "$ROBOCONF_CONTEXT_FILE"`),
		})

		store := s.withStore()
		s.Open()

		// A secret that does not exist is only reported as missing.
		plan := s.plan(forward)
		wantNot(t, s.planLines(), "read your secret")
		wantError(t, s.CheckNeeds(plan), "roboconf secret set db$")

		s.Must(store.Set("db", password))
		plan = s.plan(forward)
		wantedState(t, s.planLines(), `\A! read your secret db  password, /db/shop\n[^!]`)
		if _, needed := errors.AsType[*trust.Needed](s.update(forward).err); !needed || len(s.Infra.Machines()) > 0 {
			t.Fatalf("without trust, there are %d machines", len(s.Infra.Machines()))
		}

		s.Must(s.Trust(plan, plan.Uses))
		s.Up()
		s.wantPassword(password)
		wantedState(t, s.got("/shop/app", "Database_0_url"), `\Adb://user:p%40ss%20%22w%2Frd%27@host/data\z`)
		s.wantOnlyOn(password, "/db", "/shop")

		s.restart("/shop/app")
		wantedState(t, s.output("/shop/app"), `password=\*{8}$`, `url=db://user:\*{8}@`)

		s.Must(store.Set("db", "another one"))
		s.restart("/db/shop")
		s.Reach(lifecycle.DeployedStarted)
		s.wantPassword("another one")
		wantNot(t, s.output(""), `w/rd|w%2Frd|another`)
		s.Remove()
	})
}

// An operation adds an instance without a plan. Its secret needs trust all the same.
func TestStoredSecretWithoutAPlan(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, storedDatabase)
		s.Must(s.withStore().Set("db", "hunter2"))
		s.Open()

		plan := s.plan(forward)
		s.Must(s.Trust(plan, plan.Uses))
		s.Up()
		s.Set("/db/shop", lifecycle.NotDeployed)
		s.Must(s.Options.Trust.Remove(s.Source))
		s.Expect("/db")
		s.Send(manager.Request{Path: "/db/shop", State: lifecycle.DeployedStarted})
		wantIs(t, s.Started(t.Context()), api.ErrStuck)
		wantedState(t, s.status("/db/shop").Failure.Message,
			"is not trusted with this host: it would read your secret db")
		s.Remove()
	})
}

// Trust on this host neither gives nor takes that for the secret of an environment.
func TestTrustInTheSecretOfAnEnvironment(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, storedDatabase)
		s.Write(fixture.Files{
			".roboconf/environments/prod.properties": "target = here\nexport./db/shop.password = ${secret:prod}\n",
		})

		_, uses, err := s.Host().Uses(s.Options.Source)
		if err != nil || len(uses) != 2 || uses[1].Line != "password = ${secret:prod}" {
			t.Fatalf("the uses are %v: %v", uses, err)
		}

		s.Must(s.withStore().Set("db", "hunter2"))
		s.Open()
		plan := s.plan(forward)
		for _, wanted := range [][]trust.Use{uses[1:], {}} {
			s.Must(s.Trust(plan, plan.Uses))
			if missing, err := s.Options.Trust.Missing(s.Source, uses); err != nil || !slices.Equal(missing, wanted) {
				t.Errorf("%v are not allowed, want %v: %v", missing, wanted, err)
			}
			s.Must(s.Options.Trust.Allow(s.Source, uses[1:], time.Now()))
		}
	})
}

func TestSimulatedRecipesNeedNoSecrets(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, storedDatabase+blogDatabase)
		s.Options.Recipes = platform.Simulated
		s.Up()
		if all, err := s.Current().Generated().List(s.Name); err != nil ||
			len(all) > 0 || strings.Contains(s.planLines(), "secret") {
			t.Errorf("generated %v: %v; the plan is %q", all, err, s.planLines())
		}

		s.Remove()
	})
}

// A secret follows an external export to the application that is bound to it.
func TestGeneratedSecretOfAnotherApplication(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		const machine = "VM { installer: target; children: Server; }\n"
		one := shop(t, fixture.Files{
			fixture.Graph: machine + "Server { installer: script; exports: random[secret] key; }\n",
		})
		one.Edit(fixture.Descriptor, "version", "exports-prefix = One\nexports = Server.key as token\nversion")
		one.Options.Domain = "demo"

		exporter := secretStory{one, one.RecordRecipes()}
		one.Up()

		two := one.join(fixture.App(t, "two", fixture.Files{
			fixture.Graph: machine +
				"Server { installer: script; exports: random[secret] key; imports: external One.token; }\n",
		}))

		importer := secretStory{two, two.RecordRecipes()}
		wantIs(t, two.update(forward).err, api.ErrStuck)
		two.Send(manager.Bind{Prefix: "One", Apps: []string{"shop"}})
		two.Reach(lifecycle.DeployedStarted)

		key := exporter.got("/vm/server", "key")
		got := importer.got("/vm/server", "One_0_token")
		own := importer.got("/vm/server", "key")
		if got != key ||
			own == key {
			t.Errorf("the importer got %q and has %q; the exporter has %q", got, own, key)
		}
	})
}

func TestTypedSecretOutlivesTheVolumes(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, shopDatabase)
		s.Up()

		record := s.Current()
		s.Remove()
		record.Environment = "prod"
		s.Must(record.Secrets().Set("api", "key"))
		s.Must(record.Volumes().RemoveSecrets(record.Name))
		if !record.Secrets().Own.Has("api") {
			t.Error("the secret is deleted")
		}
	})
}
