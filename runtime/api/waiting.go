package api

import (
	"fmt"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Progress says what a machine of an environment is doing while it is not ready or is running recipes.
type Progress struct {
	Activity i18n.Text `json:"activity"`          // for users, such as "waiting for SSH"
	Since    time.Time `json:"since"`             // when the activity started
	Problem  i18n.Text `json:"problem,omitempty"` // what prevents the machine's agent from connecting
	Console  []string  `json:"console,omitempty"` // the last console lines, after two minutes of silence
}

// WaitingMachine is a machine with its progress.
type WaitingMachine struct {
	Path string `json:"path"` // the path of the machine
	Progress
}

// Waiting lists what a deployment waits for.
type Waiting struct {
	Machines []WaitingMachine `json:"machines,omitempty"`
	Billed   []string         `json:"billed,omitempty"` // the paths of all machines that cost money
}

// Add records the progress of a machine, unless progress is nil, and whether the machine is billed.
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

// Elapsed formats how long something has lasted: "41s", "2m5s", "3h20m".
func Elapsed(d time.Duration) string {
	if d >= time.Hour {
		return strings.TrimSuffix(d.Truncate(time.Minute).String(), "0s")
	}
	return max(d, 0).Truncate(time.Second).String()
}

// Few joins the first four items of a list, and counts the rest in a form that needs no translation.
func Few(items []string) string {
	const limit = 4
	if len(items) > limit {
		return fmt.Sprintf("%s (+%d)", strings.Join(items[:limit], ", "), len(items)-limit)
	}
	return strings.Join(items, ", ")
}
