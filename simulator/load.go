package simulator

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/automation"
	"github.com/roboconf/workbench/runtime/message"
	checks "github.com/roboconf/workbench/runtime/probe"
	"github.com/roboconf/workbench/simulator/property"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
)

// checkFailure is the reason reported for a check that a scenario makes fail.
const checkFailure = "the scenario lets it fail"

// simulatedLoad is a value that a scenario has set for probes to measure. It changes linearly until its duration is
// over.
type simulatedLoad struct {
	scenario.Load
	component string  // component of the instances whose probes measure the load
	from      float64 // value at the time when the load was set
	since     time.Duration
	cured     bool // whether the instance has started since then; see scenario.Load.Curable
}

// polledCheck is a check that runs regularly on the instances of a load.
type polledCheck struct {
	load    *simulatedLoad
	check   checks.Check
	removed bool                     // whether the check is no longer in the probe file
	watches map[string]*checks.Watch // by path
	calm    bool                     // whether the last measurement was reported and raised nothing
	index   int                      // position among the checks of the component
}

// Load sets what probes measure from now on.
func (w *World) Load(s scenario.Load) error {
	w.recordDeed(Deed{Load: s})
	w.addTrace(trace.Entry{Kind: trace.Operation, Words: scenario.Describe(s)})
	w.lastActivity = w.now

	if s.Shared != "" && w.Graph().Component(s.Shared) == nil {
		return w.unknownComponentError(s.Shared)
	}
	if s.Curable && strings.HasPrefix(s.Of, "@") {
		return i18n.Errorf("a restart fixes one instance: write its path")
	}

	for _, load := range w.loads {
		if load.Of == s.Of && load.Name == s.Name {
			load.from = w.totalValue(load)
			load.since = w.now
			load.Load = s
			load.cured = false
			return nil
		}
	}

	component, isComponent := strings.CutPrefix(s.Of, "@")
	if !isComponent {
		i := w.lookupInstance(s.Of)
		if i == nil {
			return i18n.Errorf("there is no such instance")
		}
		component = i.Declared.Component
	}

	if w.Graph().Component(component) == nil {
		return w.unknownComponentError(component)
	}

	load := &simulatedLoad{Load: s, component: component, since: w.now}
	all := Checks(w.Automation().Scripts, component)
	if !slices.ContainsFunc(all, load.measuredBy) {
		return unmeasuredLoadError(load, all)
	}

	w.loads = append(w.loads, load)
	w.updatePolls(load)
	return nil
}

// unknownComponentError returns the error for a name that is not a component, and suggests similar names.
func (w *World) unknownComponentError(name string) error {
	var all []string
	for _, c := range w.Graph().Components() {
		all = append(all, c.Name)
	}

	if similar := near.Names(name, all); len(similar) > 0 {
		return i18n.Errorf("there is no component %s; did you mean %s?", name, strings.Join(similar, " or "))
	}

	return i18n.Errorf("there is no component %s", name)
}

func (load *simulatedLoad) measuredBy(c checks.Check) bool { return c.Quantity() == load.Name }

// unmeasuredLoadError returns the error for a load that no check of its component measures.
func unmeasuredLoadError(load *simulatedLoad, all []checks.Check) error {
	if len(all) == 0 {
		return i18n.Errorf("%s has no probes; for a rate of requests, use roboconf what-if --rate N, "+
			"or else add a probe in probes/%s.measures", load.component, load.component)
	}

	var quantities []string
	for _, c := range all {
		quantities = append(quantities, c.Quantity())
	}

	slices.Sort(quantities)
	return i18n.Errorf("no probe of %s measures %s; they measure %s",
		load.component, load.Name, strings.Join(slices.Compact(quantities), ", "))
}

// updatePolls starts the checks of a load that are not running yet, and stops the checks that are no longer in the
// probe file.
func (w *World) updatePolls(load *simulatedLoad) {
	all := Checks(w.Automation().Scripts, load.component)
	missing := slices.DeleteFunc(slices.Clone(all), func(c checks.Check) bool { return !load.measuredBy(c) })
	for _, p := range w.polls {
		if p.load != load || p.removed {
			continue
		}

		i := slices.Index(missing, p.check)
		p.removed = i < 0
		if !p.removed {
			missing = slices.Delete(missing, i, i+1)
			p.index = slices.Index(all, p.check)
		}
	}

	for _, c := range missing {
		w.polls = append(w.polls, &polledCheck{
			load:    load,
			check:   c,
			index:   slices.Index(all, c),
			watches: map[string]*checks.Watch{},
		})
		w.schedulePoll(len(w.polls) - 1)
	}
}

// Probes returns the probe file of a component (PRB-1), or nil if it has none.
func Probes(scripts []model.Script, component string) *probe.File {
	return automation.Probes(scripts, component)
}

// Checks returns the valid checks of a component.
func Checks(scripts []model.Script, component string) (list []checks.Check) {
	f := Probes(scripts, component)
	if f == nil {
		return nil
	}

	for _, c := range f.Checks() {
		list = append(list, checks.New(c, 0))
	}

	return list
}

func (w *World) schedulePoll(n int) {
	w.queue.push(event{at: w.now + w.polls[n].check.Every, kind: onPoll, arg: uint64(n), idle: true})
}

// loadApplies reports whether an instance measures a load. A load set for its path takes precedence over a load set for
// its component.
func (w *World) loadApplies(load *simulatedLoad, path, component string) bool {
	isForPath := func(o *simulatedLoad) bool { return o.Of == path && o.Name == load.Name && !o.cured }
	if isForPath(load) {
		return true
	}

	return load.Of[0] == '@' && load.component == component && !slices.ContainsFunc(w.loads, isForPath)
}

// hasCurableLoad reports whether an instance has a load that only its restart removes.
func (w *World) hasCurableLoad(path string) bool {
	isCurable := func(load *simulatedLoad) bool { return load.Curable && !load.cured && load.Of == path }
	return slices.ContainsFunc(w.loads, isCurable)
}

// cureLoads removes the curable loads of an instance that has just started.
func (w *World) cureLoads(path string) {
	for _, load := range w.loads {
		if load.Curable && load.Of == path {
			load.cured = true
		}
	}
}

// totalValue returns the current value of a load, before it is shared among instances.
func (w *World) totalValue(load *simulatedLoad) float64 {
	past := w.now - load.since
	if past >= load.Over {
		return load.Value
	}
	return load.from + (load.Value-load.from)*float64(past)/float64(load.Over)
}

// measureLoad returns what a check currently measures for a load.
func (w *World) measureLoad(load *simulatedLoad) checks.Measurement {
	if load.Text != "" {
		return checks.Text(load.Name, load.Text)
	}

	value := w.totalValue(load)
	if load.Shared != "" {
		value /= float64(max(w.countStarted(load.Shared), 1))
	}

	return checks.Number(load.Name, value)
}

// readProbes answers a query with the current loads. A check without a load counts as having run, and raises nothing.
func (w *World) readProbes(e agent.ReadProbes) agent.ProbesRead {
	path := e.Query.Path
	component := ""
	if i := w.lookupInstance(path); i != nil {
		component = i.Declared.Component
	}

	var all []checks.Reading
	for _, p := range w.polls {
		if p.removed || p.check.Event != e.Query.Event || !w.loadApplies(p.load, path, component) {
			continue
		}
		if p.load.Fails {
			return agent.ProbesRead{ID: e.ID, Reason: checkFailure}
		}

		watch := checks.Watch{Check: p.check}
		m := w.measureLoad(p.load)

		if polled := p.watches[path]; polled != nil {
			watch = *polled
		}

		watch.Step(w.clock(), m)
		all = append(all, watch.Reading(m.Value()))
	}

	for _, c := range Checks(w.Automation().Scripts, component) {
		if c.Event == e.Query.Event {
			all = append(all, checks.Reading{Measured: true, Reason: "no load is simulated"})
		}
	}

	r := checks.Combine(e.Query.Event, all)
	return agent.ProbesRead{ID: e.ID, Measured: r.Measured, Holds: r.Holds, Reason: r.Reason}
}

// manyInstances is the number of instances from which agents report only the measurements that matter to a rule. The
// other measurements only feed the values that users see, and would make up most of the events of a day.
const manyInstances = 100

// isRelevantMeasurement reports whether a measurement fails, meets the condition of its check, or has a value that a
// rule reads.
func (w *World) isRelevantMeasurement(p *polledCheck, m checks.Measurement) bool {
	first := checks.Watch{Check: p.check}
	first.Step(w.clock(), m)
	return p.load.Fails || !first.Since.IsZero() || slices.Contains(w.audit.quantities, p.load.Name)
}

// runPoll runs a check on all instances of its load, and schedules the next run.
func (w *World) runPoll(n int) {
	p := w.polls[n]
	if p.removed {
		return
	}

	w.schedulePoll(n)

	m := w.measureLoad(p.load)
	if p.calm && len(w.truth.order) >= manyInstances && !w.isRelevantMeasurement(p, m) {
		return
	}

	p.calm = !p.load.Fails

	if strings.HasPrefix(p.load.Of, "@") {
		for _, i := range w.System().Instances {
			if c := i.Declared.Component; c == p.load.component && w.loadApplies(p.load, i.Path, c) {
				w.measureInstance(p, i, m)
			}
		}
	} else if i := w.lookupInstance(p.load.Of); i != nil && !p.load.cured {
		w.measureInstance(p, &i.Instance, m)
	}
}

// countStarted returns the number of started instances of a component.
func (w *World) countStarted(component string) (count int) {
	for _, i := range w.System().Instances {
		if i.State == lifecycle.DeployedStarted && i.Declared.Component == component {
			count++
		}
	}
	return count
}

// measureInstance passes a measurement to the check of an instance, then passes the report and any event to the agent.
func (w *World) measureInstance(p *polledCheck, i *property.Instance, m checks.Measurement) {
	watch := p.watches[i.Path]
	if watch == nil {
		watch = &checks.Watch{Check: p.check}
		p.watches[i.Path] = watch
	}

	machine := i
	for machine != nil && !machine.Machine {
		machine = machine.Parent
	}

	if machine == nil || i.State != lifecycle.DeployedStarted {
		watch.Pause()
		p.calm = p.calm && !watch.Raised // The end of the condition has yet to be measured.
		return
	}

	c := w.agents[machine.Path]
	if c == nil || c.stateMachine == nil || c.paused {
		return
	}

	before := watch.Raised

	e := checks.Event{}
	raised := false
	if p.load.Fails {
		watch.Pause()
	} else {
		e, raised = watch.Step(w.clock(), m)
	}

	p.calm = p.calm && watch.Since.IsZero() && !watch.Raised

	report := message.ProbeReport{
		Path:     i.Path,
		Check:    p.index,
		Quantity: p.check.Quantity(),
		Value:    m.Value(),
		Holds:    watch.Raised,
		Every:    p.check.Every,
	}

	if p.load.Fails {
		report.Value = ""
		report.Failure = checkFailure
	}

	if !p.check.Gauge {
		report.Event = p.check.Event
	}

	w.stepClient(c, agent.Checked{Report: report})

	if before != watch.Raised && !p.load.Fails {
		var format i18n.Text = "%s ends: %s is %s"
		if watch.Raised {
			format = "%s begins: %s is %s"
		}
		w.addTrace(trace.Entry{
			Kind:  trace.Note,
			Path:  i.Path,
			Words: i18n.Textf(format, p.check.Event, p.check.Name, m.Value()),
		})
	}

	if raised {
		w.stepClient(c, agent.Probed{
			Path:    i.Path,
			Handler: p.check.Handler,
			Event:   e.Name,
			Info:    e.Info,
			Value:   e.Value,
			Once:    p.check.OnChange,
		})
	}
}
