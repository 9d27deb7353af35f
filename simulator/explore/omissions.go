package explore

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/simulator"
)

// uncheckedKinds returns the kinds of harm that no story can show, each with the reason.
func (s *subject) uncheckedKinds() map[Kind]i18n.Text {
	reasons := map[Kind]i18n.Text{}
	if !slices.ContainsFunc(rollout.Of(s.app.Scripts), simulator.Standing) {
		reasons[Invariant] = "no line of the rollout file holds between rollouts"
	}

	if len(s.stateful) == 0 {
		reasons[Data] = "no component is known to keep data; name them with --stateful"
	}

	if len(s.rules)+len(s.jobs) == 0 {
		for _, kind := range []Kind{Flapping, Growth, Invariant, Effect, Scaling} {
			reasons[kind] = "no rule or schedule changes instances"
		}
	}

	if len(s.rules)+len(job.Of(s.app.Scripts)) == 0 {
		reasons[Command] = "there is no rule or schedule"
		reasons[Trigger] = "there is no rule or schedule"
	}

	scales := func(r ruleInfo) bool { return r.Scale != nil || r.grows() || r.shrinks() }
	if reasons[Scaling] == "" && !slices.ContainsFunc(s.rules, scales) {
		reasons[Scaling] = "no rule adds or removes instances"
	}

	if s.blockedInstance != "" {
		for _, kind := range []Kind{Command, Effect, Scaling, Trigger, Release} {
			reasons[kind] = i18n.Textf("%s does not start; see roboconf sim", s.blockedInstance)
		}
	}

	return reasons
}

// omissions returns descriptions of the situations that no story covers, however long the search runs.
func (s *search) omissions() (list []i18n.Text) {
	add := func(kind Kind, format i18n.Text, names []string) {
		if len(names) > 0 && slices.Contains(s.options.Kinds, kind) {
			list = append(list, i18n.Textf(format, strings.Join(names, ", ")))
		}
	}

	add(Recovery, "recovery from the loss of %s: no rule replaces a dead machine there",
		slices.DeleteFunc(s.faultMachines(), func(m string) bool { return !s.destruction(m).hopeless }))

	add(Recovery, "recovery from a failed start of %s: no rule repairs that",
		slices.DeleteFunc(slices.Clone(s.software), func(c string) bool {
			return !s.failedStart(s.paths[c][0], 1).hopeless
		}))

	if s.report.Unchecked[Data] == "" {
		add(Data, "data of other components than %s (see --stateful), and what volumes contain", s.stateful)
	}

	for _, l := range rollout.Of(s.app.Scripts) {
		if l.Kind.Invariant() && !simulator.Standing(l) {
			add(Invariant, "%s: it holds only during a rollout, see roboconf sim --from", []string{l.Cite()})
		}
	}

	for _, name := range s.rareJobs {
		list = append(list, i18n.Textf("all runs of the schedule %s: it does not run each month", name))
	}

	for _, q := range s.quantities {
		if _, maximum := s.instanceRange(q); !fitsInScenario(q.load(0)) {
			list = append(list, i18n.Textf("values of %q of %s: a scenario cannot name it", q.name, q.component))
		} else if q.sharer != "" {
			list = append(list, i18n.Textf("loads of %s for more than %d %s", q.name, maximum, q.sharer))
		}
	}

	if len(s.quantities) > 0 {
		list = append(list,
			"whether the conditions of probes are right: the search only guesses which values are healthy")
	}

	return append(list, "loads that never stop changing, a crash of the manager, what recipes really do")
}
