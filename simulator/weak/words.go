package weak

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/status"
)

// Span formats a number of seconds as a rounded duration.
func Span(seconds float64) string {
	switch {
	case seconds >= 2*3600:
		return fmt.Sprintf("%.0f h", seconds/3600)
	case seconds >= 120:
		return fmt.Sprintf("%.0f min", seconds/60)
	}
	return fmt.Sprintf("%.0f s", max(seconds, 1))
}

// Title returns the name of the part that is lost.
func (l Loss) Title() i18n.Text {
	name := i18n.Raw(l.Name)
	switch l.Role {
	case Primary:
		name = i18n.Textf("%s (primary)", l.Name)
	case Standby:
		name = i18n.Textf("%s (standby)", l.Name)
	}

	title := i18n.Textf("process %s", name)
	switch l.Kind {
	case Server:
		return "the whole server"
	case Host:
		if l.Volumes != nil {
			return i18n.Textf("node of the volume %s", l.Name)
		}
		return i18n.Textf("host %s", l.Name)
	case Machine:
		title = i18n.Textf("machine %s", name)
	}

	if l.Alike != nil && l.Role == "" {
		return i18n.Textf("%s, 1 of %d", title, len(l.Alike)+1)
	}

	return title
}

// Words returns a short description of the outcome.
func (o Outcome) Words() i18n.Text {
	switch {
	case o.Split:
		return "data split between replicas"
	case o.Visitors == Down && o.Lasting:
		return "down until you act"
	case o.Visitors == Down:
		return i18n.Textf("down for about %s", Span(o.Seconds))
	case o.Lasting:
		return "errors until you act"
	case o.Visitors == Partial:
		return i18n.Textf("errors for about %s", Span(o.Seconds))
	case o.Visitors == NoVisitors && o.Stopped != nil:
		return "stops until you act"
	case o.Visitors == NoVisitors:
		return "no lasting effect"
	case o.Visitors == Unknown && o.Stopped != nil:
		return "effect unknown; stays down"
	case o.Visitors == Unknown:
		return "effect unknown"
	case o.Stopped != nil:
		return "it stops, but not the site"
	}

	return "unnoticed"
}

func markIfGuessed(text i18n.Text, isGuess bool) i18n.Text {
	if isGuess {
		return i18n.Textf("%s (?)", text)
	}
	return text
}

// Effect returns the Words of a loss, with a question mark if they depend on a guess about calls.
func (l Loss) Effect() i18n.Text { return markIfGuessed(l.Words(), l.isEffectGuessed()) }

// isEffectGuessed reports whether the outcome depends on a guess about which services call each other.
func (l Loss) isEffectGuessed() bool {
	ofCalls := func(g Guess) bool { return g == GuessNeeded || g == GuessUnneeded || g == GuessHost }
	return slices.ContainsFunc(l.Guesses, ofCalls)
}

// DataWords describes the worst that happens to data, or returns "" if the loss affects none.
func (l Loss) DataWords() i18n.Text {
	var lost, recent []i18n.Text
	for _, d := range l.Data {
		if d.Fate == Lost || d.Unsaved == RedisNoDumps {
			lost = append(lost, markIfGuessed(i18n.Raw(d.Service), d.Guessed))
		} else if d.Fate == SinceSave || d.Fate == SinceReplication {
			recent = append(recent, markIfGuessed(i18n.Raw(d.Service), d.Guessed))
		}
	}

	switch {
	case lost != nil:
		return i18n.Textf("data lost: %s", i18n.Join(", ", lost...))
	case recent != nil:
		return i18n.Textf("recent writes lost: %s", i18n.Join(", ", recent...))
	case l.Loses(SinceBackup):
		return "data of the last backup"
	case l.Loses(Replicated):
		return markIfGuessed("data on other replicas", true)
	case l.Loses(OnMembers) && l.Role == Primary:
		return "data on the standbys"
	case l.Loses(OnMembers):
		return "data on the other members"
	case l.Kind == Machine && l.Data != nil && !l.Split:
		return markIfGuessed("data kept on a volume", slices.Contains(l.Guesses, GuessData))
	}

	return ""
}

// Words describes what a fix changes for a loss.
func (g Gain) Words() i18n.Text {
	before := g.Before
	after := g.After
	switch {
	case after.harmLevel() < before.harmLevel():
		return i18n.Textf("%s: %s -> %s", before.Title(), before.Words(), after.Words())
	case after.savesDataOf(before):
		return i18n.Textf("%s: %s -> %s", before.Title(), before.DataWords(), after.DataWords())
	}

	return i18n.Textf("%s: %s -> %s", g.Before.Title(), g.Before.Words(), g.After.OnceAccepted.Words())
}

// Notes returns further remarks on a loss, beyond its Effect and its DataWords.
func (r *Report) Notes(l Loss) (lines []i18n.Text) {
	for _, d := range l.Data {
		if d.Fate == SinceSave {
			lines = append(lines, d.durabilityAdvice())
		}
	}

	if l.Split {
		lines = append(lines,
			"no failover: the instances do not replicate, so consumers switch to different data; keep one, with backups")
	}

	if l.OnceAccepted != nil {
		lines = append(lines, i18n.Textf("once the rules are accepted: %s", l.OnceAccepted.Words()))
	}
	if l.Unwatched {
		lines = append(lines, "a script starts it, so nothing restarts it; use run in its recipe")
	}
	if !l.Lasting && l.Stopped != nil && !slices.Equal(l.Stopped, l.Services) {
		lines = append(lines, i18n.Textf("stopped until you act: %s", strings.Join(l.Stopped, ", ")))
	}
	if l.Rerouted && l.Kind == Machine {
		lines = append(lines, "other replicas serve; its open requests fail, a few others wait")
	}

	if l.Kind == Host {
		lines = append(lines, i18n.Textf("these machines share it: %s", strings.Join(l.Machines, ", ")))
	}
	for _, name := range l.Clusters {
		lines = append(lines, i18n.Textf("all members of %s run on it, so none is left to take over", name))
	}

	if l.Kind == Server && l.Data != nil {
		lines = append(lines, r.backupWords(l))
	}

	return lines
}

func (r *Report) backupWords(l Loss) i18n.Text {
	switch {
	case r.Backup == nil:
		return "no backup leaves this host"
	case !l.Loses(SinceBackup):
		return "no good backup has these data yet"
	case !r.Backup.Last.IsZero():
		return i18n.Textf("changes since the backup of %s UTC are lost", r.Backup.Last.UTC().Format(time.DateTime))
	}

	return i18n.Textf("the changes of up to %s are lost", Span(r.Backup.Hours*3600))
}

// Explain describes the assumption that a guess stands for.
func (r *Report) Explain(g Guess) i18n.Text {
	switch g {
	case GuessDurations:
		return "durations are defaults; roboconf calibrate measures yours"
	case GuessEntry:
		return i18n.Textf("no port is published, so traffic enters at %s", strings.Join(r.Entries, ", "))
	case GuessNeeded:
		return "each request needs every imported service, even a cache or a queue"
	case GuessUnneeded:
		return "requests only need the services that mandatory imports lead to"
	case GuessHost:
		return "each request needs the hosts that an environment or a command names"
	case GuessCallers:
		return "effect unknown: no connection leads from users to the service, but code may call it; " +
			"m in the diagram connects it"
	case GuessStateless:
		return "services without a note on data write no files that matter"
	case GuessUnsaved:
		return "settings outside of the model are not read; by default, the server does not save each write"
	case GuessReplicas:
		return "replicas that import from each other have the same data"
	case GuessPlacement:
		return "machines get the hosts of a first deployment; embedded.host chooses them"
	}

	return "name, image or recipe suggest that the service has data"
}

// Title returns a short description of what a fix does.
func (f Fix) Title() i18n.Text {
	switch f.Remedy {
	case AddCopy:
		return i18n.Textf("run a second replica of %s", f.Service)
	case AddFailover:
		return i18n.Textf("make %s a cluster with automatic failover", f.Service)
	case AddRestart:
		return i18n.Textf("restart %s when it crashes", f.Service)
	case AddVolume:
		return i18n.Textf("keep the data of %s on a volume", f.Service)
	case AddRepair:
		return "add a repair rule"
	}

	return "back up the server each night"
}

// Cautions returns what a user must know or do in addition to applying a fix.
func (f Fix) Cautions() (lines []i18n.Text) {
	switch f.Remedy {
	case AddCopy:
		lines = append(lines, i18n.Plural(f.Machines, "%d more machine; replicas share no files and no memory",
			"%d more machines; replicas share no files and no memory"))
		if f.Inner {
			lines = append(lines, "its callers use a load balancer, so it gets its own address in the header Host, not its name")
		}
		if f.Suspect != "" {
			lines = append(lines,
				i18n.Textf("check %s: with SQLite or uploads on its disk, each replica has different data", f.Suspect))
		}
	case AddFailover:
		lines = append(lines, i18n.Textf("%d more machines; it keeps its data, and each commit waits for a standby", f.Machines))
	case AddVolume:
		lines = append(lines, "the volume starts empty: save the data of a deployment first")
	case AddRepair:
		lines = append(lines, "it only acts after: roboconf do accept rules repair",
			"a replaced machine keeps only its volumes")
		if f.Suspect != "" {
			lines = append(lines, i18n.Textf("check %s: SQLite or uploads outside of volumes would be lost", f.Suspect))
		}
	case AddBackup:
		lines = append(lines, "it needs a place, such as sftp://USER@HOST/FOLDER")
	}

	for _, l := range f.Adds {
		lines = append(lines, i18n.Textf("new weak point: %s, %s", l.Title(), l.Words()))
	}

	return lines
}

// Words describes how much load a scale rule can handle.
func (c Capacity) Words() i18n.Text {
	text := i18n.Textf("Greatest load: %s %s, with %d %s", status.Figure(c.Load), c.Quantity, c.Reached, c.Component)
	if c.Seconds > 0 {
		text = i18n.Textf("%s after about %s", text, Span(c.Seconds))
	}

	if c.Reached < c.Max {
		text = i18n.Textf("%s; a limit keeps the rule from its maximum of %d", text, c.Max)
	}

	return i18n.Textf("%s; %s without the rule %s", markIfGuessed(text, c.Guessed),
		status.Figure(c.Target*float64(c.Declared)), c.Rule)
}

// Words describes what an environment costs.
func (p Price) Words() i18n.Text {
	if p.IsEstimate() {
		return i18n.Textf("%s: %.2f %s a month, without disks and addresses", p.Title(), p.Month, p.Currency)
	}

	if p.Currency == "" {
		return i18n.Textf("Price in %s: not known, because none is stored", p.Environment)
	}

	text := i18n.Textf("Price in %s: %.2f %s a month", p.Environment, p.Month, p.Currency)
	if p.Most > p.Month {
		text = i18n.Textf("%s, %.2f at the greatest load", text, p.Most)
	}

	if p.Unknown > 0 {
		text = i18n.Textf("%s; parts without a price: %d", text, p.Unknown)
	}

	return text
}

// Place returns the phrase "in the lab" or "in the environment NAME".
func (r *Report) Place() i18n.Text {
	if r.Environment == "" {
		return "in the lab"
	}
	return i18n.Textf("in the environment %s", r.Environment)
}

// Totals returns the lines about the whole application: loads, prices and rules.
func (r *Report) Totals() (lines []i18n.Text) {
	for _, c := range r.Capacities {
		lines = append(lines, c.Words())
	}

	for _, p := range r.Prices {
		lines = append(lines, p.Words())
	}

	if r.Observing != nil {
		lines = append(lines, i18n.Textf("Not active before roboconf do accept rules: %s",
			strings.Join(r.Observing, ", ")))
	}

	return lines
}
