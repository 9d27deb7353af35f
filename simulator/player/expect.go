package player

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/scenario"
)

// checkFor returns a function whose error says how the application differs from what a step expects. It returns an
// error itself if the step cannot be checked on a real application.
func (p *playback) checkFor(s scenario.Step) (check func() error, err error) {
	switch s := s.(type) {
	case scenario.Expect:
		return func() error { return p.checkState(s) }, nil

	case scenario.ExpectGone:
		return func() error {
			if _, there := p.findStatus(s.Path); there {
				return i18n.Errorf("it is still there")
			}
			return nil
		}, nil

	case scenario.ExpectRuns:
		if s.Op == lifecycle.Update || s.Op == lifecycle.Initialize {
			return nil, i18n.Errorf("a manager does not hear of that: only the simulation can count it")
		}
		return func() error { return p.checkRuns(s) }, nil

	case scenario.ExpectImports:
		return func() error { return p.checkImports(s) }, nil

	case scenario.ExpectQuiet:
		return func() error {
			if n := p.readLocked(func() int { return p.moves }); n > 0 {
				return finalError{i18n.Errorf("there were %d moves", n)}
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
		return func() error { return p.checkAtLeast(s) }, nil

	case scenario.ExpectRefused:
		return func() error {
			if p.readLocked(func() int { return p.refused }) == 0 {
				return i18n.Errorf("nothing was refused")
			}
			return nil
		}, nil
	}

	return nil, i18n.Errorf("%T is no step that is known here", s)
}

// readLocked returns the result of read, which it calls with mu held.
func (p *playback) readLocked(read func() int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return read()
}

func (p *playback) findStatus(path string) (manager.Status, bool) {
	for _, st := range p.app.Statuses() {
		if st.Path == path {
			return st, true
		}
	}
	return manager.Status{}, false
}

func (p *playback) checkState(s scenario.Expect) error {
	switch st, there := p.findStatus(s.Path); {
	case !there:
		return i18n.Errorf("there is no such instance")
	case st.State != s.State:
		return i18n.Errorf("it is %s", st.State)
	}
	return nil
}

func (p *playback) checkAtLeast(s scenario.ExpectAtLeast) error {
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

func (p *playback) checkRuns(s scenario.ExpectRuns) error {
	switch n := p.readLocked(func() int { return p.runs[recipeRun{s.Path, s.Op}] }); {
	case n > s.Times:
		return finalError{i18n.Errorf("it ran %d times", n)}
	case n < s.Times:
		return i18n.Errorf("it ran %d times", n)
	}
	return nil
}

// checkImports returns an error unless the instance exists and has exactly the expected number of imports with the
// prefix.
func (p *playback) checkImports(s scenario.ExpectImports) error {
	st, there := p.findStatus(s.Path)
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
