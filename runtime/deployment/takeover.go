package deployment

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// Takeover records what the last restore of a deployment found. It is zero if the deployment was never restored.
type Takeover struct {
	Term     target.Term            `json:"term"`
	Machines []manager.FoundMachine `json:"machines,omitempty"`
	Lost     bool                   `json:"lost,omitempty"` // The deployment was restored without its machines.
}

func (t Takeover) forManager() manager.Takeover {
	return manager.Takeover{Count: t.Term.Count(), Machines: t.Machines, Lost: t.Lost}
}

// checkCanTakeOver returns an error if a restored manager would be unable to take over the machines.
func (h Handle) checkCanTakeOver() error {
	provider := h.openProvider(nil)
	defer provider.Close()

	claimer := platform.CapabilitiesOf(provider).Claimer
	switch {
	case claimer == nil:
		return i18n.Errorf("its machines are %s, whose agents only reach the manager that made them", h.Machines)
	case h.Broker != brokers.Embedded || h.Next != nil:
		return i18n.Errorf("its agents use another broker than the embedded one")
	default:
		return claimer.Immovable()
	}
}

// findMachines stores in the record the machines that exist, and a term higher than the terms of all earlier managers.
func (r *restoration) findMachines(ctx context.Context) error {
	const advice i18n.Text = "--without-machines restores all the rest, with nothing deployed"
	term := r.Takeover.Term

	if r.options.WithoutMachines {
		r.Takeover = Takeover{Term: term.Next(), Lost: true}
		return nil
	}

	if err := r.checkCanTakeOver(); err != nil {
		return i18n.Errorf("%w, so they cannot be taken over; %s", err, advice)
	}

	found, highest, problems := r.claimMachines(ctx)
	for _, f := range r.perApplication() {
		app, err := f.StoredApp(f.Name)
		if err != nil {
			return err
		}

		if found == nil &&
			slices.ContainsFunc(app.Statuses, func(st manager.Status) bool { return st.MachineID != "" }) {
			none := i18n.Errorf("none of its machines answers at its targets; if they are gone, %s", advice)
			return errors.Join(append([]error{none}, problems...)...)
		}
	}

	for _, problem := range problems {
		r.addNote("not taken over yet: %v", problem)
	}

	r.Takeover = Takeover{Term: max(term, highest).Next(), Machines: found}
	return nil
}

// claimMachines sends the term of the record to all machines. It returns the machines that answered, and the highest
// term among them.
func (h Handle) claimMachines(
	ctx context.Context,
) (found []manager.FoundMachine, highest target.Term, problems []error) {
	provider := h.openProvider(nil)
	defer provider.Close()

	all, err := h.listMachines(ctx, provider, h.Domain)
	if err != nil {
		problems = append(problems, err)
	}

	claimer := platform.CapabilitiesOf(provider).Claimer
	terms := make([]target.Term, len(all))
	errs := make([]error, len(all))
	var work sync.WaitGroup
	const workers = 8
	slots := make(chan struct{}, workers)
	for n, m := range all {
		slots <- struct{}{}
		work.Go(func() {
			terms[n], errs[n] = claimer.Claim(ctx, m.Spec())
			<-slots
		})
	}

	work.Wait()

	for n, m := range all {
		if errs[n] != nil {
			problems = append(problems, i18n.Errorf("%s: %w", m.Key.Scope, errs[n]))
			continue
		}
		found = append(found, manager.FoundMachine{App: m.Key.App, Path: m.Key.Scope, Gen: m.Key.Gen, ID: m.ID})
		highest = max(highest, terms[n])
	}

	return found, highest, problems
}

// admitAgents gives the agents of a restored deployment access to its new broker.
func (s *Running) admitAgents(ctx context.Context) error {
	if s.Takeover.Term == 0 {
		return nil
	}

	if err := s.manager.Sync(ctx); err != nil {
		return err
	}

	return s.manager.AdmitAgents(ctx)
}

// reportLink records the problem of a machine's link, see platform.Manager.Report. If the machine says that another
// manager has superseded this one, reportLink stores that and stops this manager permanently.
func (s *Running) reportLink(key target.Key, problem error) {
	if !errors.Is(problem, target.ErrSuperseded) {
		s.links.report(key, problem)
		return
	}

	err := s.changeRecord(func(r *Stored) { r.Superseded = true })
	s.log.Warn("the manager ends", "instance", key.Scope, "reason", errors.Join(problem, err))
	s.announce(i18n.Textf("this manager is stopping: %s", target.ErrSuperseded))
	s.RequestLeave()
}

// checkNotSuperseded returns an error if a restored manager has taken over the machines.
func (f Record) checkNotSuperseded() error {
	if !f.Superseded {
		return nil
	}
	return i18n.Errorf("%s is not managed here any more: %w; its old state can be deleted: %s",
		In(f.Name, f.Environment), target.ErrSuperseded, f.Dir)
}
