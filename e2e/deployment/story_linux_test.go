//go:build e2e

package deployment_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/wait"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/simulatortest"
)

// recordingRecipe is a recipe that appends its action, its path, what it exports and imports to a file, in one write.
const recordingRecipe = `#!/bin/bash
line="%s $ROBOCONF_INSTANCE_PATH"
for name in $(compgen -e); do
	case $name in
	ip|port|Tomcat_*|MySQL_*|ROBOCONF_UPDATE_STATUS|ROBOCONF_IMPORT_CHANGED_*) line+=$'\t'"$name=${!name}" ;;
	esac
done
printf '%%s\n' "$line" >>'%s'
`

// told returns the file to which recipes write.
func (s *story) told() string { return filepath.Join(s.dir, "recipes.out") }

// recounted prepares the deployment of a sample whose recipes only write down what they were told.
func recounted(t *testing.T, sample string, broker brokers.Choice) *story {
	t.Helper()
	s := newStory(t, deploymenttest.Sample(t, sample))
	s.options.Broker, s.options.Recipes = broker, deployment.Run
	scripts, err := filepath.Glob(filepath.Join(s.options.Source, "graph", "*", "scripts", "*.sh"))
	if err != nil || len(scripts) == 0 {
		t.Fatalf("%d recipes, %v", len(scripts), err)
	}
	for _, file := range scripts {
		action := strings.TrimSuffix(filepath.Base(file), ".sh")
		if err := os.WriteFile(file, fmt.Appendf(nil, recordingRecipe, action, s.told()), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// run is one run of a recipe as it told it.
type run struct {
	action, path string
	told         map[string]string
}

func (r run) String() string { return r.action + " " + r.path }

func (s *story) runs(t *testing.T) (list []run) {
	t.Helper()
	text, err := os.ReadFile(s.told())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		parts := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		action, path, _ := strings.Cut(parts[0], " ")
		r := run{action, path, map[string]string{}}
		for _, p := range parts[1:] {
			name, value, _ := strings.Cut(p, "=")
			r.told[name] = value
		}
		list = append(list, r)
	}
	return list
}

// find gives the runs of one recipe with their places among all.
func find(list []run, action, path string) (at []int) {
	for i, r := range list {
		if r.action == action && r.path == path {
			at = append(at, i)
		}
	}
	return at
}

// awaitRuns waits until the recipes that ran satisfy a condition, and returns them.
func (s *story) awaitRuns(t *testing.T, what string, holds func([]run) bool) (list []run) {
	t.Helper()
	check := func() error {
		if list = s.runs(t); !holds(list) {
			return fmt.Errorf("these recipes ran: %v", list)
		}
		return nil
	}
	if s.isOpen {
		s.events.Until(t, 0, what, check)
	} else {
		wait.Until(t, what, check)
	}
	return list
}

// chapters are: start, a third Tomcat, without it, the database stops, starts again.
var chapters = []simulatortest.Chapter{
	simulatortest.Start,
	{
		Ops:   []manager.Op{manager.Replicate{Path: "/app1", Name: "app3"}, manager.DeployAndStart{Path: "/app3"}},
		State: lifecycle.DeployedStarted,
	},
	{
		Ops:   []manager.Op{manager.Request{Path: "/app3/tomcat", State: lifecycle.NotDeployed}},
		State: lifecycle.NotDeployed, Paths: []string{"/app3/tomcat", "/app3/tomcat/guestbook"},
	},
	{Ops: []manager.Op{manager.Request{Path: "/app3", State: lifecycle.NotDeployed}}, State: lifecycle.NotDeployed, Paths: []string{"/app3"}},
	{Ops: []manager.Op{manager.Remove{Path: "/app3"}}, Gone: "/app3"},
	{
		Ops:   []manager.Op{manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped}},
		State: lifecycle.Unresolved, Paths: []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook"},
	},
	{Ops: []manager.Op{manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStarted}}, State: lifecycle.DeployedStarted},
}

// A real application of several machines starts, grows, shrinks, loses its database and gets it back. Each
// recipe runs once for each operation, with the right words, and what moves is what the simulation says, up to timing (LC-50 to LC-56, PL-35).
func TestStoryOfLamp(t *testing.T) {
	t.Parallel()
	eachBroker(t, func(t *testing.T, broker brokers.Choice) { lamp(t, broker, chapters) })
}

func lamp(t *testing.T, broker brokers.Choice, chapters []simulatortest.Chapter) {
	s := recounted(t, "lamp", broker)
	s.open(t)
	for i, c := range chapters {
		if i > 0 { // the first is asked for by Apply
			for _, op := range c.Ops {
				s.do(t, op)
			}
		}
		if c.Restart {
			s.awaitRuns(t, "the first recipe", func(list []run) bool { return len(list) > 0 })
			s.broken(t, "broker restart")
		}
		s.finish(t, c)
		switch i {
		case 0:
			s.begun(t)
		case 1:
			s.grown(t, lifecycle.DeployedStarted, 3)
		case 2:
			s.grown(t, lifecycle.DeployedStopped, 2)
		}
	}
	s.counted(t)
	moves := s.allMoves(t)
	forecast := simulatortest.Simulate(t, "lamp", chapters...)
	if forecast.Recipes {
		moves = s.acts(t)
	}
	forecast.Check(t, moves)
	s.down(t)
}

// tomcats gives, by path, the addresses that a recipe of HAProxy was told.
func (r run) tomcats() map[string]string {
	all := map[string]string{}
	for i := range 10 {
		if path, ok := r.told[fmt.Sprintf("Tomcat_%d_name", i)]; ok {
			all[path] = r.told[fmt.Sprintf("Tomcat_%d_ip", i)]
		}
	}
	return all
}

// begun holds what recipes were told while everything started: HAProxy hears of each Tomcat, by its start or by an update.
func (s *story) begun(t *testing.T) {
	t.Helper()
	list := s.awaitRuns(t, "HAProxy to know two Tomcats", func(list []run) bool {
		last := slices.IndexFunc(list, func(r run) bool { return r.path == "/front/haproxy" && r.told["Tomcat_size"] == "2" })
		return last >= 0
	})
	starts := map[string]int{}
	for i, r := range list {
		if r.action == "start" {
			starts[r.path] = i
		}
	}
	if len(starts) != 6 {
		t.Fatalf("started: %v", starts)
	}
	first := list[starts["/front/haproxy"]].tomcats()
	if updates := find(list, "update", "/front/haproxy"); len(first)+len(updates) != 2 {
		t.Errorf("HAProxy started with %v, then %d updates", first, len(updates))
	}
	for path, ip := range first {
		if own := list[starts[path]].told["ip"]; starts[path] > starts["/front/haproxy"] || ip != own || ip == "" {
			t.Errorf("HAProxy started with %s at %q, which is at %q", path, ip, own)
		}
	}
	database := list[starts["/back/mysql"]].told["ip"]
	for _, path := range []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook"} {
		r := list[starts[path]]
		if starts[path] < starts["/back/mysql"] || r.told["MySQL_size"] != "1" || r.told["MySQL_0_ip"] != database || r.told["MySQL_0_port"] != "3306" {
			t.Errorf("%s is not after the database at %s: %v", r, database, r.told)
		}
	}
}

// grown holds the update of HAProxy when the third Tomcat came or went.
func (s *story) grown(t *testing.T, status lifecycle.State, size int) {
	t.Helper()
	about := func(r run) bool {
		return r.String() == "update /front/haproxy" && r.told["ROBOCONF_IMPORT_CHANGED_INSTANCE_PATH"] == "/app3/tomcat" &&
			r.told["ROBOCONF_UPDATE_STATUS"] == status.String()
	}
	list := s.awaitRuns(t, "the update for the third Tomcat", func(list []run) bool { return slices.ContainsFunc(list, about) })
	update := list[slices.IndexFunc(list, about)]
	third := list[find(list, "start", "/app3/tomcat")[0]].told["ip"]
	known := update.tomcats()
	if update.told["Tomcat_size"] != fmt.Sprint(size) || len(known) != size || update.told["ROBOCONF_IMPORT_CHANGED_COMPONENT"] != "Tomcat" ||
		update.told["ROBOCONF_IMPORT_CHANGED_ip"] != third || update.told["ROBOCONF_IMPORT_CHANGED_port"] != "8080" {
		t.Errorf("HAProxy is told of %s %s: %v", third, status, update.told)
	}
	if ip, there := known["/app3/tomcat"]; there != (size == 3) || there && ip != third {
		t.Errorf("HAProxy knows %v after %s", known, status)
	}
}

// counted holds how often each recipe ran in all chapters.
func (s *story) counted(t *testing.T) {
	t.Helper()
	want := map[string]int{}
	for _, path := range []string{"/front/haproxy", "/app1/tomcat", "/app2/tomcat", "/app3/tomcat", "/back/mysql"} {
		want["deploy "+path], want["start "+path] = 1, 1
	}
	for _, path := range []string{"/app1/tomcat/guestbook", "/app2/tomcat/guestbook"} {
		want["deploy "+path], want["start "+path], want["stop "+path] = 1, 2, 1
	}
	want["start /back/mysql"], want["stop /back/mysql"] = 2, 1
	want["stop /app3/tomcat"], want["undeploy /app3/tomcat"] = 1, 1
	// What is in a server goes with it, without recipes of its own (lifecycle.md 4, step 3 of stop and of undeploy).
	want["deploy /app3/tomcat/guestbook"], want["start /app3/tomcat/guestbook"] = 1, 1
	got := map[string]int{}
	list := s.runs(t)
	for _, r := range list {
		got[r.String()]++
	}
	// One for each Tomcat that came or went after it started; begun holds how many were there.
	if first := list[find(list, "start", "/front/haproxy")[0]].tomcats(); len(first) > 0 {
		want["update /front/haproxy"] = 2 - len(first) + 2
	}
	for _, name := range slices.Sorted(maps.Keys(got)) {
		if want[name] != got[name] {
			t.Errorf("%s ran %d times, want %d", name, got[name], want[name])
		}
	}
	for name, n := range want {
		if got[name] == 0 {
			t.Errorf("%s never ran, want %d", name, n)
		}
	}
}
