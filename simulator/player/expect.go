package player

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// checkFor returns a function whose error says how the application differs from what a step expects. It returns an
// error itself if the step cannot be checked on a real application.
func (p *play) expectation(s scenario.Step) (check func() error, err error) {
	switch s := s.(type) {
	case scenario.Expect:
		return func() error { return p.inState(s) }, nil

	case scenario.ExpectGone:
		return func() error {
			if _, there := p.status(s.Path); there {
				return i18n.Errorf("it is still there")
			}
			return nil
		}, nil

	case scenario.ExpectRuns:
		if s.Op == lifecycle.Update || s.Op == lifecycle.Initialize {
			return nil, i18n.Errorf("a manager does not hear of that: only the simulation can count it")
		}
		return func() error { return p.ran(s) }, nil

	case scenario.ExpectImports:
		return func() error { return p.hasImports(s) }, nil

	case scenario.ExpectQuiet:
		return func() error {
			if n := p.count(func() int { return p.moves }); n > 0 {
				return final{i18n.Errorf("there were %d moves", n)}
			}
			return nil
		}, nil

	case scenario.ExpectSteady:
		return nil, i18n.Errorf("it needs a load that stays the same: only a simulation can set one")

	case scenario.ExpectBounded, scenario.ExpectRecovered, scenario.ExpectInvariants, scenario.ExpectData,
		scenario.ExpectAtMost, scenario.ExpectCommands, scenario.ExpectEffects, scenario.ExpectRule,
		scenario.ExpectNoRepair, scenario.ExpectSchedules, scenario.ExpectRollout:
		return nil, i18n.Errorf("only a simulation follows what rules and schedules cause")

	case scenario.ExpectAtLeast:
		return func() error { return p.hasAtLeast(s) }, nil

	case scenario.ExpectRefused:
		return func() error {
			if p.count(func() int { return p.refused }) == 0 {
				return i18n.Errorf("nothing was refused")
			}
			return nil
		}, nil
	}

	return nil, i18n.Errorf("%T is no step that is known here", s)
}

// readLocked returns the result of read, which it calls with mu held.
func (p *play) count(what func() int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return what()
}

func (p *play) status(path string) (manager.Status, bool) {
	for _, st := range p.app.Statuses() {
		if st.Path == path {
			return st, true
		}
	}
	return manager.Status{}, false
}

func (p *play) inState(s scenario.Expect) error {
	switch st, there := p.status(s.Path); {
	case !there:
		return i18n.Errorf("there is no such instance")
	case st.State != s.State:
		return i18n.Errorf("it is %s", st.State)
	}
	return nil
}

func (p *play) hasAtLeast(s scenario.ExpectAtLeast) error {
	n := 0
	for _, st := range p.app.Statuses() {
		if st.Component == s.Component && st.State == lifecycle.DeployedStarted && st.Unreachable == nil {
			n++
		}
	}

	if n < s.Count {
		return i18n.Errorf("%d are started", n)
	}

	return nil
}

func (p *play) ran(s scenario.ExpectRuns) error {
	switch n := p.count(func() int { return p.runs[run{s.Path, s.Op}] }); {
	case n > s.Times:
		return final{i18n.Errorf("it ran %d times", n)}
	case n < s.Times:
		return i18n.Errorf("it ran %d times", n)
	}
	return nil
}

func (p *play) hasImports(s scenario.ExpectImports) error {
	st, there := p.status(s.Path)
	if !there {
		return i18n.Errorf("there is no such instance")
	}

	n := 0
	for _, i := range st.Imports {
		if i.Prefix == s.Prefix {
			n++
		}
	}

	if n != s.Count {
		return i18n.Errorf("it holds %d", n)
	}

	return nil
}
