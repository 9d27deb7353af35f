package automation

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// SetJob suspends or resumes jobs.
func (x *Engine) SetJob(op operation.SetJob) error {
	var suspended, names []string
	found := op.Name == ""
	for _, j := range x.files().jobs {
		meant := op.Name == "" || op.Name == j.Name || op.Name == j.ID
		staysSuspended := !meant && slices.Contains(x.suspended, j.ID)
		if staysSuspended || (meant && op.Suspend) {
			suspended = append(suspended, j.ID)
		}
		found = found || meant
		names = append(names, j.Name)
	}

	if !found {
		has := listOrNone(names)
		return i18n.Errorf("%s job %s: %s has no such job; it has %s", op.Verb(), op.Name, x.App, has)
	}

	x.suspended = suspended
	x.Host.Mark(Timed)
	x.jobs.Forget(x.scheduled())
	x.Host.Mark(Shown)

	return nil
}

// scheduledJobs returns all jobs, with the suspended jobs disabled.
func (x *State) scheduled() []job.Job {
	if len(x.suspended) == 0 {
		return x.files().jobs
	}

	jobs := slices.Clone(x.files().jobs)
	for k, j := range jobs {
		jobs[k].Enabled = j.Enabled && !slices.Contains(x.suspended, j.ID)
	}

	return jobs
}

// forgetRemoved drops the state of the jobs and conditions that are no longer in the scripts.
func (x *State) forgetRemoved() {
	x.suspended = slices.DeleteFunc(slices.Clone(x.suspended), func(id string) bool {
		return !slices.ContainsFunc(x.files().jobs, func(j job.Job) bool { return j.ID == id })
	})

	for _, event := range sortedKeys(x.held) {
		if x.files().condition(event) == nil {
			delete(x.held, event)
		}
	}
}

func listOrNone(names []string) i18n.Text {
	return cmp.Or(i18n.Raw(strings.Join(names, ", ")), "[[list of names]]none")
}

// queueDueJobs queues the commands of the jobs that are due (AU-60). A job whose previous run has not ended is skipped.
func (x *Engine) runJobs() {
	isQueued := func(id string) bool {
		return slices.ContainsFunc(x.runs, func(r run) bool { return r.job == id })
	}

	run, skipped := x.jobs.Due(x.scheduled(), x.Now, isQueued)
	for _, j := range skipped {
		x.Host.Emit(CommandEnded{
			ID:      x.Host.NextID(),
			App:     x.App,
			Command: j.Command,
			Origin:  status.FromSchedule,
			By:      j.Name,
			Started: x.Now,
			Error:   "its previous run has not ended",
		})
	}

	for _, j := range run {
		x.runs = append(x.runs, newRun(x.Host.NextID(), j))
	}

	if len(run)+len(skipped) > 0 {
		x.Host.Mark(Shown)
	}
}
