package explore

import (
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// claim is an expectation that follows from the application's files, and that must be met at the end of one story.
type claim struct {
	kind      Kind
	expect    scenario.Step
	text, fix i18n.Text // the finding and its fix if the expectation fails
	files     []string
	rule      string // the rule whose reason for waiting explains a failure; may be empty
}

// claimStory returns the story that tests a claim. It suspends the jobs first, because they would obscure what rules
// and rollouts do.
func (s *subject) claimStory(c claim, episodes ...episode) story {
	if len(s.jobs)+len(s.rareJobs) > 0 && len(episodes) > 0 {
		episodes = append([]episode{episodeOf(scenario.Do{Op: manager.SetJob{Suspend: true}})}, episodes...)
	}
	return story{episodes: episodes, claim: &c}
}

// filterClaimStories keeps the stories whose claims are of a kind that the search is looking for. It keeps none if an
// instance of the application never starts.
func (s *subject) filterClaimStories(list []story) []story {
	return slices.DeleteFunc(list, func(st story) bool {
		return s.blockedInstance != "" || !slices.Contains(s.kinds, st.claim.kind)
	})
}

// filesOf returns the files of a rule, of its commands and of its probes.
func (s *subject) filesOf(r ruleInfo) []string {
	files := simulator.RuleFiles(s.app.Scripts, r.Name.Text)
	for _, e := range r.Events {
		for _, t := range s.triggersOf(e.Text) {
			files = appendUnique(files, t.probeFile())
		}
	}
	return files
}

func formatNumber(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// recordVerdict records a defect of the given kind, with the steps that check for it. It does nothing if d is empty, or
// if the run already has a verdict of that kind.
func (r *playback) recordVerdict(kind Kind, d simulator.Defect, check ...scenario.Step) {
	if _, ok := r.verdicts[kind]; d.Text != "" && !ok {
		r.verdicts[kind] = verdict{d, slices.Clone(check)}
	}
}

// canBlameAutomation reports whether automation can be blamed for work that it has not done. That is not the case if an
// instance never starts, the story was abandoned, or the profile has caused a random failure.
func (r *playback) canBlameAutomation() bool {
	return r.blockedInstance == "" && !r.abandoned && !r.world.Unlucky()
}

// isInexcusable reports whether d is a defect that no fault or push of the story explains.
func (r *playback) isInexcusable(d simulator.Defect) bool {
	return d.Text != "" && r.canBlameAutomation() &&
		(!r.story.hasFaultOrPush() || (d.Inherent && len(r.story.episodes) == 1))
}

// judgeCommands records a verdict if a command has failed although no fault explains that.
func (r *playback) judgeCommands(wait ...scenario.Step) {
	if d := r.world.Check(scenario.ExpectCommands{}); r.isInexcusable(d) {
		r.recordVerdict(Command, d, append(wait, scenario.ExpectCommands{})...)
	}
}

// judgeEffects records a verdict if a command has succeeded without having its intended effect.
func (r *playback) judgeEffects(wait ...scenario.Step) {
	r.effectsJudgedAt = r.world.Now()

	if !slices.Contains(r.kinds, Effect) {
		return
	}

	if d := r.world.Check(scenario.ExpectEffects{}); r.isInexcusable(d) {
		r.recordVerdict(Effect, d, append(wait, scenario.ExpectEffects{})...)
	}
}

// judgeClaim records a verdict if the claim of the story is not met, unless its commands show a more precise cause.
func (r *playback) judgeClaim() {
	r.judgeCommands()
	r.judgeEffects()

	c := r.story.claim
	d := r.world.Check(c.expect)
	if d.Text == "" || len(r.verdicts) > 0 || !r.canBlameAutomation() || r.world.Runaway() {
		return
	}

	if c.text != "" {
		d = simulator.Defect{
			Text:  i18n.Join(": ", c.text, d.Text),
			Cure:  c.fix,
			Files: appendUnique(slices.Clone(c.files), d.Files...),
		}
	}

	for _, status := range r.world.Automation().Rules {
		if status.Name == c.rule && status.HoldText != "" && status.Until.IsZero() {
			d.Text = i18n.Textf("%s (%s)", d.Text, status.HoldText)
		}
	}

	r.recordVerdict(c.kind, d, c.expect)
}

// judgeConflict records a verdict against the rollout file if no plan exists for the story's push, and then clears
// r.impossible. It makes an exception for a component with a single instance, such as a database, that is only blocked
// by lines about other components. Such lines may protect it on purpose, and its release then needs --at-once.
func (r *playback) judgeConflict() {
	var conflict simulator.ConflictError
	if !errors.As(r.impossible, &conflict) || conflict.Lines == nil || !r.canBlameAutomation() || r.story.pushed == "" {
		return
	}

	if len(r.paths[r.story.pushed]) == 1 && !slices.ContainsFunc(conflict.Lines, func(l rollout.Line) bool {
		return rollout.Is(r.app.Graph, r.story.pushed, l.Subject.Type)
	}) {
		return
	}

	d := simulator.Defect{
		Text: i18n.Textf("%s cannot be released: %s: %s", r.story.pushed, conflict,
			i18n.Join("; ", conflict.Reasons...)),
		Cure:  "loosen one of these lines, or declare more instances",
		Files: r.rolloutFiles(),
	}

	for _, fix := range slices.Backward(conflict.Cures) {
		if !fix.AtOnce && !fix.Back {
			d.Cure = fix.Text
		}
	}

	r.impossible = nil
	r.recordVerdict(Release, d, scenario.ExpectRollout{})
}

// judgeRollout records a verdict against the rollout file if the story's push has paused, stalled or been aborted
// without a fault.
func (r *playback) judgeRollout() {
	state := r.world.Rollout().State
	if r.story.pushed == "" || !r.canBlameAutomation() ||
		(state != manager.RolloutPaused && state != manager.RolloutAborted &&
			state != manager.RolloutStalled) {
		return
	}

	r.recordVerdict(Release, simulator.Defect{
		Text: i18n.Textf("a sound release of %s is not completed: %s", r.story.pushed, r.world.Rollout().Headline()),
		Cure: "let gates watch events that started instances check, " +
			"and let no schedule or rule stop what the rollout needs",
		Files: appendUnique(r.rolloutFiles(), r.world.ActiveFiles()...),
	}, scenario.ExpectRollout{})
}

func (s *subject) rolloutFiles() (files []string) {
	for _, l := range rollout.Of(s.app.Scripts) {
		files = appendUnique(files, l.File)
	}
	return files
}

// effectCheckInterval is how often a long story looks for missing effects, so that the resulting finding is short.
const effectCheckInterval = 6 * time.Hour

// defaultFixes holds the advice for the kinds of harm whose findings come with no specific fix.
var defaultFixes = map[Kind]i18n.Text{
	Growth:    `give the rule "at most" for the component that it adds, or let a schedule remove each addition`,
	Invariant: `let the command "wait until" the other instances serve, run it at another time, or change the line`,
	Data:      "keep the data in a volume, or keep rules, schedules and surges away from that machine",
	Recovery:  "let a command start all that was stopped, also after a failure; for what is broken, use @repair",
}

// suspectFiles returns the files that may have caused a harm of the given kind.
func (r *playback) suspectFiles(kind Kind) []string {
	files := r.world.ActiveFiles()
	if kind == Invariant || (kind == Data && r.world.Rollout().ID > 0) {
		files = appendUnique(files, r.rolloutFiles()...)
	}

	for _, rule := range r.rules {
		if kind == Recovery && rule.starts {
			files = appendUnique(files, r.filesOf(rule)...)
		}
	}

	return files
}
