package agent

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func sourceOf(i message.Import) source { return source{i.App, i.Prefix, i.Path} }

// isDoneJobExport reports whether an export belongs to a job whose success the manager has stored (LC-176).
func (a *Agent) jobDone(from source) bool {
	return slices.ContainsFunc(a.jobs, func(job message.Import) bool { return sourceOf(job) == from })
}

// isPublished reports whether the last message from a source was a publication.
func (a *Agent) published(from source) bool {
	last, known := a.heard[from]
	return known && !last.gone
}

// handleJobsDone replaces the stored exports of finished jobs, and updates their importers. Exports that a job
// publishes itself take precedence.
func (a *Agent) setJobs(m *message.JobsDone) {
	before := a.jobs
	a.jobs = m.Exports
	for _, job := range a.jobs {
		if from := sourceOf(job); !a.published(from) {
			a.applyImport(&news{source: from, vars: job.Vars})
		}
	}

	for _, job := range before {
		if from := sourceOf(job); !a.published(from) && !a.jobDone(from) {
			a.applyImport(&news{source: from, lost: true})
		}
	}
}

// importJobs gives an instance the stored exports of the jobs that do not publish anything themselves.
func (a *Agent) importJobs(i int32) {
	for _, job := range a.jobs {
		if from := sourceOf(job); !a.published(from) {
			a.record(i, &news{source: from, vars: job.Vars})
		}
	}
}

// skipJob marks a job as started without running its recipe or waiting for its imports (LC-177).
func (a *Agent) skipJob(i int32) {
	in := &a.insts[i]
	reason := message.Why{Kind: message.WhyDoneBefore}
	in.skip = false
	in.problem = nil
	a.beginStart(i, reason)
	a.endStart(i, reason)
}

// isFailedJob reports whether an instance is a job that has failed with a version that it keeps. A new model is no
// reason to run such a job again.
func (a *Agent) failedJob(i int32) bool {
	in := &a.insts[i]
	isPinnedJob := in.policy != nil && in.policy.Job
	return a.coordinated() && isPinnedJob && in.failedIn(lifecycle.Start.String())
}

// waitsForJob reports whether a message must wait for the running job instead of cancelling it. It waits if it only
// brings another version, or if it crossed the report of a start that the manager did not request (LC-178).
func (a *Agent) sparesJob(m *message.Envelope, by supersession) bool {
	request, _ := m.Body.(*message.InstanceRequest)
	_, resets := m.Body.(*message.AgentReset)
	crossed := !resets && a.current == nil && m.Time.Sub(a.running.since) < sentTogether
	keepsExports := request != nil && request.KeepExports
	isJobRunning := a.coordinated() && a.running.op == lifecycle.Start && a.policy(a.running.inst).Job

	return isJobRunning && (by != byStop || crossed || keepsExports)
}
