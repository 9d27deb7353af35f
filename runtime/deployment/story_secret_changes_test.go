package deployment_test

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan/deployed"
)

// set stores a secret for the application, deployed or not.
func (s secretStory) set(name, value string) {
	s.t.Helper()
	o, err := deployment.OwnerOf(s.Options.Root, s.Options.Source, s.Options.Environment)
	s.Must(err)
	s.Must(o.Secrets().Set(name, value))
}

func (s secretStory) wantOutdated(paths ...string) {
	s.t.Helper()

	var got []string
	for _, i := range s.Status().Instances {
		if i.Upgrade != "" {
			got = append(got, i.Path)
		}
	}

	slices.Sort(got)
	if !slices.Equal(got, paths) || s.plan(forward).Empty() != (paths == nil) {
		s.t.Errorf("%q are outdated, want %q; the plan is\n%s", got, paths, s.planLines())
	}
}

func TestChangedSecretIsRolledOut(t *testing.T) {
	const service = "run = exec sleep infinity\nready = none\n"
	for name, files := range map[string]fixture.Files{
		"scripts":  nil,
		"services": {"graph/Shop/recipe.properties": service, "graph/Database/recipe.properties": service},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				s := newSecretStory(t, storedDatabase+blogDatabase)
				s.Write(files)
				s.Write(fixture.Files{
					"commands/copy.commands": "replicate /shop as copy\ndeploy and start all /copy\n",
				})
				s.set("db", "first one")
				s.Up()
				s.set("db", "first one")
				s.set("unused", "a")
				s.set("unused", "b")
				s.wantOutdated()

				s.set("db", "second one")
				s.wantOutdated("/db/shop", "/shop/app")
				wantedState(t, s.succeed(forward, 9).lines, "the secret db changed")
				s.wantPassword("second one")
				s.wantOutdated()
				s.wantOnlyOn("second one", "/db", "/shop")

				n := s.recipes.Counts()
				if n["undeploy /db/shop"] > 0 || n["start /db/blog"] > 1 || n["deploy /db/shop"] != 2 {
					t.Errorf("the recipes ran %v", n)
				}

				text, err := deployment.ReadTemplate(s.Source, "")
				s.Must(err)
				if deployed.IsBehind(s.Present(), text.App) {
					t.Error("the deployment differs from its text")
				}

				s.Send(manager.RunCommand{Command: "copy"})
				s.Reach(lifecycle.DeployedStarted, "/copy/app")
				s.wantOutdated()
				s.set("db", "third one")
				s.wantOutdated("/copy/app", "/db/shop", "/shop/app")
				s.succeed(forward, 11)
				wantedState(t, s.got("/copy/app", "Database_0_password"), "third one")
				s.wantOutdated()

				s.Must(s.Current().Secrets().Remove("db"))
				wantIs(t, s.update(forward).err, api.ErrSecrets)
				s.Remove()
			})
		})
	}
}

// The return from a wrong secret leaves alone what still runs with the former one.
func TestWrongSecretStopsItsRollout(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := secretStory{story: shop(t, fixture.Files{
			fixture.Graph: "VM { installer: target; children: Server; }\n" +
				`Server { installer: script; exports: key = "${secret:api}"; }`,
			fixture.Instances: "instance of VM { name: vm; count: 2; instance of Server { name: server; } }\n",
		})}

		s.RecordRecipes()
		s.Write(fixture.Files{"graph/Server/scripts/start.sh": sh(`test "$key" != wrong`)})
		s.set("api", "right")
		s.Up()

		since := s.status("/vm2/server").Since
		s.set("api", "wrong")
		s.Expect("/vm1")
		if s.update(updateOptions{OrBack: true}).err == nil {
			t.Error("the rollout succeeded")
		}

		time.Sleep(10 * time.Minute) // virtual time, for the return and its retries
		synctest.Wait()
		if st := s.status("/vm2/server"); st.State != lifecycle.DeployedStarted || !st.Since.Equal(since) {
			t.Errorf("the second server is %s since %v", st.State, st.Since)
		}

		s.set("api", "mended")
		s.succeed(forward, 4)
		s.wantOutdated()
		s.Remove()
	})
}

func TestSecretOfTheManagerNeedsTrust(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		s := newSecretStory(t, storedDatabase)
		s.Write(fixture.Files{config.PreferencesFile: "mail.password = ${secret:db}\n"})
		s.set("db", "hunter2")
		s.Open()

		needed, ok := errors.AsType[*trust.Needed](s.update(forward).err)
		if !ok || needed.Uses[0].Where != "/db/shop" {
			t.Errorf("got %v", needed)
		}
	})
}

func TestSecretsBelongToOneOwner(t *testing.T) {
	root := filepath.Join(t.TempDir(), "sites")
	owners := []deployment.Owner{
		{Root: root, Name: "shop", Source: "/a", Environment: "prod"},
		{Root: root, Name: "shop", Source: "/a", Environment: "staging"},
		{Root: root, Name: "shop", Source: "/a"},
		{Root: root, Name: "shop", Source: "/b", Environment: "prod"},
		{Root: root, Name: "blog", Source: "/a", Environment: "prod"},
	}

	for _, o := range owners {
		if _, err := o.Secrets().Own.Value("api"); !errors.Is(err, secret.ErrNone) {
			t.Errorf("%v has the secret of another one: %v", o, err)
		}

		if err := o.Secrets().Set("api", "key"); err != nil {
			t.Fatal(err)
		}
	}
}
