package explore

import (
	"math"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/simulator"
)

// describeFlapping returns a text that says how automation flaps, or "" if it does not.
func describeFlapping(u simulator.Unrest) i18n.Text {
	names := i18n.Join(" and ", i18n.RawAll(u.By)...)
	who := i18n.Textf("%s undo each other's work", names)
	if len(u.By) == 1 {
		who = i18n.Textf("%s undoes its own work", names)
	}

	period := i18n.Text("an hour")
	added := perHour(u, u.Added)
	removed := perHour(u, u.Removed)
	if u.Braked || min(added, removed) < 2 {
		period = i18n.Raw(rollout.Duration(max(u.During.Round(time.Minute), time.Minute)))
		added = u.Added
		removed = u.Removed
	}

	text := i18n.Textf("%s: in %s, %d instances are added and %d removed", who, period, added, removed)
	switch {
	case u.Braked:
		return i18n.Textf("%s, until an alert stops it", text)
	case u.Turns >= simulator.Lasting:
		return text
	case u.Loops():
		return i18n.Textf("The repairs of %s never end: in an hour, instances are started %d times", names,
			perHour(u, u.Restarted))
	}

	return ""
}

// perHour converts a count into a rate per hour. The result is at least 1, unless count is 0.
func perHour(u simulator.Unrest, count int) int {
	return max(min(count, 1), int(math.Round(float64(count)/max(u.During, time.Minute).Hours())))
}

// remedyText returns the lines that list the remedies of a finding, or that say that flapping has none.
func (f *Finding) remedyText(lang Language) (text string) {
	if f.Kind == Flapping && len(f.Remedies) == 0 {
		return lang.line("No other sleep period or threshold ends it. " +
			"Let only one rule or schedule decide about these instances.")
	}

	var format i18n.Text = "This ends it: %s in %s"
	for _, m := range f.Remedies {
		text += lang.line(format, m.Text, m.File)
		format = "This also ends it: %s in %s"
	}

	return text
}

// FlappingText describes the result of a search that only looked for flapping. dir is the folder of the application.
func (r Report) FlappingText(lang Language, dir string) string {
	f := r.Finding(Flapping)
	if f == nil {
		return lang.line("In %d simulations, the rules of %s always came to rest.",
			r.Directed, dir) + r.remarks(lang)
	}

	text := lang.line("%s, although nothing changes after", f.Text)
	for _, step := range f.Steps {
		text += "  " + step.String() + "\n"
	}

	if len(f.Steps) == 0 {
		text += "  deploy all\n"
	}

	return text + f.remedyText(lang) + r.remarks(lang)
}

// These types are the JSON form of the result of a search that only looked for flapping.
type (
	FlappingJSON struct {
		Simulations int         `json:"simulations"`
		Found       *flapJSON   `json:"found,omitempty"`
		Never       []string    `json:"never"`
		Failed      []i18n.Text `json:"failed"`
		NotTried    []i18n.Text `json:"notTried"`
	}
	flapJSON struct {
		Rules     []string `json:"rules"`
		Steps     []string `json:"steps"`
		Added     int      `json:"addedPerHour"`
		Removed   int      `json:"removedPerHour"`
		Restarted int      `json:"restartedPerHour,omitempty"`
		Remedies  []Remedy `json:"remedies"`
	}
)

// FlappingJSON returns the JSON form of FlappingText.
func (r Report) FlappingJSON() FlappingJSON {
	out := FlappingJSON{Simulations: r.Directed, Never: nonNil(r.Never), Failed: nonNil(r.Failed), NotTried: r.NotTried}

	f := r.Finding(Flapping)
	if f == nil {
		return out
	}

	u := f.Unrest
	out.Found = &flapJSON{Rules: u.By, Steps: []string{}, Remedies: nonNil(f.Remedies)}
	if u.Turns >= simulator.Lasting {
		out.Found.Added = perHour(u, u.Added)
		out.Found.Removed = perHour(u, u.Removed)
	} else {
		out.Found.Restarted = perHour(u, u.Restarted)
	}

	for _, step := range f.Steps {
		out.Found.Steps = append(out.Found.Steps, step.String())
	}

	return out
}
