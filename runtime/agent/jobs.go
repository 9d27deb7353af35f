package agent

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func sourceOf(i message.Import) source { return source{i.App, i.Prefix, i.Path} }

// isDoneJobExport reports whether an export belongs to a job whose success the manager has stored (LC-176).
func (a *Agent) isDoneJobExport(from source) bool {
	return slices.ContainsFunc(a.jobExports, func(job message.Import) bool { return sourceOf(job) == from })
}

// isPublished reports whether the last message from a source was a publication.
func (a *Agent) isPublished(from source) bool {
	last, known := a.received[from]
	return known && !last.withdrawn
}

// handleJobsDone replaces the stored exports of finished jobs, and updates their importers. Exports that a job
// publishes itself take precedence.
func (a *Agent) handleJobsDone(m *message.JobsDone) {
	before := a.jobExports
	a.jobExports = m.Exports
	for _, job := range a.jobExports {
		if from := sourceOf(job); !a.isPublished(from) {
			a.applyImport(&importUpdate{source: from, vars: job.Vars})
		}
	}

	for _, job := range before {
		if from := sourceOf(job); !a.isPublished(from) && !a.isDoneJobExport(from) {
			a.applyImport(&importUpdate{source: from, lost: true})
		}
	}
}

// importJobs gives an instance the stored exports of the jobs that do not publish anything themselves.
func (a *Agent) importJobs(i int32) {
	for _, job := range a.jobExports {
		if from := sourceOf(job); !a.isPublished(from) {
			a.recordImport(i, &importUpdate{source: from, vars: job.Vars})
		}
	}
}

// skipJob marks a job as started without running its recipe or waiting for its imports (LC-177).
func (a *Agent) skipJob(i int32) {
	inst := &a.instances[i]
	reason := message.Why{Kind: message.WhyDoneBefore}
	inst.skip = false
	inst.problem = nil
	a.beginStart(i, reason)
	a.finishStart(i, reason)
}

// isFailedJob reports whether an instance is a job that has failed with a version that it keeps. A new model is no
// reason to run such a job again.
func (a *Agent) isFailedJob(i int32) bool {
	inst := &a.instances[i]
	isPinnedJob := inst.policy != nil && inst.policy.Job
	return a.isCoordinated() && isPinnedJob && inst.failedIn(lifecycle.Start.String())
}

// waitsForJob reports whether a message must wait for the running job instead of cancelling it. It waits if it only
// brings another version, or if it crossed the report of a start that the manager did not request (LC-178).
func (a *Agent) waitsForJob(m *message.Envelope, reason supersedeReason) bool {
	request, _ := m.Body.(*message.InstanceRequest)
	_, resets := m.Body.(*message.AgentReset)
	crossed := !resets && a.current == nil && m.Time.Sub(a.running.since) < sequenceWindow
	keepsExports := request != nil && request.KeepExports
	isJobRunning := a.isCoordinated() && a.running.op == lifecycle.Start && a.policyOf(a.running.inst).Job

	return isJobRunning && (reason != supersededByStop || crossed || keepsExports)
}
