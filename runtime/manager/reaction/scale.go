package reaction

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// These constants apply to rules with a rule.Scale. docs/reference/scaling.md explains them.
const (
	// toleranceRatio is the ratio of the mean to the target above which instances are added if the load lasts.
	toleranceRatio = 1.1
	// urgentRatio is the ratio above which instances are added immediately.
	urgentRatio = 1.2
	// minStep is the number of instances that can be added at once. If more instances serve, as many as serve can be
	// added.
	minStep = 4
	// defaultShrinkAfter is the default window for which the need must be low before a machine is removed.
	defaultShrinkAfter = 5 * time.Minute
	// shrinkSteps spaces removals a tenth of that window apart.
	shrinkSteps = 10
	// needSamples is the number of needs that are kept for that window.
	needSamples = 30
	// fullAlarmDelay is how long the load must be high at the maximum before an alarm is raised.
	fullAlarmDelay = 5 * time.Minute
	// debounceDelay is the time within which reports and changes lead to a single decision.
	debounceDelay = time.Second
)

// Need is the number of instances with which the mean would have been at its target.
type Need struct {
	At        time.Time
	Instances float64
}

// Scaling is what is remembered about a rule that scales. Its list is replaced, never modified.
type Scaling struct {
	Next     time.Time // time of the next decision; zero until something changes
	Needs    []Need    // oldest first
	High     time.Time // since when the mean has been above the tolerance; zero if it is not
	Observed int       // the change that was last reported while the rule only observes
	Alarm    i18n.Text // the alarm that the maximum is not enough
}

// Resize is the decision of a rule that scales.
type Resize struct {
	Wanted    int       // wanted number of instances
	Original  string    // path of the machine to replicate
	Copies    int       // number of replicas to add
	Remove    string    // path of the machine to remove
	Reason    i18n.Text // reason for the change
	Hold      Hold      // why nothing changes although the number is not as wanted
	atMaximum bool      // no more instances are allowed
}

// Reconsider schedules a decision of a rule that scales, because a value or an instance has changed.
func (s *State) Reconsider(r *Rule, now time.Time) {
	if c := s.Scaling[r.Name.Text]; c.Next.IsZero() || c.Next.After(now.Add(debounceDelay)) {
		c.Next = now.Add(debounceDelay)
		s.putScaling(r.Name.Text, c)
	}
}

func (s *State) putScaling(name string, c Scaling) {
	if s.Scaling == nil {
		s.Scaling = map[string]Scaling{}
	}
	s.Scaling[name] = c
}

// scaler makes one decision of a rule that scales.
type scaler struct {
	*rule.Scale
	Pool
	Scaling
	growth  Growth
	lastRun time.Time // time of the last run of the rule
	now     time.Time
}

// newScaler prepares a decision of a rule. The scaler works on copies of the state, which it updates with the current
// values.
func (s *State) newScaler(r *Rule, now time.Time, w World) *scaler {
	name := r.Name.Text
	c := &scaler{r.Scale, w.Pool(r), s.Scaling[name], s.Growth[name], s.Records[name].lastRun(), now}
	c.growth.checkAdditions(now, w)
	c.recordNeed()
	return c
}

// Resize returns the pool that a rule that scales sees, and what the rule would do now.
func (s *State) Resize(r *Rule, now time.Time, w World) (Pool, Resize) {
	c := s.newScaler(r, now, w)
	return c.Pool, s.decideWithHolds(r, c, w)
}

// decideWithHolds lets the scaler decide, and then applies the holds that all rules have.
func (s *State) decideWithHolds(r *Rule, c *scaler, w World) Resize {
	resize := c.decide()
	effectiveRule := *r
	switch {
	case s.Frozen:
		return Resize{Wanted: resize.Wanted, Hold: Hold{Reason: reasonFrozen}}
	case resize.Copies > 0:
		var limit i18n.Text
		resize.Copies, limit = w.Room(resize.Original, resize.Copies)
		if resize.Copies == 0 {
			return Resize{Wanted: resize.Wanted, Hold: Hold{Reason: limit}, atMaximum: true}
		}
		effectiveRule.Effect = Grows
	case resize.Remove != "":
		effectiveRule.Effect = Shrinks
	default:
		return resize
	}

	h := s.planHold(&effectiveRule, "", c.now, w)
	mayBeOutage := c.countWithHealth(Silent) > 0 && (resize.Remove != "" || !c.hasCurrentValues())
	if h.Reason == "" && mayBeOutage {
		h = outageHold(w)
	}
	if h.Reason == "" && resize.Remove != "" {
		h.Reason = w.Keeps(resize.Remove)
	}

	if h.Reason != "" {
		return Resize{Wanted: resize.Wanted, Hold: h}
	}

	return resize
}

// runScalingRule returns the run and the alarms of a rule that scales, if its decision is due.
func (s *State) runScalingRule(r *Rule, now time.Time, w World) (fired []Firing) {
	name := r.Name.Text
	if next := s.Scaling[name].Next; next.IsZero() || now.Before(next) {
		return nil
	}

	s.Push.Expire(now, w)
	c := s.newScaler(r, now, w)
	resize := s.decideWithHolds(r, c, w)
	if stopped := c.growth.Stopped; stopped != "" && s.Growth[name].Stopped == "" {
		fired = append(fired, Firing{Rule: r, Alarm: stoppedText(name, stopped)})
	}

	if !resize.atMaximum || c.High.IsZero() || !s.Accepted[name] {
		c.Alarm = ""
	} else if c.Alarm == "" && min(now.Sub(c.High), now.Sub(c.lastJoined())) >= fullAlarmDelay {
		c.Alarm = i18n.Textf("rule %s cannot keep %s at %s: %s",
			name, c.Quantity.Text, formatNumber(c.Target), resize.Hold.Reason)
		fired = append(fired, Firing{Rule: r, Alarm: c.Alarm})
	}

	change := resize.Copies
	if resize.Remove != "" {
		change = -1
	}

	mayFire := s.Accepted[name] || change != c.Observed
	if change != 0 && mayFire {
		rec := s.Records[name]
		rec.Unused = []Occurrence{{Event: resize.Reason.String(), At: now}}
		f := s.recordRun(r, &rec, now)
		f.Resize = resize
		fired = append(fired, f)
		s.putRecord(name, rec)
	}

	c.Observed = change
	c.Next = c.nextDecision(resize)
	s.putGrowth(name, c.growth)
	s.putScaling(name, c.Scaling)

	return fired
}

// nextDecision returns the earliest time at which the decision can differ although nothing is reported, or the zero
// time for never.
func (c *scaler) nextDecision(resize Resize) (next time.Time) {
	times := []time.Time{resize.Hold.Until, c.NextChange(c.now)}
	for _, m := range c.Members {
		times = append(times, m.giveUpTime())
	}

	for _, a := range c.growth.Pending {
		times = append(times, a.At.Add(startTimeout))
	}

	for _, at := range times {
		if at.After(c.now) && isEarlier(at, next) {
			next = at
		}
	}

	return next
}

// hasCurrentValues reports whether there are values, and all of them were measured with the instances that serve now.
func (c *scaler) hasCurrentValues() bool {
	return c.Measured > 0 && c.Serving() > 0 && !c.At.Before(c.lastJoined().Add(warmUpTime))
}

// shrinkWindow returns how long the need must be low before the rule removes a machine.
func (c *scaler) shrinkWindow() time.Duration { return cmp.Or(c.ShrinkAfter, defaultShrinkAfter) }

// hasWindowPassed reports whether the shrink window has passed since the given time. It allows a small margin, because
// reports do not arrive exactly on their period.
func (c *scaler) hasWindowPassed(since time.Time) bool {
	return c.now.Sub(since) >= c.shrinkWindow()-debounceDelay
}

// neededInstances returns the number of instances that would bring a mean to the target. The result stays in the range
// of an int.
func (c *scaler) neededInstances(mean float64) float64 {
	return min(max(mean, 0)*float64(c.Serving())/c.Target, math.MaxInt32)
}

// recordNeed records the current value and the need that follows from it. A time without values does not count as a
// time of low load.
func (c *scaler) recordNeed() {
	if c.Measured == 0 {
		c.Needs = nil
		c.High = time.Time{}
	}

	if !c.hasCurrentValues() {
		return
	}

	if c.Mean <= toleranceRatio*c.Target {
		c.High = time.Time{}
		c.growth.Started = time.Time{}
		c.growth.Series = Series{}
		if c.growth.Failures < fewAdditions {
			c.growth.Stopped = ""
		}
	} else {
		words := i18n.Textf("[[value]]%s is still %s", c.Quantity.Text, formatNumber(c.Mean))
		c.growth.recordValue(c.Mean, c.At, words)
		if c.High.IsZero() {
			c.High = c.At
		}
	}

	// An instance without a value may be busy, so it counts as being at the target.
	unknown := max(c.Target-c.Mean, 0) * float64(c.Missing) / float64(c.Measured+c.Missing)
	need := Need{c.now, c.neededInstances(c.Mean + unknown)}
	needs := c.Needs
	if n := len(needs); n > 0 && c.now.Sub(needs[n-1].At) < c.shrinkWindow()/needSamples {
		need = Need{needs[n-1].At, max(need.Instances, needs[n-1].Instances)}
		needs = needs[:n-1]
	}

	needs = append(slices.Clip(needs), need)
	for len(needs) > 1 && c.hasWindowPassed(needs[1].At) {
		needs = needs[1:]
	}

	c.Needs = needs
}

// decide returns the next change. It first adds what is missing, and then removes what is broken or not needed.
func (c *scaler) decide() Resize {
	// If no instance serves, a replica only helps against the loss of machines.
	onlyLostMachines := c.countWithHealth(Silent, Lost) > 0 && c.countWithHealth(Stopped, Unresolved) == 0
	if c.Serving() == 0 && !onlyLostMachines {
		return Resize{Wanted: c.Least(c.now), Hold: Hold{Reason: i18n.Textf("no %s serves", c.Component.Text)}}
	}

	resize := c.decideGrowth()
	if resize.Copies > 0 {
		return resize
	}

	for _, m := range c.removalCandidates() {
		if m.isGivenUp(c.now) {
			return Resize{Wanted: resize.Wanted, Remove: m.Path, Reason: i18n.Textf("a broken machine (%s)", m.Reason)}
		}
	}

	if resize.Hold.Reason != "" && c.Serving() <= c.Max {
		return resize
	}

	return c.decideShrink()
}

// decideGrowth returns the additions that the load or the minimum asks for. Instances that are starting count, so that
// the same load does not cause two additions.
func (c *scaler) decideGrowth() Resize {
	expected := c.countInstances(func(m Member) bool {
		isStarting := m.Health == Starting && !m.isGivenUp(c.now)
		isPending := slices.ContainsFunc(c.growth.Pending, func(a Addition) bool { return a.Path == m.Path })
		return m.Health == Serving || isStarting || isPending
	})

	minimum := c.Least(c.now)
	missing := minimum - c.countInstances(func(m Member) bool { return m.Health != Leaving && !m.isGivenUp(c.now) })
	resize := Resize{
		Wanted: max(minimum, expected),
		Reason: i18n.Textf("its minimum of %d %s", minimum, c.Component.Text),
	}
	need := c.neededInstances(c.Mean)
	hasLasted := !c.High.IsZero() && c.At.Sub(c.High) >= minEventDuration
	isOverloaded := c.Mean > urgentRatio*c.Target || hasLasted
	if c.hasCurrentValues() && isOverloaded && roundUp(need) > expected {
		resize.Wanted = max(minimum, roundUp(need))
		if more := min(roundUp(need), c.Serving()+max(minStep, c.Serving())) - expected; more > missing {
			missing = more
			resize.Reason = c.describeLoad()
		}
	}

	resize.Wanted = min(resize.Wanted, c.Max)

	room := (c.Max - c.countInstances(func(Member) bool { return true })) / c.Size
	failing := slices.IndexFunc(c.Members, func(m Member) bool {
		return m.Added && (m.Health == Retrying || m.Health == Crashing)
	})

	switch brake := c.growth.hold(); {
	case failing >= 0: // more replicas would fail in the same way
		resize.Hold.Reason = i18n.Textf("a copy fails: %s", c.Members[failing].Reason)
	case missing <= 0 && expected > c.Serving():
		resize.Hold.Reason = "an instance is not started yet"
	case missing <= 0:
		// Nothing is missing.
	case brake.Reason != "":
		resize.Hold = brake
	case room <= 0:
		resize.Hold.Reason = c.explainMaximum()
		resize.atMaximum = true
	case c.growth.Failures > 0 && c.now.Before(c.lastRun.Add(firstRepairPause)):
		resize.Hold = Hold{Until: c.lastRun.Add(firstRepairPause), Reason: "its last addition has failed"}
	default:
		resize.Original = c.Original
		resize.Copies = min((missing+c.Size-1)/c.Size, room)
	}

	return resize
}

// explainMaximum says why the maximum is reached. It mentions the instances that are out of service, because starting
// them may help more than raising the maximum.
func (c *scaler) explainMaximum() i18n.Text {
	idle := func(m Member) bool { return m.Health != Serving && m.Health != Starting && m.Health != Leaving }
	if k := slices.IndexFunc(c.Members, idle); k >= 0 {
		return i18n.Textf("its limit of %d includes %d out of service: %s",
			c.Max, c.countInstances(idle), c.Members[k].Reason)
	}
	return i18n.Textf("its limit is reached: at most %d %s", c.Max, c.Component.Text)
}

// decideShrink returns the removal of one machine, if fewer instances would have been enough for the whole window.
func (c *scaler) decideShrink() Resize {
	serving := c.Serving()
	minimum := c.Least(c.now)
	resize := Resize{Wanted: max(minimum, min(serving, c.Max))}
	if c.hasCurrentValues() {
		resize.Wanted = max(minimum, min(resize.Wanted, roundUp(c.neededInstances(c.Mean))))
	}

	candidates := slices.DeleteFunc(c.removalCandidates(), func(m Member) bool {
		return m.Health == Stopped || m.Health == Silent
	})
	remaining := serving
	if len(candidates) > 0 && candidates[0].Health == Serving {
		remaining -= candidates[0].Size
	}

	isSick := func(m Member) bool { return m.Sick > 0 }

	switch pause := c.lastRun.Add(c.shrinkWindow() / shrinkSteps); {
	case c.Measured == 0 && serving <= c.Max:
		resize.Hold.Reason = i18n.Textf("there is no value of %s", c.Quantity.Text)
	case len(candidates) == 0 && serving > resize.Wanted:
		resize.Hold.Reason = "it removes no machine that the files declare"
	case len(candidates) == 0 || remaining < resize.Wanted:
		// Nothing can be removed.
	case c.countWithHealth(Leaving) > 0:
		resize.Hold.Reason = "what it removed is not gone yet"
	case serving > c.Max:
		resize.Remove = candidates[0].Path
		resize.Reason = i18n.Textf("its maximum of %d %s", c.Max, c.Component.Text)
	case candidates[0].Health == Serving && candidates[0].Sick == 0 && c.countInstances(isSick) > 0:
		resize.Hold.Reason = "an instance that would stay is sick"
	case !c.wouldSuffice(remaining) || !c.hasWindowPassed(c.lastJoined()):
		resize.Hold.Reason = i18n.Textf("the need must be low for %s", c.shrinkWindow())
	case c.now.Before(pause):
		resize.Hold = Hold{Until: pause, Reason: "it removes one machine at a time"}
	default:
		resize.Remove = candidates[0].Path
		resize.Reason = c.describeLoad()
	}

	return resize
}

// wouldSuffice reports whether the given number of instances would have met the target on average during the window,
// and would have stayed within the tolerance at all times.
func (c *scaler) wouldSuffice(instances int) bool {
	if len(c.Needs) == 0 || !c.hasWindowPassed(c.Needs[0].At) {
		return false
	}

	sum := 0.0
	peak := 0.0
	for _, n := range c.Needs {
		sum += n.Instances
		peak = max(peak, n.Instances)
	}

	return roundUp(sum/float64(len(c.Needs))) <= instances && peak <= toleranceRatio*float64(instances)
}

// describeLoad returns the current load as the reason for a change.
func (c *scaler) describeLoad() i18n.Text {
	return i18n.Textf("%s at %s with %d %s", c.Quantity.Text, formatNumber(c.Mean), c.Serving(), c.Component.Text)
}

// roundUp rounds a number of instances up, but ignores a tiny excess that is a rounding error.
func roundUp(n float64) int { return int(math.Ceil(n - 1e-9)) }

// formatNumber formats a value with three significant digits, or as a whole number.
func formatNumber(v float64) string {
	if math.Abs(v) >= 100 && math.Abs(v) < 1e15 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}
