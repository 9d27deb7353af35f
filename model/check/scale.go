package check

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// usedQuantities returns the quantities that a rule uses. It returns none if a line of the rule has a mistake.
func usedQuantities(f *rule.File) []rule.Reading {
	wrong := func(p diag.Problem) bool { return p.Code == diag.XRuleScaleLine || p.Code == diag.XRuleCondition }
	if slices.ContainsFunc(f.Problems, wrong) {
		return nil
	}
	return f.Readings
}

// measuredQuantities maps each quantity to the components whose probes measure it. complete is false if a mistake in a
// probe may hide a quantity.
func (s *checker) measuredQuantities() (by map[string][]string, complete bool) {
	by = map[string][]string{}
	complete = true
	for _, m := range s.readProbes() {
		component := bareName(m.Name, measuresExt)
		complete = complete && !diag.Has(m.Problems, diag.Severe)
		for _, section := range m.Sections {
			if name := section.Quantity(); name != "" && !slices.Contains(by[name], component) {
				by[name] = append(by[name], component)
			}
		}
	}

	return by, complete
}

// checkRuleQuantities reports quantities in rules that no probe measures, or that only the probes of other components
// measure.
func checkRuleQuantities(s *checker) (found []diag.Problem) {
	by, complete := s.measuredQuantities()
	for _, f := range s.readRules() {
		for _, r := range usedQuantities(f) {
			name := r.Quantity.Text
			component := r.Component.Text
			measured := slices.Contains(by[name], component) || (f.Rule.Scale != nil && len(by[name]) == 1)
			if measured || !complete || s.graph.Component(component) == nil {
				continue
			}

			p := problemOnRule(diag.XRuleQuantity, f, r.Quantity.Span, detail(diag.KindName, name))
			switch {
			case f.Rule.Scale == nil && len(by[name]) > 0:
				p.Reason = diag.Say("the probes of %s measure it, not those of %s",
					strings.Join(by[name], ", "), component)
			case len(by[name]) > 1:
				p.Reason = diag.Say("the probes of %s all measure it, and those of %s do not; give the values different names",
					strings.Join(by[name], ", "), component)
			default:
				p.Reason = diag.Say(`no probe measures it; in %s, write "[VALUE rest %s]", and below it "Check URL THAT %s"`,
					path.Join("probes", component+measuresExt), name, name)
				if len(by) > 0 {
					load.Suggest(&p, name, near.Among(slices.Sorted(maps.Keys(by)), nil), p.Place)
				}
			}

			found = append(found, p)
		}
	}

	return found
}

// checkAllConditions reports conditions "all EVENT" whose event is raised only on change, because such an event never
// lasts.
func checkAllConditions(s *checker) (found []diag.Problem) {
	repeats := map[string]bool{}
	for _, m := range s.readProbes() {
		for _, section := range m.Sections {
			for _, event := range section.Events() {
				repeats[event] = repeats[event] || !section.Measure.OnChange
			}
		}
	}

	for _, f := range s.readRules() {
		for _, e := range f.Rule.Events {
			c, ok := rule.ConditionOf(e.Text)
			if repeated, raised := repeats[c.Event]; ok && raised && !repeated {
				p := problemOnRule(diag.XRuleCondition, f, e.Span)
				p.Reason = diag.Say(`"all" needs an event that repeats, and the probe of %s has "on change"`, c.Event)
				found = append(found, p)
			}
		}
	}

	return found
}

// scaleRule is a valid scale rule together with the instances that the files declare for it.
type scaleRule struct {
	*rule.File
	*rule.Scale
	// machines are the root instances that contain an instance of the component, or are one themselves.
	machines []*model.Instance
	// declared is the number of declared instances of the component.
	declared int
}

func (r scaleRule) problem(code diag.Code, at source.Span, reason diag.Phrase) diag.Problem {
	p := problemOnRule(code, r.File, at)
	p.Reason = reason
	return p
}

// countInstancesInTree returns the number of instances of a component in the tree of an instance.
func countInstancesInTree(i *model.Instance, component string) (n int) {
	if i.Component == component {
		n++
	}

	for _, child := range i.Children {
		n += countInstancesInTree(child, component)
	}

	return n
}

// checkScaleRules compares the scale rules with the instances, with the rollout files and with each other.
func checkScaleRules(s *checker) (found []diag.Problem) {
	var earlier []scaleRule
	for _, f := range s.readRules() {
		r := scaleRule{File: f, Scale: f.Rule.Scale}
		if r.Scale == nil || !f.Loadable() || s.graph.Component(r.Component.Text) == nil || !s.allInstancesKnown() {
			continue
		}

		for _, root := range s.app.Instances {
			if n := countInstancesInTree(root, r.Component.Text); n > 0 {
				r.machines = append(r.machines, root)
				r.declared += n
			}
		}

		if r.declared == 0 {
			found = append(found, r.problem(diag.XRuleScaleCopy, r.Component.Span,
				diag.Say("the files declare no instance of %s; declare one on a machine of its own", r.Component.Text)))
			continue
		}

		found = slices.Concat(found, s.checkScaledMachine(r), r.checkDeclaredBounds(),
			s.checkBoundsAgainstInvariants(r), r.checkCompetingRules(earlier))
		earlier = append(earlier, r)
	}

	return found
}

// allInstancesKnown reports whether all instances were read, and their components are known.
func (s *checker) allInstancesKnown() bool {
	return !s.result.Loose && !s.result.Holes && !s.result.Broken &&
		!slices.ContainsFunc(s.instances, func(i instanceNode) bool { return i.component == nil })
}

// checkScaledMachine reports what should not be replicated along with the machine of a scale rule.
func (s *checker) checkScaledMachine(r scaleRule) (found []diag.Problem) {
	machine := r.machines[0]
	found = s.checkCopyWithoutImage(machine, r.File.Place(r.Component.Span))
	report := func(i *model.Instance, reason diag.Phrase) {
		p := r.problem(diag.XRuleScaleCopy, r.Component.Span, reason)
		p.Related = relatedPlace(headerPlace(i.Origin), diag.Say("declared here"))
		found = append(found, p)
	}

	if other := findUnrelatedInstance(machine, r.Component.Text); other != nil {
		report(other, diag.Say("each copy of %s would also get its own %s; move that to another machine",
			"/"+machine.Name, other.Component))
	}

	for item := range strings.SplitSeq(s.publishedPorts(machine), ",") {
		port, err := model.ParsePublishedPort(strings.TrimSpace(item))
		if err == nil && port.Host != 0 && port.HostLast == 0 {
			report(machine,
				diag.Say("%s publishes port %s of its host, which only one container can have; write %s alone",
					"/"+machine.Name, strconv.Itoa(int(port.Host)), strconv.Itoa(int(port.Machine))))
			break
		}
	}

	return found
}

// findUnrelatedInstance returns an instance in the tree of i that is neither above nor below an instance of the
// component, or nil if there is none.
func findUnrelatedInstance(i *model.Instance, component string) *model.Instance {
	if i.Component == component {
		return nil
	}

	for _, child := range i.Children {
		if countInstancesInTree(child, component) == 0 {
			return child
		}

		if other := findUnrelatedInstance(child, component); other != nil {
			return other
		}
	}

	return nil
}

// publishedPorts returns the list of ports of a machine: from its data, or else from its target for containers.
func (s *checker) publishedPorts(machine *model.Instance) string {
	if list, own := model.WithDockerNames(machine.Data)[model.DockerPorts]; own || s.fsys == nil {
		return list
	}

	const target = "target.properties"
	r := getRecipeChecker(s)
	if dir, ok := r.folderOf(s.graph.Component(machine.Component)); ok && slices.Contains(r.files[dir], target) {
		if f := r.open(dir, target); f.err == nil && f.parsedProperties().Value("handler") == "docker" {
			return cmp.Or(f.parsedProperties().Value("machine.ports"), f.parsedProperties().Value(model.DockerPorts))
		}
	}

	return ""
}

// checkDeclaredBounds reports bounds below the number of declared instances, because a rule never removes declared
// instances.
func (r scaleRule) checkDeclaredBounds() []diag.Problem {
	if r.declared <= r.Min {
		return nil
	}

	declared := strconv.Itoa(r.declared)
	reason := diag.Say("the files declare %s %s, more than the maximum, and the rule removes only what was added",
		declared, r.Component.Text)
	if r.declared <= r.Max {
		reason = diag.Say("the files declare %s %s, more than the minimum, and the rule removes only what was added",
			declared, r.Component.Text)
	}

	return []diag.Problem{r.boundsProblem(reason, r.declared, r.Max)}
}

// boundsProblem returns a finding about the bounds of the rule. Its fix writes the given bounds, if the rule is valid
// with them.
func (r scaleRule) boundsProblem(reason diag.Phrase, minimum, maximum int) diag.Problem {
	p := r.problem(diag.XRuleScaleBounds, r.Bounds, reason)
	outside := func(m rule.Minimum) bool { return m.Count < minimum || m.Count > maximum }
	if minimum <= maximum && !slices.ContainsFunc(r.Minimums, outside) {
		with := strconv.Itoa(minimum) + " and " + strconv.Itoa(maximum)
		p.Fixes = []diag.Fix{load.Replacement(diag.Say("Replace %s by %s", r.Bounds.Of(r.Text()), with), p.Place, with)}
	}

	return p
}

// checkBoundsAgainstInvariants reports bounds that the rule cannot reach because of a line in a rollout file. The line
// may be about anything on the replicated machine.
func (s *checker) checkBoundsAgainstInvariants(r scaleRule) (found []diag.Problem) {
	census := rollout.CensusOf(s.app)
	step := countInstancesInTree(r.machines[0], r.Component.Text)
	for _, f := range s.readRollouts() {
		for _, l := range f.Statements {
			if !l.Valid || l.Amount.Percent || (l.Kind != rollout.AtLeast && l.Kind != rollout.AtMost) {
				continue
			}

			each := 0 // This is the number of instances that one replica adds to the subject of the line.
			for _, c := range rollout.Members(s.graph, l.Subject.Type) {
				each += countInstancesInTree(r.machines[0], c.Name)
			}

			room := l.Amount.N - census.Of(l.Subject.Type)
			if each == 0 || room < 0 {
				continue
			}

			minimum := r.declared + (room+each-1)/each*step
			maximum := r.declared + room/each*step
			var p diag.Problem
			switch {
			case l.Kind == rollout.AtMost && maximum+step <= r.Max:
				p = r.boundsProblem(diag.Say("%s allows only %s %s",
					l.Cite(), strconv.Itoa(maximum), r.Component.Text), r.Min, maximum)
			case l.Kind == rollout.AtLeast && room > 0 && minimum > r.Min:
				p = r.boundsProblem(diag.Say("%s needs %s %s",
					l.Cite(), strconv.Itoa(minimum), r.Component.Text), minimum, r.Max)
			default:
				continue
			}

			if config.IsEnvironmental(l.File) {
				p.Fixes = nil // other bounds would change the other environments too
			}

			found = append(found, p)
		}
	}

	return found
}

// checkCompetingRules reports an earlier rule that scales one of the same machines.
func (r scaleRule) checkCompetingRules(earlier []scaleRule) []diag.Problem {
	for _, other := range earlier {
		if slices.Contains(other.machines, r.machines[0]) || slices.Contains(r.machines, other.machines[0]) {
			p := problemOnRule(diag.XRuleScaleTwice, r.File,
				r.Component.Span, detail(diag.KindName, other.Rule.Name.Text))
			p.Related = relatedPlace(other.Place(other.Header), diag.Say("the other rule"))
			return []diag.Problem{p}
		}
	}

	return nil
}

// checkUnboundedRules reports rules that add machines, if neither they nor the preferences set a limit.
func checkUnboundedRules(s *checker) (found []diag.Problem) {
	for _, r := range s.oneWayRules() {
		if r.adds && r.machines && r.Loadable() && !r.Rule.Most.Set() && !s.limitsMachines() {
			found = append(found, problemOnRule(diag.XRuleUnbounded, r.File, r.Header))
		}
	}
	return found
}

// limitsMachines reports whether the preferences limit the machines of rules, or may be meant to.
func (s *checker) limitsMachines() bool {
	if s.fsys == nil {
		return false
	}

	const key = "autonomic.maximum.vm.number"
	values, err := config.Preferences(s.fsys)
	return err != nil || values.ErrOf(key) != nil || (values.Map[key] != "" && !strings.HasPrefix(values.Map[key], "-"))
}
