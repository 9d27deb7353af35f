package simulatortest_test

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/simulatortest"
)

// find gives the runs of one recipe with their places among all.
func find(list []fixture.Recipe, action, path string) (at []int) {
	for i, r := range list {
		if r.Op == action && r.Path == path {
			at = append(at, i)
		}
	}
	return at
}

// story is the lamp with recipes that record their runs.
type story struct {
	*fixture.Deployment
	recipes fixture.Recorder
}

// awaitRuns waits until the recipes that ran satisfy a condition, and returns them.
func (s *story) awaitRuns(t *testing.T, what string, holds func([]fixture.Recipe) bool) (list []fixture.Recipe) {
	t.Helper()

	s.Events.Until(t, 0, what, func() error {
		list = s.recipes.Runs()
		if !holds(list) {
			return fmt.Errorf("these recipes ran: %v", list)
		}
		return nil
	})

	return list
}

// An application of several machines starts, grows, shrinks, loses its database and gets it back. Each recipe runs once
// for each operation, with the right variables, and in a simulated order (LC-50 to LC-56, PL-35).
func TestStoryOfLamp(t *testing.T) {
	fixture.Run(t, func(t *testing.T) { lamp(t, simulatortest.Lamp(false)) })
}

func TestStoryOfLampWithBrokerRestarts(t *testing.T) {
	fixture.Run(t, func(t *testing.T) { lamp(t, simulatortest.Lamp(true)) })
}

func lamp(t *testing.T, chapters []simulatortest.Chapter) {
	s := &story{Deployment: fixture.New(t, deploymenttest.Sample(t, "lamp"))}
	s.recipes = s.RecordRecipes()
	s.Request()

	for i, c := range chapters {
		if i > 0 { // the first is asked for by Apply
			s.Send(c.Ops...)
		}

		if c.Restart {
			s.awaitRuns(t, "the first recipe", func(list []fixture.Recipe) bool { return len(list) > 0 })
			s.Must(s.Inject("broker restart"))
		}

		c.Await(t, s.Events)

		switch i {
		case 0:
			s.begun(t)
		case 1:
			s.grown(t, lifecycle.DeployedStarted, 3)
		case 2:
			s.grown(t, lifecycle.DeployedStopped, 2)
		}
	}

	s.awaitRuns(t, "HAProxy to have both guest books back", func(list []fixture.Recipe) bool {
		list = slices.DeleteFunc(list, func(r fixture.Recipe) bool { return r.Path != "/front/haproxy" })
		return len(guestBooks(list[len(list)-1])) == 2
	})

	simulatortest.CheckLampRecipes(t, s.recipes)

	moves := simulatortest.Moves(t, s.Events)
	forecast := simulatortest.Simulate(t, "lamp", chapters...)
	if forecast.Recipes {
		moves = simulatortest.RecipeMoves(s.recipes)
	}

	forecast.Check(t, moves)
	s.Remove()
}

// guestBooks returns, by path, the addresses that a recipe of HAProxy was told.
func guestBooks(r fixture.Recipe) map[string]string {
	all := map[string]string{}
	for i := range 10 {
		if path, ok := r.Variables[fmt.Sprintf("GuestBook_%d_name", i)]; ok {
			all[path] = r.Variables[fmt.Sprintf("GuestBook_%d_ip", i)]
		}
	}
	return all
}

// begun checks the variables of the first recipes: HAProxy hears of each guest book, by its start or by an update.
func (s *story) begun(t *testing.T) {
	t.Helper()

	list := s.awaitRuns(t, "HAProxy to know two guest books", func(list []fixture.Recipe) bool {
		return slices.ContainsFunc(list, func(r fixture.Recipe) bool {
			return r.Path == "/front/haproxy" && r.Variables["GuestBook_size"] == "2"
		})
	})

	starts := map[string]int{}
	for i, r := range list {
		if r.Op == "start" {
			starts[r.Path] = i
		}
	}

	if len(starts) != 6 {
		t.Fatalf("started: %v", starts)
	}

	first := guestBooks(list[starts["/front/haproxy"]])
	if updates := find(list, "update", "/front/haproxy"); len(first)+len(updates) != 2 {
		t.Errorf("HAProxy started with %v, then %d updates", first, len(updates))
	}

	for path, ip := range first {
		own := list[starts[path]].Variables["ip"]
		if starts[path] > starts["/front/haproxy"] || ip != own || ip == "" {
			t.Errorf("HAProxy started with %s at %q, which is at %q", path, ip, own)
		}
	}

	database := list[starts["/back/mysql"]].Variables["ip"]
	for _, path := range []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook"} {
		r := list[starts[path]]
		if starts[path] < starts["/back/mysql"] || r.Variables["MySQL_size"] != "1" ||
			r.Variables["MySQL_0_ip"] != database || r.Variables["MySQL_0_port"] != "3306" {
			t.Errorf("%s is not after the database at %s: %v", r, database, r.Variables)
		}
	}
}

// grown holds the update of HAProxy when the third guest book came or went.
func (s *story) grown(t *testing.T, status lifecycle.State, size int) {
	t.Helper()

	about := func(r fixture.Recipe) bool {
		return r.String() == "update /front/haproxy" &&
			r.Variables["ROBOCONF_IMPORT_CHANGED_INSTANCE_PATH"] == "/app3/tomcat/guestbook" &&
			r.Variables["ROBOCONF_UPDATE_STATUS"] == status.String()
	}

	list := s.awaitRuns(t, "the update for the third guest book", func(list []fixture.Recipe) bool {
		return slices.ContainsFunc(list, about)
	})
	update := list[slices.IndexFunc(list, about)]
	third := list[find(list, "start", "/app3/tomcat/guestbook")[0]].Variables["ip"]
	known := guestBooks(update)
	if update.Variables["GuestBook_size"] != fmt.Sprint(size) || len(known) != size ||
		update.Variables["ROBOCONF_IMPORT_CHANGED_COMPONENT"] != "GuestBook" ||
		update.Variables["ROBOCONF_IMPORT_CHANGED_ip"] != third ||
		update.Variables["ROBOCONF_IMPORT_CHANGED_port"] != "8080" {
		t.Errorf("HAProxy is told of %s %s: %v", third, status, update.Variables)
	}

	if ip, there := known["/app3/tomcat/guestbook"]; there != (size == 3) || (there && ip != third) {
		t.Errorf("HAProxy knows %v after %s", known, status)
	}
}

// A broker restarts while everything starts, then at rest. What is requested while it is stopped is done once.
func TestScenarioOfABroker(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		text, err := os.ReadFile("testdata/broker.scenario")
		d := fixture.New(t, deploymenttest.Sample(t, "lamp"))
		d.Must(err)

		story, err := scenario.Parse("broker.scenario", string(text))
		d.Must(err)
		d.Open()
		plan, err := d.Plan(t.Context())
		d.Must(err)
		d.Must(d.Create(t.Context(), plan))

		w := simulator.New(load.Dir(os.DirFS(d.Source), load.Options{}, nil).App, simulator.Options{Seed: 1})
		if failed := w.Tell(story).Failed; len(failed) > 0 {
			t.Errorf("in the simulation: %q", failed)
		}

		failed, err := player.Play(t.Context(), story, d.Running, player.Options{OnStep: func(string) {}})
		if err != nil || len(failed) > 0 {
			t.Errorf("in the deployment: %q, %v", failed, err)
		}

		d.Events.Sync(t) // it fails for a machine with a problem
		d.Remove()
	})
}
