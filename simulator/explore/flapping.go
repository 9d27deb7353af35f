package explore

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/simulator"
)

// describe says how automation flaps; "" if it does not.
func describe(u simulator.Unrest) string {
	names := strings.Join(u.By, " and ")
	verb := "undo each other's"
	if len(u.By) == 1 {
		verb = "undoes its own"
	}
	period, added, removed := "an hour", hourly(u, u.Added), hourly(u, u.Removed)
	if u.Braked || min(added, removed) < 2 {
		period, added, removed = rollout.Duration(max(u.During.Round(time.Minute), time.Minute)), u.Added, u.Removed
	}
	text := fmt.Sprintf("%s %s work: in %s, %d instances are added and %d removed", names, verb, period, added, removed)
	switch {
	case u.Braked:
		return text + ", until an alarm stops it"
	case u.Turns >= simulator.Lasting:
		return text
	case u.Loops():
		return fmt.Sprintf("The repairs of %s never end: in an hour, instances are started %d times", names,
			hourly(u, u.Restarted))
	}
	return ""
}

// hourly returns a count for each hour; 1 at least, unless it is 0.
func hourly(u simulator.Unrest, count int) int {
	return max(min(count, 1), int(math.Round(float64(count)/max(u.During, time.Minute).Hours())))
}

func (f *Finding) remedyText() (text string) {
	if f.Kind == Flapping && len(f.Remedies) == 0 {
		return "No other sleep period or threshold ends it. Let only one rule or job decide about these instances.\n"
	}
	this := "This"
	for _, m := range f.Remedies {
		text, this = text+fmt.Sprintf("%s ends it: %s in %s\n", this, m.Text, m.File), "This also"
	}
	return text
}

// FlappingText describes the result of a search for flapping alone, in the application of dir.
func (r Report) FlappingText(dir string) string {
	f := r.Finding(Flapping)
	if f == nil {
		return fmt.Sprintf("In %d simulations, the rules of %s always came to rest.\n%s", r.Directed, dir, r.remarks())
	}
	text := f.Text + ", although nothing changes after\n"
	for _, step := range f.Steps {
		text += "  " + step.String() + "\n"
	}
	if len(f.Steps) == 0 {
		text += "  deploy all\n"
	}
	return text + f.remedyText() + r.remarks()
}

// The result of a search for flapping alone, as JSON.
type (
	FlappingJSON struct {
		Simulations int       `json:"simulations"`
		Found       *flapJSON `json:"found,omitempty"`
		Never       []string  `json:"never"`
		Failed      []string  `json:"failed"`
		NotTried    []string  `json:"notTried"`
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
		out.Found.Added, out.Found.Removed = hourly(u, u.Added), hourly(u, u.Removed)
	} else {
		out.Found.Restarted = hourly(u, u.Restarted)
	}
	for _, step := range f.Steps {
		out.Found.Steps = append(out.Found.Steps, step.String())
	}
	return out
}
