package reaction

import (
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rule"
)

// The brakes of all rules that add instances. docs/reference/scaling.md explains them.
const (
	fewAdditions  = 3                // runs that may fail, or not help, in a row
	manyAdditions = 10               // runs after which an effect must show, however many instances there are
	relief        = 0.9              // additions help if they lower the value to this share
	clearDrop     = 0.95             // a value that falls to this share shows that a new instance takes load
	startLimit    = 15 * time.Minute // for an added instance
	takesLoad     = 10 * time.Second // after a start, until importers send requests there
)

// Health is the state of an instance together with those below it. Later ones are worse.
type Health uint8

// The degrees of health.
const (
	Serving    Health = iota
	Stopped           // on request
	Unresolved        // imports are missing
	Starting          // or otherwise between two states
	Retrying          // a recipe has failed, and is tried again
	Failed            // it is not tried again
	Crashing          // it is tried again and again
	Silent            // its machine does not answer
	Lost              // its machine has ended
	Leaving           // it is being removed, or gone
)

// Progress is how far an instance and those below it have come.
type Progress struct {
	Health Health
	Since  time.Time
	Reason i18n.Text // why they do not serve
}

// Addition is an instance that a rule has added.
type Addition struct {
	Path string
	At   time.Time // of the run
}

// Growth is what came of the additions of a rule. Its lists are replaced, never changed.
type Growth struct {
	Pending  []Addition
	Young    []Addition // they have served, but not for a minute yet
	Started  time.Time  // when the last addition began to serve; zero once the value after that is known
	Failed   time.Time  // the last run that failed
	Latest   time.Time  // the last event of the rule
	Failures int        // of runs, in a row
	Stopped  i18n.Text  // why the rule adds no more; "" if it does
	Series
}

// Series are the additions since the load was normal last.
type Series struct {
	Runs   int
	Count  int     // of instances, at the first of them; 0 until that is known
	Grown  int     // the same, now
	First  float64 // the value at the first of them
	Before float64 // the last value before an addition began to serve
	// Change is the product of the ratios of the values just after and just before each start. It shows their effect
	// also while the load rises faster than instances are added.
	Change float64
}

func (s *State) putGrowth(name string, g Growth) {
	if s.Growth == nil {
		s.Growth = map[string]Growth{}
	}
	s.Growth[name] = g
}

// Added records that a run of a rule has created an instance. There are count of its kind now.
func (s *State) Added(r *Rule, path string, count int, run time.Time) {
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

// follow looks at the pending additions, and stops the rule if too many have failed.
func (g *Growth) follow(now time.Time, w World) {
	var pending []Addition
	young := slices.Clone(g.Young)
	for _, a := range g.Pending {
		switch p := w.Progress(a.Path); {
		case p.Health == Leaving:
		case p.Health <= Stopped:
			young = append(young, a)
			if p.Since.After(g.Started) {
				g.Started = p.Since
			}
		case (p.Health < Failed || p.Health == Silent) && now.Sub(a.At) < startLimit:
			pending = append(pending, a)
		default:
			g.fail(a, p)
		}
	}

	g.Pending = pending
	g.Young = nil
	for _, a := range young { // a service may crash soon after each start
		switch p := w.Progress(a.Path); {
		case p.Health == Failed || p.Health == Crashing:
			g.fail(a, p)
		case p.Health <= Stopped && now.Sub(p.Since) >= newSoftware:
			g.Failures = 0
		case p.Health < Lost:
			g.Young = append(g.Young, a)
		}
	}
}

// fail counts the run of an addition as failed, once.
func (g *Growth) fail(a Addition, p Progress) {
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

// measured takes a value that asks for more instances, and stops the rule if its additions do not lower it.
func (g *Growth) measured(value float64, at time.Time, words i18n.Text) {
	if !g.Started.IsZero() {
		if at.Before(g.Started.Add(takesLoad)) && value >= clearDrop*g.Before {
			return
		}

		g.Started = (time.Time{})

		if g.Before > 0 {
			g.Change *= value / g.Before
		}
	}

	g.Before = value

	switch runs := g.Runs - g.pendingRuns(); {
	case g.Stopped != "", runs < fewAdditions, runs < manyAdditions && 2*g.Grown < 3*g.Count:
	case g.Change < relief || value < relief*g.First:
		g.Series = Series{Before: value}
	default:
		g.Stopped = i18n.Textf("%d additions in a row did not help; %s", runs, words)
	}
}

func (g *Growth) pendingRuns() int {
	return len(slices.CompactFunc(slices.Clone(g.Pending), func(a, b Addition) bool { return a.At.Equal(b.At) }))
}

// hold returns the brake that holds with any sleep period.
func (g *Growth) hold() Hold {
	switch {
	case g.Stopped != "":
		return Hold{Reason: g.Stopped}
	case g.pendingRuns()+g.Failures >= fewAdditions:
		return Hold{Reason: notStarted}
	}
	return Hold{}
}

const notStarted = "what it added is not started yet"

func stoppedText(name string, reason i18n.Text) i18n.Text {
	return i18n.Textf("rule %s adds no more: %s (%s)", name, reason, "roboconf do continue rules "+name)
}

// judgeGrowth takes an event of a rule that adds instances. It returns the text of an alarm if the rule stops now.
func (s *State) judgeGrowth(r *Rule, o Occurrence, w World) i18n.Text {
	if r.Effect != Grows || !w.Brakes() {
		return ""
	}

	g := s.Growth[r.Name.Text]
	stopped := g.Stopped != ""

	if !w.Running(Key(r, o.Instance)) {
		g.follow(o.At, w)
	}
	if o.At.Sub(g.Latest) > r.gap() || o.ByHand || rule.IsPlatform(o.Event) {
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
		g.measured(value, o.At, words)
	}

	s.putGrowth(r.Name.Text, g)

	if stopped || g.Stopped == "" {
		return ""
	}

	return stoppedText(r.Name.Text, g.Stopped)
}

// Relieved records that a value has ended the event of some rules, so their additions have helped.
func (s *State) Relieved(rules []Rule) {
	for i := range rules {
		if g, ok := s.Growth[rules[i].Name.Text]; ok {
			g.Series = Series{}
			s.putGrowth(rules[i].Name.Text, g)
		}
	}
}

// holdGrowth returns what keeps a rule with commands from adding instances.
func (s *State) holdGrowth(r *Rule, rec Record, now time.Time, w World) Hold {
	g := s.Growth[r.Name.Text]
	g.follow(now, w)
	if h := g.hold(); h.Reason != "" || r.Paced() {
		return h
	}

	if h := until(rec.Since.Add(minEventDuration), now, "its event must last %s", minEventDuration); h.Reason != "" {
		return h
	}

	young := newSoftware
	if r.Machines {
		young = newMachine
	}

	if !rec.Last.IsZero() && (len(g.Pending) > 0 || g.Failures > 0 || !w.Settled(rec.Touched)) {
		if h := until(rec.Last.Add(young), now, notStarted); h.Reason != "" {
			return h
		}
	}

	if h := until(g.Started.Add(takesLoad), now, "what it added must take load first"); h.Reason != "" {
		return h
	}

	maximum := perMinute
	if len(rec.Touched) > 0 {
		maximum = max(maximum, w.Alike(rec.Touched[0])/2) // half of them were added: they may double
	}

	if last := since(rec.Recent, now.Add(-time.Minute)); len(last) >= maximum {
		return until(last[len(last)-maximum].Add(time.Minute), now, "it adds at most %d instances in a minute", maximum)
	}

	return Hold{}
}

// growthAlarms returns the lasting alarms of rules that add instances, in any order.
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
