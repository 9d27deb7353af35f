package api

import (
	"fmt"
	"strings"
	"time"
)

// Progress says what a machine of an environment is doing while it is not ready, or runs recipes.
type Progress struct {
	Activity string    `json:"activity"`          // for users, such as "waiting for SSH"
	Since    time.Time `json:"since"`             // when that began
	Problem  string    `json:"problem,omitempty"` // what keeps its agent away
	Console  []string  `json:"console,omitempty"` // the last lines of its console, once it is silent for two minutes
}

// WaitingMachine is a machine with its progress.
type WaitingMachine struct {
	Path string `json:"path"` // the path of its instance
	Progress
}

// Waiting lists what a deployment waits for.
type Waiting struct {
	Machines []WaitingMachine `json:"machines,omitempty"`
	Billed   []string         `json:"billed,omitempty"` // the paths of all machines that cost money
}

// Add adds what is known of a machine. progress may be nil.
func (w *Waiting) Add(path string, progress *Progress, billed bool) {
	if progress != nil {
		w.Machines = append(w.Machines, WaitingMachine{path, *progress})
	}
	if billed {
		w.Billed = append(w.Billed, path)
	}
}

// Waiting returns what the deployment waits for.
func (s Status) Waiting() (w Waiting) {
	for _, i := range s.Instances {
		w.Add(i.Path, i.Progress, i.Billed)
	}
	return w
}

// Activities returns a line for each activity, such as "booting: /db 41s, /web 39s".
func (w Waiting) Activities(now time.Time) (lines []string) {
	for _, group := range w.groups(func(p Progress) string { return p.Activity }) {
		var times []string
		for _, m := range group {
			times = append(times, m.Path+" "+Elapsed(now.Sub(m.Since)))
		}
		lines = append(lines, group[0].Activity+": "+Few(times))
	}
	return lines
}

// ConsoleMark begins the lines of Troubles that a machine has printed.
const ConsoleMark = "  | "

// Troubles returns what keeps agents away, and what silent machines have printed. Each trouble is a list of lines, and
// names all machines that have it.
func (w Waiting) Troubles() (troubles [][]string) {
	for _, group := range w.groups(func(p Progress) string { return p.Problem }) {
		troubles = append(troubles, []string{Few(pathsOf(group)) + ": " + group[0].Problem})
	}
	const mostConsoles = 3 // further machines of one image rarely say anything else
	consoles := w.groups(func(p Progress) string { return strings.Join(p.Console, "\n") })
	for _, group := range consoles[:min(len(consoles), mostConsoles)] {
		lines := []string{"the console of " + Few(pathsOf(group)) + " ends with:"}
		for _, line := range group[0].Console {
			lines = append(lines, ConsoleMark+line)
		}
		troubles = append(troubles, lines)
	}
	return troubles
}

// Costs says which machines cost money; "" if none does.
func (w Waiting) Costs() string {
	switch len(w.Billed) {
	case 0:
		return ""
	case 1:
		return "1 machine runs and costs money: " + w.Billed[0]
	}
	return fmt.Sprintf("%d machines run and cost money: %s", len(w.Billed), Few(w.Billed))
}

// groups returns the machines that have the same text, in order. Those without one are left out.
func (w Waiting) groups(text func(Progress) string) (groups [][]WaitingMachine) {
	index := map[string]int{}
	for _, m := range w.Machines {
		key := text(m.Progress)
		if at, known := index[key]; known {
			groups[at] = append(groups[at], m)
		} else if key != "" {
			index[key], groups = len(groups), append(groups, []WaitingMachine{m})
		}
	}
	return groups
}

func pathsOf(machines []WaitingMachine) (paths []string) {
	for _, m := range machines {
		paths = append(paths, m.Path)
	}
	return paths
}

// Elapsed formats how long something has lasted: "41s", "2m5s", "3h20m".
func Elapsed(d time.Duration) string {
	if d >= time.Hour {
		return strings.TrimSuffix(d.Truncate(time.Minute).String(), "0s")
	}
	return max(d, 0).Truncate(time.Second).String()
}

// Few joins the first items of a list, and counts the others in a form that needs no translation.
func Few(items []string) string {
	const most = 4
	if len(items) > most {
		return fmt.Sprintf("%s (+%d)", strings.Join(items[:most], ", "), len(items)-most)
	}
	return strings.Join(items, ", ")
}
