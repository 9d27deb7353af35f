package manager

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
)

func (m *Manager) setJob(a *app, op SetJob) error {
	var suspended, names []string
	found := op.Name == ""
	for _, j := range a.auto.files().jobs {
		meant := op.Name == "" || op.Name == j.Name || op.Name == j.ID
		if meant && op.Suspend || !meant && slices.Contains(a.auto.suspended, j.ID) {
			suspended = append(suspended, j.ID)
		}
		found, names = found || meant, append(names, j.Name)
	}
	if !found {
		has := listOrNone(names)
		return i18n.Errorf("%s job %s: %s has no such job; it has %s", op.Verb(), op.Name, a.name, has)
	}
	a.auto.suspended, m.rewake = suspended, true
	a.auto.jobs.Forget(a.auto.scheduled())
	m.touch(a)
	m.do(AppChanged{App: a.name, Kind: Edited, ID: m.corr})
	return nil
}

// scheduled returns the jobs, of which the suspended ones are disabled.
func (x *automation) scheduled() []job.Job {
	if len(x.suspended) == 0 {
		return x.files().jobs
	}
	jobs := slices.Clone(x.files().jobs)
	for k, j := range jobs {
		jobs[k].Enabled = j.Enabled && !slices.Contains(x.suspended, j.ID)
	}
	return jobs
}

// forgetRemoved drops what is known of jobs and conditions that the scripts do not have any more.
func (x *automation) forgetRemoved() {
	x.suspended = slices.DeleteFunc(slices.Clone(x.suspended), func(id string) bool {
		return !slices.ContainsFunc(x.files().jobs, func(j job.Job) bool { return j.ID == id })
	})
	for _, event := range sortedKeys(x.holding) {
		if x.files().condition(event) == nil {
			delete(x.holding, event)
		}
	}
}

func listOrNone(names []string) i18n.Text {
	return cmp.Or(i18n.Raw(strings.Join(names, ", ")), "[[list of names]]none")
}
