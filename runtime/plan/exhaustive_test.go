package plan_test

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// puzzle is a small random change. Its exhaustive search shares no code with the planner: it stops and starts single
// instances, also unchanged ones, in every order.
type puzzle struct {
	pieces []piece
	lines  []rollout.Line
}

// piece is an instance on a machine of its own. The arrays are for the old and the new release.
type piece struct {
	component      string
	facet, changes bool
	exists         [2]bool
	imports        [2]string
}

// position has the release of each instance, and whether it runs.
type position [6]struct {
	release int
	runs    bool
}

func newPuzzle(chance *rand.Rand) (z puzzle) {
	types := []string{"F"}
	for len(z.pieces) < 6 && (len(types) < 3 || chance.IntN(5) > 0) {
		kind := chance.IntN(6)
		p := piece{
			component: fmt.Sprint("C", len(types)), facet: chance.IntN(2) == 0, changes: kind > 0,
			exists: [2]bool{kind != 1, kind != 2},
		}

		for release := range 2 {
			if k := chance.IntN(2*len(z.pieces) + 1); k < len(z.pieces) && z.pieces[k].exists[release] {
				p.imports[release] = z.pieces[k].component
			}
		}

		if !p.changes {
			p.imports[1] = p.imports[0]
		}

		types = append(types, p.component)
		z.pieces = append(z.pieces, slices.Repeat([]piece{p}, min(1+chance.IntN(3), 6-len(z.pieces)))...)
	}

	subject := func(ages int) rollout.Subject {
		age := []rollout.Age{rollout.AnyAge, rollout.Old, rollout.New}[chance.IntN(ages)]
		return rollout.Subject{Age: age, Type: types[max(0, chance.IntN(len(types)+1)-1)]}
	}

	for range 10 {
		l := rollout.Line{
			Kind:    rollout.Kind(1 + chance.IntN(4)),
			Subject: subject(1),
			Amount:  rollout.Amount{N: 1 + chance.IntN(4)},
		}

		if l.Kind >= rollout.NeverWith {
			l.Subject = subject(3)
			l.Other = subject(3)
		}

		// An instance cannot wait for itself.
		circular := l.Kind == rollout.NeverWithout && slices.ContainsFunc(z.pieces, func(p piece) bool {
			return p.is(l.Subject.Type) && p.is(l.Other.Type)
		})
		if one := []rollout.Line{l}; !circular && z.valid(z.all(0), one) && z.valid(z.all(1), one) &&
			len(rollout.Of([]model.Script{{Name: model.RolloutFile, Text: l.String()}})) == 1 {
			z.lines = append(z.lines, l)
		}
	}

	return z
}

func (p piece) is(typ string) bool { return p.component == typ || (typ == "F" && p.facet) }

func (z puzzle) all(release int) (at position) {
	for k, p := range z.pieces {
		at[k].runs = p.exists[release]
		if p.changes {
			at[k].release = release
		}
	}
	return at
}

func (z puzzle) count(at position, s rollout.Subject) (n int) {
	for k, p := range z.pieces {
		if at[k].runs && p.is(s.Type) &&
			(s.Age == rollout.AnyAge || (p.changes && (s.Age == rollout.New) == (at[k].release == 1))) {
			n++
		}
	}
	return n
}

func (z puzzle) valid(at position, lines []rollout.Line) bool {
	for k, p := range z.pieces {
		needed := p.imports[at[k].release]
		if at[k].runs &&
			(!p.exists[at[k].release] || (needed != "" && z.count(at, rollout.Subject{Type: needed}) == 0)) {
			return false
		}
	}

	applies := func(s rollout.Subject) bool {
		return s.Age == rollout.AnyAge ||
			slices.ContainsFunc(z.pieces, func(p piece) bool { return p.is(s.Type) && p.changes })
	}

	return !slices.ContainsFunc(lines, func(l rollout.Line) bool {
		a := z.count(at, l.Subject)
		b := z.count(at, l.Other)
		broken := []bool{a < l.Amount.N, a > l.Amount.N, a > 0 && b > 0, a > 0 && b == 0}
		return broken[l.Kind-1] && applies(l.Subject) && applies(l.Other)
	})
}

func (z puzzle) solvable(lines []rollout.Line) bool {
	seen := map[position]bool{}
	var visit func(at position) bool
	visit = func(at position) bool {
		if seen[at] {
			return false
		}

		seen[at] = true

		if !z.valid(at, lines) {
			return false
		}

		for k, p := range z.pieces {
			toggled := at
			upgraded := at
			toggled[k].runs = !at[k].runs
			upgraded[k].release = 1
			if at == z.all(1) || (p.changes && !at[k].runs && visit(upgraded)) || visit(toggled) {
				return true
			}
		}

		return false
	}

	return visit(z.all(0))
}

// files returns one of the releases.
func (z puzzle) files(release int) plan.Want {
	components := []*model.Component{fsmtest.Component("VM target")}
	var tree, recipes, text []string
	for k, p := range z.pieces {
		tree = append(tree, fmt.Sprintf("/%d VM", k))
		if p.exists[release] {
			tree = append(tree, fmt.Sprintf("/%d/x %s", k, p.component))
		}

		if k > 0 && z.pieces[k-1] == p {
			continue
		}

		c := fsmtest.Component(strings.TrimSuffix(p.component+" exports ip imports "+p.imports[release]+".ip",
			" imports .ip"))
		if p.facet {
			c.Facets = []model.Ref{{Name: "F"}}
		}

		components[0].Children = append(components[0].Children, model.Ref{Name: c.Name})
		components = append(components, c)
		recipes = append(recipes, fmt.Sprintf("%s/files/code=%d", c.Name, z.all(release)[k].release))
	}

	for _, l := range z.lines {
		text = append(text, l.String())
	}

	app := &model.Application{
		Graph:     model.NewGraph(components, []*model.Facet{{Name: "F"}}),
		Instances: fsmtest.Tree(tree...),
	}

	return withLines(plan.Want{App: app, Recipes: files(recipes...), Start: true, Resume: true}, text...)
}

func withLines(w plan.Want, lines ...string) plan.Want {
	w.App.Rollout = true
	w.App.Scripts = append(w.App.Scripts, model.Script{Name: model.RolloutFile, Text: strings.Join(lines, "\n")})
	return w
}

// The planner has a plan exactly if some order exists. Its plans keep the invariants on the state machines, in a random
// order of messages. Its conflicts have the fewest lines.
func TestPlannerAgreesWithExhaustiveSearch(t *testing.T) {
	count := 5000
	answers := map[bool]int{}

	if testing.Short() {
		count = 300
	}

	seeds := []int{26437} // it has failed
	for seed := range count {
		seeds = append(seeds, seed)
	}

	for _, seed := range seeds {
		chance := rand.New(rand.NewPCG(uint64(seed), 0))
		if z := newPuzzle(chance); z.lines != nil {
			answers[z.solvable(z.lines)]++
			if problem := z.check(chance); problem != "" {
				t.Errorf("seed %d: %v %q\n%s", seed, z.pieces, z.lines, problem)
			}
		}
	}

	t.Logf("%d have an order, %d none",
		answers[true], answers[false])
	if min(answers[true], answers[false]) < count/10 {
		t.Error("one of the answers is too rare")
	}
}

func (z puzzle) check(chance *rand.Rand) (problem string) {
	old := z.files(0)
	b := fsmtest.New(old.App)
	b.Do(manager.SetRecipes{Recipes: old.Recipes})
	b.Do(manager.DeployAndStart{})
	settle(b)

	p := plan.Make(z.files(1), have(b, nil))
	if c := p.Conflict; c != nil {
		if z.solvable(c.Lines) {
			return i18n.Textf("there is an order, but %s", c.Headline()).String()
		}

		for set := range uint(1) << len(z.lines) {
			var fewer []rollout.Line
			for rest := set; rest != 0; rest &= rest - 1 {
				fewer = append(fewer, z.lines[bits.TrailingZeros(rest)])
			}

			if len(fewer) == len(c.Lines)-1 && !z.solvable(fewer) {
				return fmt.Sprintf("%q conflict already, but %s", fewer, c.Headline())
			}
		}

		return ""
	}

	at := z.all(0)
	b.Next = chance.IntN
	b.Recipe = func(r agent.Run) agent.Ended {
		i := &at[r.View.Path[1]-'0']
		switch {
		case len(r.Files()) > 0:
			i.release = int(r.Files()[0].SHA256[0] - '0')
		case r.Op == lifecycle.Undeploy:
			i.release = 1
		case r.Op == lifecycle.Start, r.Op == lifecycle.Stop:
			i.runs = r.Op == lifecycle.Start
		}

		if !z.valid(at, z.lines) && problem == "" {
			problem = fmt.Sprintf("%s %s leads to %v\n%s", r.Op, r.View.Path, at, p)
		}

		return agent.Ended{}
	}

	b.Do(p.Rollout())
	settle(b)
	if r := b.Manager.Rollout(fsmtest.App); r.State != manager.RolloutDone || at != z.all(1) {
		return fmt.Sprintf("it ends %s at %v: %s\n%s", r.State, at, r.Reason, p)
	}

	return problem
}
