package simulatortest_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/player"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

const comparedGraph = `VM {
	installer: target;
	children: Store, Logic, Page, Job;
}
Store {
	installer: script;
	exports: ip;
	children: Job;
}
Logic {
	installer: script;
	imports: Store.ip;
	exports: ip;
}
Page {
	installer: script;
	imports: Logic.ip (optional);
}
Job {
	installer: script;
}
`

// TestAsSimulated plays random stories in the simulation and in a deployment. After each step both managers know the
// same of every instance: its state and its imports. The instances of a machine start in the same order.
func TestAsSimulated(t *testing.T) {
	t.Parallel()
	for _, seed := range seed.List(t, 8) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) { compare(t, seed) })
		})
	}
}

// comparison is one story, simulated and real.
type comparison struct {
	simulated *simulator.World
	real      *fixture.Deployment
	machines  []string
	paths     []string // of what runs on them
}

func compare(t *testing.T, seed uint64) {
	chance := rand.New(rand.NewPCG(seed, 0))
	c := &comparison{}
	c.real = fixture.New(t, c.write(t, chance))
	o := &c.real.Options
	o.Durations = player.Durations
	result := load.Dir(os.DirFS(o.Source), load.Options{}, nil)

	text, err := os.ReadFile(filepath.Join(o.Source, ".roboconf", "profile"))
	if err != nil {
		t.Fatal(err)
	}

	lasts, err := profile.Parse("profile", string(text))
	if err != nil {
		t.Fatal(err)
	}

	c.simulated = simulator.New(result.App, simulator.Options{Seed: seed, Profile: lasts})
	c.real.Open()
	c.real.Expect("/") // failures are compared, by the states that they cause

	ctx := t.Context()
	changes, err := c.real.Plan(ctx)
	if err == nil {
		err = c.real.Create(ctx, changes)
	}

	if err != nil {
		t.Fatal(err)
	}

	steps := []string{"deploy all"}
	for range 3 {
		steps = append(steps, c.step(chance))
	}

	defer func() {
		if t.Failed() {
			t.Logf("the instances:\n%s\nthe story:\n%s", application(o.Source), strings.Join(steps, "\nsettle\n"))
		}
	}()

	for i, step := range steps {
		c.play(t, step)
		if i == 0 {
			c.sameOrder(t)
		}
	}

	c.real.Remove()
}

// write makes an application of two or three machines by chance.
func (c *comparison) write(t *testing.T, chance *rand.Rand) (dir string) {
	t.Helper()

	var text strings.Builder
	for m := range 2 + chance.IntN(2) {
		machine := fmt.Sprint("/m", m+1)
		c.machines = append(c.machines, machine)
		fmt.Fprintf(&text, "instance of VM {\n\tname: %s;\n", machine[1:])

		for n := range 1 + chance.IntN(3) {
			kind := []string{"Store", "Logic", "Page", "Job"}[chance.IntN(4)]
			name := fmt.Sprint(strings.ToLower(kind), n)
			c.paths = append(c.paths, machine+"/"+name)
			fmt.Fprintf(&text, "\tinstance of %s {\n\t\tname: %s;\n", kind, name)
			if kind == "Store" && chance.IntN(2) == 0 {
				c.paths = append(c.paths, machine+"/"+name+"/job")
				text.WriteString("\t\tinstance of Job {\n\t\t\tname: job;\n\t\t}\n")
			}
			text.WriteString("\t}\n")
		}

		text.WriteString("}\n")
	}

	return fixture.App(t, "compared", fixture.Files{
		fixture.Graph: comparedGraph, fixture.Instances: text.String(),
		".roboconf/profile": fmt.Sprintf("* * %dms..300ms\nJob start 400ms\n", chance.IntN(200)),
	})
}

func application(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, "instances", "main.instances")) // it was written above
	return string(text)
}

// step draws something to do or to break. What is refused must be refused in both.
func (c *comparison) step(chance *rand.Rand) string {
	pick := func(list []string) string { return list[chance.IntN(len(list))] }

	if chance.IntN(2) == 0 {
		return pick([]string{"start ", "stop ", "undeploy "}) + pick(c.paths)
	}

	return pick([]string{
		"halt ", "kill ", "crash ", "pause ", "partition ", "destroy ", "reset ", "heal ",
		"undeploy ", "deploy all ", "slow ",
	}) + pick(c.machines)
}

// play plays a step in both, then holds what their managers know against each other.
func (c *comparison) play(t *testing.T, line string) {
	t.Helper()

	if strings.HasPrefix(line, "slow ") {
		line += " x2"
	}

	story, err := scenario.Parse("", line+"\nsettle")
	if err != nil {
		t.Fatal(err)
	}

	predicted := c.simulated.Tell(story).Failed

	if path, resets := strings.CutPrefix(line, "reset "); resets && c.hasMachine(path) { // links are sockets
		c.real.Memory.At(c.real.Address).CutOff(bus.Identity{Domain: c.real.Domain, App: c.real.Name, Scope: path})
		story, _ = scenario.Parse("", "settle")
	}

	options := player.Options{Quiet: 5 * time.Second, OnStep: func(string) {}}
	failed, err := player.Play(t.Context(), story, c.real.Running, options)
	if err != nil {
		t.Fatal(err)
	}
	if len(failed) != len(predicted) {
		t.Fatalf("%s: in vain is %q, simulated %q", line, failed, predicted)
	}

	want := known(c.simulated.Statuses())
	c.real.Events.Until(t, 0, "the simulated states after "+line, func() error {
		if got := known(c.real.Statuses()); !slices.Equal(got, want) {
			return fmt.Errorf("the manager knows\n%s\nsimulated\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		return nil
	})
}

// known says what a manager knows of each instance, a line each.
func known(all []manager.Status) (lines []string) {
	for _, s := range all {
		var imports []string
		for _, i := range s.Imports {
			imports = append(imports, i.Prefix+" from "+i.Path)
		}
		slices.Sort(imports)
		lines = append(lines, fmt.Sprintf("%s %s %s", s.Path, s.State.Word(), strings.Join(imports, ", ")))
	}

	return lines
}

// sameOrder checks the order in which the instances of a machine started, unless imports make it depend on others.
func (c *comparison) sameOrder(t *testing.T) {
	t.Helper()

	var predicted []string
	for e := range c.simulated.Trace().Since(0) {
		if e.Kind == trace.State && e.To == lifecycle.DeployedStarted.String() {
			predicted = append(predicted, e.Path)
		}
	}

	c.real.Events.Sync(t)
	var started []string
	for _, e := range c.real.Events.Since(0) {
		if e.What == feed.Changed && e.From != e.To && e.To == lifecycle.DeployedStarted {
			started = append(started, e.Path)
		}
	}

	for _, machine := range c.machines {
		on := func(list []string) []string {
			elsewhere := func(path string) bool { return !strings.HasPrefix(path, machine+"/") }
			return slices.DeleteFunc(slices.Clone(list), elsewhere)
		}

		imports := func(path string) bool { return strings.Contains(path, "logic") || strings.Contains(path, "page") }
		if slices.ContainsFunc(on(c.paths), imports) {
			continue
		}

		got := on(started)
		want := on(predicted)
		if !slices.Equal(got, want) {
			t.Errorf("on %s start %v, simulated %v", machine, got, want)
		}
	}
}

func (c *comparison) hasMachine(path string) bool {
	return slices.ContainsFunc(c.real.Infra.Machines(), func(m target.Machine) bool { return m.Key.Scope == path })
}
