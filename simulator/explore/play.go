package explore

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/timetable"
	"github.com/roboconf/workbench/simulator/visitor"
)

// episode is a group of steps that belong together, such as a fault and its healing.
type episode struct {
	steps    []scenario.Step
	hopeless bool // it breaks something for which the application has no repair
}

func episodeOf(steps ...scenario.Step) episode { return episode{steps: steps} }

func pause(d time.Duration) episode { return episodeOf(scenario.Run{For: d}) }

func joinEpisodes(list ...episode) (all episode) {
	for _, e := range list {
		all.steps = append(all.steps, e.steps...)
		all.hopeless = all.hopeless || e.hopeless
	}
	return all
}

// story is what happens to an application after it has started. Afterwards the automation gets time to adapt, and is
// then observed.
type story struct {
	episodes []episode
	long     bool          // the story is observed until all jobs have recurred
	regrown  string        // the component that must grow again after the last episode, if it has shrunk
	pushed   string        // the component whose push is the only episode, or the last episode of a claim
	claim    *claim        // if set, it is checked after the episodes, and there is no observation period
	begin    time.Duration // the time at which the application is deployed
	summer   bool          // the story begins when summer time has shifted some jobs
}

func storyOf(episodes ...episode) story { return story{episodes: episodes} }

// steps returns the steps of all episodes, with consecutive pauses merged.
func (st story) steps() (list []scenario.Step) {
	for _, step := range joinEpisodes(st.episodes...).steps {
		if next, ok := step.(scenario.Run); ok && len(list) > 0 {
			if last, ok := list[len(list)-1].(scenario.Run); ok {
				list[len(list)-1] = scenario.Run{For: last.For + next.For}
				continue
			}
		}
		list = append(list, step)
	}

	return list
}

func (st story) duration() (d time.Duration) {
	for _, step := range st.steps() {
		if run, ok := step.(scenario.Run); ok {
			d += run.For
		}
	}
	return d
}

func (st story) hasFault() bool {
	return slices.ContainsFunc(st.steps(), func(s scenario.Step) bool {
		_, ok := s.(scenario.Break)
		return ok
	})
}

// hasFaultOrPush reports whether a story has a fault or a push, either of which may excuse a failed command.
func (st story) hasFaultOrPush() bool {
	return st.hasFault() ||
		slices.ContainsFunc(st.steps(), func(s scenario.Step) bool {
			_, ok := s.(scenario.Push)
			return ok
		})
}

// hasOutage reports whether a story has a temporary fault.
func (st story) hasOutage() bool {
	return slices.ContainsFunc(st.episodes, func(e episode) bool {
		return storyOf(e).hasFault() &&
			storyOf(e).duration() > 0
	})
}

// heartbeatInterval returns the longest heartbeat interval with which the manager still notices the faults of a story
// in time, or 0 for the default. A long interval speeds up the simulation, in which heartbeats would otherwise be most
// of the events.
func (st story) heartbeatInterval() time.Duration {
	switch {
	case !st.hasFault():
		return 10 * time.Minute
	case st.duration() > day/4:
		return 2 * time.Minute
	case st.hasOutage():
		return 0
	}

	return 30 * time.Second
}

// outcome is the result of playing a story.
type outcome struct {
	abandoned  bool  // the search has stopped in the meantime
	impossible error // the error of a step, such as the crash of a machine that a rule has removed
	// the profile has caused a random failure
	unlucky  bool
	verdicts map[Kind]verdict
	unrest   simulator.Unrest
	visit    *visit.Result // only set for a story that consists of a push

	ran, scaled []string    // the rules that ran, and the components that they scaled
	failures    []i18n.Text // why commands failed
}

// verdict is a harm that a story has shown, with the steps that check for it at the end of the story.
type verdict struct {
	simulator.Defect
	check []scenario.Step
}

// adaptationTime returns how long the rules are given to react.
func (s *subject) adaptationTime() time.Duration { return max(time.Hour, 3*s.maxRuleDelay) }

// periods returns how long automation may adapt after a story, and how long it is observed afterwards.
func (s *subject) periods(st story) (adapt, observe time.Duration) {
	adapt = s.adaptationTime()
	observe = max(2*time.Hour, 5*s.maxRuleDelay)

	if st.long {
		return max(adapt, s.cycle), max(observe, s.cycle, simulator.Lasting*day)
	}

	return adapt, observe
}

// playback is the state of a story that is being played.
type playback struct {
	*subject
	outcome
	story           story
	world           *simulator.World
	enough          func() bool
	endedAt         time.Duration // when the last episode ended
	effectsJudgedAt time.Duration // when the effects were last judged
	pausedAt        time.Duration // when the last pause began
	shrunk          int           // the working instances of story.regrown before the last episode
}

// play simulates a story and judges the result. It abandons the story when enough returns true. enough may be nil.
func (s *subject) play(st story, enough func() bool) outcome {
	o := s.simulation
	o.Heartbeat = st.heartbeatInterval()

	r := &playback{subject: s, story: st, world: simulator.New(s.app, o), enough: enough}
	r.verdicts = map[Kind]verdict{}
	for _, step := range append(st.steps(), scenario.ExpectInvariants{}) {
		r.world.Prepare(step)
	}

	r.applySteps(st.leadInSteps())
	r.applySteps(s.opening[:len(s.opening)-1])
	r.advance(s.startedAt)

	guest := &visitor.Visitor{}
	if st.pushed != "" && st.claim == nil {
		guest = r.world.Visit()
		all := services.Of(s.app)
		guest.Follow(all, visitor.Unconnected(s.app.Graph, all, nil, func(string) bool { return false }))
	}

	for _, e := range st.episodes {
		r.shrunk = r.world.Working(st.regrown)
		r.applySteps(e.steps)
	}

	switch {
	case r.impossible != nil:
		r.judgeConflict()
	case st.claim != nil:
		r.judgeClaim()
	default:
		r.observeAndJudge()
		r.visit = guest.Result()
	}

	if r.visit != nil && s.timetable.Interrupts() {
		r.visit = s.visitWithoutJobs(st)
	}

	r.summarize()

	if _, harms := r.verdicts[Recovery]; harms && len(s.jobs) > 0 && !st.long && st.hasOutage() {
		st.long = true // no job can be safe from an outage in its middle, so its next run gets a chance
		if _, stays := s.play(st, enough).verdicts[Recovery]; !stays {
			delete(r.verdicts, Recovery)
		}
	}

	return r.outcome
}

// visitWithoutJobs plays the push of a story again with the jobs suspended, so that their outages are not blamed on it.
func (s *subject) visitWithoutJobs(st story) *visit.Result {
	alone := *s
	alone.timetable = timetable.Report{}
	alone.opening = slices.Insert(slices.Clone(s.opening), 0, scenario.Step(scenario.Do{Op: manager.SetJob{Suspend: true}}))

	return alone.play(st, nil).visit
}

// applySteps executes steps in the simulation, and records the first one that is impossible.
func (r *playback) applySteps(steps []scenario.Step) {
	for _, step := range steps {
		if wait, ok := step.(scenario.Run); ok {
			r.pausedAt = r.world.Now()
			r.advance(wait.For)
		} else if err := r.world.Apply(step); err != nil && r.impossible == nil {
			r.impossible = i18n.Errorf("%s: %w", step.String(), err)
		}
	}
}

// advance lets the time d pass in the simulation, or less if checkProgress says that the story is over.
func (r *playback) advance(d time.Duration) {
	for end := r.world.Now() + d; r.world.Now() < end && !r.checkProgress(); {
		r.world.Run(min(end, r.world.Now()+5*time.Minute))
	}
}

// checkProgress records the harms that are visible at this moment, and notes whether the search has stopped. It returns
// true if the rest of the story can be skipped.
func (r *playback) checkProgress() bool {
	if r.endedAt > 0 {
		wait := scenario.Run{For: r.world.Now() - r.endedAt + 5*time.Minute}
		r.judgeCommands(wait)

		if r.world.Now()-max(r.effectsJudgedAt, r.endedAt) >= effectCheckInterval {
			r.judgeEffects(wait)
		}

		r.blame(Invariant, r.world.BrokenInvariantWords(), wait, scenario.ExpectInvariants{})

		for _, component := range r.stateful {
			check := scenario.ExpectData{Component: component}
			if r.statefulGuessed { // so that the story passes once the component keeps nothing
				check.Component = ""
			}
			r.blame(Data, r.world.LostDataWords(component), wait, check)
		}
	}

	r.abandoned = r.abandoned || (r.enough != nil && r.enough())
	return r.abandoned || r.impossible != nil || r.world.Runaway() || r.isQuiescent() || r.hasAllVerdicts()
}

// hasAllVerdicts reports whether the story has shown every kind of harm that the search is looking for.
func (r *playback) hasAllVerdicts() bool {
	return len(r.kinds) > 0 && !slices.ContainsFunc(r.kinds, func(k Kind) bool { return r.verdicts[k].Text == "" })
}

// isQuiescent reports whether nothing has happened for longer than any rule waits. Repairs pause for up to 30 minutes.
func (r *playback) isQuiescent() bool {
	t := r.world.Trace()
	trial := r.story.claim != nil && r.story.claim.kind != Command // it waits for no job
	return ((r.endedAt > 0 && !r.story.long) || trial) &&
		r.world.Now()-max(r.endedAt, r.pausedAt, t.At(t.Len()-1).At) > 30*time.Minute+2*r.maxRuleDelay
}

// blame records a verdict with the given text, the default fix and the suspect files. It does nothing if text is empty.
func (r *playback) blame(kind Kind, text i18n.Text, check ...scenario.Step) {
	if _, ok := r.verdicts[kind]; text != "" && !ok {
		r.recordVerdict(kind, simulator.Defect{
			Text:  text,
			Cure:  defaultFixes[kind],
			Files: r.suspectFiles(kind),
		}, check...)
	}
}

// observeAndJudge lets the automation adapt after the last episode, observes it, and records a verdict for each harm
// that it sees.
func (r *playback) observeAndJudge() {
	w := r.world
	adapt, observe := r.periods(r.story)
	r.endedAt = w.Now()
	r.advance(adapt)

	wait := scenario.Run{For: adapt}
	from := w.Now()
	regrown := w.Working(r.story.regrown)
	broken := w.RecoveryWords(observe, r.checkProgress)

	r.checkProgress()
	r.judgeEffects(scenario.Run{For: max(w.Now()-r.endedAt, time.Minute)})
	r.judgeRollout()

	// A later job may clean up, so growth is only judged once all jobs have recurred.
	if r.story.long || !slices.ContainsFunc(r.jobs, func(j timedJob) bool { return j.adds }) {
		r.blame(Growth, w.GrowthWords(r.endedAt+(adapt+observe)/2), scenario.ExpectBounded{For: adapt + observe})
	}

	if w.Runaway() {
		return
	}

	r.unrest = w.Unrest(from)
	r.blame(Flapping, describeFlapping(r.unrest), wait, scenario.ExpectSteady{For: observe})

	rollout := w.Rollout() // a failed rollout waits for a user
	r.unlucky = w.Unlucky()
	if r.unlucky || joinEpisodes(r.story.episodes...).hopeless ||
		(rollout.ID > 0 && rollout.State != manager.RolloutDone) {
		return
	}

	r.blame(Recovery, broken, wait, scenario.ExpectRecovered{For: observe})
	c := r.story.regrown
	if r.shrunk < len(r.paths[c]) && regrown <= r.shrunk && r.unrest.Turns == 0 && slices.Contains(w.Scaled(), c) {
		text := i18n.Textf("%s does not grow again when the load returns: %d are started", c, regrown)
		r.blame(Recovery, text, wait, scenario.ExpectAtLeast{Count: r.shrunk + 1, Component: c})
	}
}

// summarize records which rules ran, which components they scaled, and why commands failed.
func (r *playback) summarize() {
	r.scaled = r.world.Scaled()

	for e := range r.world.Trace().Since(0) {
		if e.Run.Failure != "" {
			r.failures = appendUnique(r.failures, i18n.Textf("%s: %s", e.Run.Command, e.Run.Failure))
		}
	}

	for _, rule := range r.world.Automation().Rules {
		if !rule.Last.IsZero() {
			r.ran = append(r.ran, rule.Name)
		}
	}
}
