package reaction

import (
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// These limits apply to all rules that add instances. docs/reference/scaling.md explains them.
const (
	// fewAdditions is the number of consecutive runs that may fail or not help.
	fewAdditions = 3
	// manyAdditions is the number of runs after which an effect must show, however many instances there are.
	manyAdditions = 10
	// reliefRatio is the share to which additions must lower the value to count as helpful.
	reliefRatio = 0.9
	// clearDropRatio is the share to which the value must fall to show that a new instance takes load.
	clearDropRatio = 0.95
	// startTimeout is how long an added instance may take to start.
	startTimeout = 15 * time.Minute
	// warmUpTime is the time after the start of an instance until importers send requests to it.
	warmUpTime = 10 * time.Second
)

// Health is the state of an instance together with its descendants. Higher values are worse.
type Health uint8

// The degrees of health.
const (
	Serving    Health = iota
	Stopped           // stopped on request
	Unresolved        // imports are missing
	Starting          // starting, or otherwise between two states
	Retrying          // a recipe has failed and is being retried
	Failed            // a recipe has failed and is not retried
	Crashing          // the instance is retried again and again
	Silent            // the machine does not answer
	Lost              // the machine has stopped
	Leaving           // the instance is being removed, or is gone
)

// Progress describes how far an instance and its descendants have come.
type Progress struct {
	Health Health
	Since  time.Time
	Reason i18n.Text // why the instances do not serve
}

// Addition is an instance that a rule has added.
type Addition struct {
	Path string
	At   time.Time // time of the run that added it
}

// Growth tracks the outcome of the additions of a rule. Its lists are replaced, never modified.
type Growth struct {
	Pending []Addition // additions that do not serve yet
	Young   []Addition // additions that have served for less than a minute
	// Started is when the last addition began to serve. It is zero once the value after that start is known.
	Started  time.Time
	Failed   time.Time // time of the last run that failed
	Latest   time.Time // time of the last event of the rule
	Failures int       // number of consecutive runs that failed
	Stopped  i18n.Text // why the rule no longer adds instances; "" if it still does
	Series
}

// Series describes the additions since the load was last normal.
type Series struct {
	Runs   int
	Count  int     // number of instances at the first addition; 0 until it is known
	Grown  int     // current number of instances
	First  float64 // value at the first addition
	Before float64 // last value before an addition began to serve
	// Change is the product of the ratios between the values just after and just before each start. It shows the effect
	// of the additions even while the load rises faster than instances are added.
	Change float64
}

func (s *State) putGrowth(name string, g Growth) {
	if s.Growth == nil {
		s.Growth = map[string]Growth{}
	}
	s.Growth[name] = g
}

// RecordAddition records that a run of a rule has created an instance. count is the number of instances of its kind
// now.
func (s *State) RecordAddition(r *Rule, path string, count int, run time.Time) {
	if r.Effect != Grows && r.Effect != Scales {
		return
	}

	g := s.Growth[r.Name.Text]
	if !slices.ContainsFunc(g.Pending, func(a Addition) bool { return a.At.Equal(run) }) {
		g.Runs++
		if g.Runs == 1 {
			g.First = g.Before
			g.Change = 1
			g.Count = count - 1
		}
	}

	if g.Runs == 1 { // a run may create a machine first, then the software that counts
		g.Count = min(g.Count, count-1)
	}

	g.Pending = append(slices.Clip(g.Pending), Addition{path, run})
	g.Grown = count
	s.putGrowth(r.Name.Text, g)
}

// checkAdditions updates the pending and the young additions from the health of their instances. It stops the rule if
// too many additions have failed.
func (g *Growth) checkAdditions(now time.Time, w World) {
	var pending []Addition
	young := slices.Clone(g.Young)
	for _, a := range g.Pending {
		p := w.Progress(a.Path)
		mayStillStart := p.Health < Failed || p.Health == Silent

		switch {
		case p.Health == Leaving:
			// A removed addition counts neither way.
		case p.Health <= Stopped:
			young = append(young, a)
			if p.Since.After(g.Started) {
				g.Started = p.Since
			}
		case mayStillStart && now.Sub(a.At) < startTimeout:
			pending = append(pending, a)
		default:
			g.recordFailure(a, p)
		}
	}

	g.Pending = pending
	g.Young = nil
	for _, a := range young { // a service may crash soon after each start
		switch p := w.Progress(a.Path); {
		case p.Health == Failed || p.Health == Crashing:
			g.recordFailure(a, p)
		case p.Health <= Stopped && now.Sub(p.Since) >= newSoftwarePeriod:
			g.Failures = 0
		case p.Health < Lost:
			g.Young = append(g.Young, a)
		}
	}
}

// recordFailure counts the run of an addition as failed. A run counts only once, even if it has added several
// instances.
func (g *Growth) recordFailure(a Addition, p Progress) {
	if a.At.Equal(g.Failed) {
		return
	}

	g.Failed = a.At
	g.Series = Series{}

	g.Failures++
	if g.Failures >= fewAdditions && g.Stopped == "" {
		g.Stopped = i18n.Textf("%d additions in a row did not start; %s", g.Failures, p.Reason)
	}
}

// recordValue records a measured value that asks for more instances. It stops the rule if the additions do not lower
// the value.
func (g *Growth) recordValue(value float64, at time.Time, words i18n.Text) {
	if !g.Started.IsZero() {
		if at.Before(g.Started.Add(warmUpTime)) && value >= clearDropRatio*g.Before {
			return
		}

		g.Started = time.Time{}

		if g.Before > 0 {
			g.Change *= value / g.Before
		}
	}

	g.Before = value

	runs := g.Runs - g.pendingRuns()
	hasGrownLittle := runs < manyAdditions && 2*g.Grown < 3*g.Count

	switch {
	case g.Stopped != "", runs < fewAdditions, hasGrownLittle:
		// The rule is stopped already, or it is too early to tell.
	case g.Change < reliefRatio || value < reliefRatio*g.First:
		g.Series = Series{Before: value}
	default:
		g.Stopped = i18n.Textf("%d additions in a row did not help; %s", runs, words)
	}
}

// pendingRuns returns the number of runs whose additions do not serve yet.
func (g *Growth) pendingRuns() int {
	return len(slices.CompactFunc(slices.Clone(g.Pending), func(a, b Addition) bool { return a.At.Equal(b.At) }))
}

// hold returns the hold that applies to a rule that adds instances, whatever its sleep period is.
func (g *Growth) hold() Hold {
	switch {
	case g.Stopped != "":
		return Hold{Reason: g.Stopped}
	case g.pendingRuns()+g.Failures >= fewAdditions:
		return Hold{Reason: reasonNotStarted}
	}
	return Hold{}
}

const reasonNotStarted = "what it added is not started yet"

func stoppedText(name string, reason i18n.Text) i18n.Text {
	return i18n.Textf("rule %s adds no more: %s (%s)", name, reason, "roboconf do continue rules "+name)
}

// evaluateGrowth handles an event of a rule that adds instances. It returns the text of an alarm if the rule stops now.
func (s *State) evaluateGrowth(r *Rule, o Occurrence, w World) i18n.Text {
	if r.Effect != Grows || !w.Brakes() {
		return ""
	}

	g := s.Growth[r.Name.Text]
	stopped := g.Stopped != ""

	if !w.Running(Key(r, o.Instance)) {
		g.checkAdditions(o.At, w)
	}
	if o.At.Sub(g.Latest) > r.eventGap() || o.ByHand || rule.IsPlatform(o.Event) {
		g.Series = Series{}
	}

	g.Latest = o.At

	words := i18n.Textf("%s is still raised", o.Event)
	value, err := strconv.ParseFloat(o.Value, 64)
	if err == nil {
		words = i18n.Textf("%s is still raised with the value %s", o.Event, o.Value)
	}
	if r.Scarce && value > 0 {
		value = 1 / value
	}

	if r.Any || o.Event == r.Events[0].Text { // the values of different events cannot be compared
		g.recordValue(value, o.At, words)
	}

	s.putGrowth(r.Name.Text, g)

	if stopped || g.Stopped == "" {
		return ""
	}

	return stoppedText(r.Name.Text, g.Stopped)
}

// RecordRelief records that a measured value has ended the event of the given rules, which means that their additions
// have helped.
func (s *State) RecordRelief(rules []Rule) {
	for i := range rules {
		if g, ok := s.Growth[rules[i].Name.Text]; ok {
			g.Series = Series{}
			s.putGrowth(rules[i].Name.Text, g)
		}
	}
}

// growthHold returns the hold that keeps a rule with commands from adding instances.
func (s *State) growthHold(r *Rule, rec Record, now time.Time, w World) Hold {
	g := s.Growth[r.Name.Text]
	g.checkAdditions(now, w)
	if h := g.hold(); h.Reason != "" || r.IsPaced() {
		return h
	}

	lastedAt := rec.Since.Add(minEventDuration)
	if h := holdUntil(lastedAt, now, "its event must last %s", minEventDuration); h.Reason != "" {
		return h
	}

	newPeriod := newSoftwarePeriod
	if r.Machines {
		newPeriod = newMachinePeriod
	}

	isUnfinished := !rec.Last.IsZero() && (len(g.Pending) > 0 || g.Failures > 0 || !w.Settled(rec.Touched))
	if isUnfinished {
		if h := holdUntil(rec.Last.Add(newPeriod), now, reasonNotStarted); h.Reason != "" {
			return h
		}
	}

	if h := holdUntil(g.Started.Add(warmUpTime), now, "what it added must take load first"); h.Reason != "" {
		return h
	}

	maximum := maxAddsPerMinute
	if len(rec.Touched) > 0 {
		// This limit lets the number of instances double in a minute.
		maximum = max(maximum, w.Alike(rec.Touched[0])/2)
	}

	if lastMinute := timesSince(rec.Recent, now.Add(-time.Minute)); len(lastMinute) >= maximum {
		nextAllowed := lastMinute[len(lastMinute)-maximum].Add(time.Minute)
		return holdUntil(nextAllowed, now, "it adds at most %d instances in a minute", maximum)
	}

	return Hold{}
}

// growthAlarms returns the persisting alarms of the rules that add instances, in any order.
func (s *State) growthAlarms() (list []i18n.Text) {
	for name, g := range s.Growth { // the caller sorts, so the order does not matter
		if g.Stopped != "" {
			list = append(list, stoppedText(name, g.Stopped))
		}
	}

	for _, c := range s.Scaling { // the order does not matter
		if c.Alarm != "" {
			list = append(list, c.Alarm)
		}
	}

	return list
}
