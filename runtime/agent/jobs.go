package agent

import (
	"slices"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

func sourceOf(i message.Import) source { return source{i.App, i.Prefix, i.Path} }

// jobDone reports whether an export is that of a job whose success the manager has stored (LC-176).
func (a *Agent) jobDone(from source) bool {
	return slices.ContainsFunc(a.jobs, func(job message.Import) bool { return sourceOf(job) == from })
}

// published reports whether the last word of a source was a publication.
func (a *Agent) published(from source) bool {
	last, known := a.heard[from]
	return known && !last.gone
}

// setJobs handles a JobsDone. What a job publishes itself comes first.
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

// importJobs gives an instance the stored exports of the jobs that publish nothing.
func (a *Agent) importJobs(i int32) {
	for _, job := range a.jobs {
		if from := sourceOf(job); !a.published(from) {
			a.record(i, &news{source: from, vars: job.Vars})
		}
	}
}

// skipJob makes a job started without its recipe, and without its imports (LC-177).
func (a *Agent) skipJob(i int32) {
	in := &a.insts[i]
	reason := message.Why{Kind: message.WhyDoneBefore}
	in.skip = false
	in.problem = nil
	a.beginStart(i, reason)
	a.endStart(i, reason)
}

// failedJob reports whether a job has failed with a version that it keeps. A new model is no reason to repeat that.
func (a *Agent) failedJob(i int32) bool {
	in := &a.insts[i]
	return a.coordinated() && in.policy != nil && in.policy.Job && in.failedIn(lifecycle.Start.String())
}

// sparesJob reports whether a message waits for the job that is running, because it only brings another version,
// or has crossed the report of a start that the manager did not request (LC-178).
func (a *Agent) sparesJob(m *message.Envelope, by supersession) bool {
	request, _ := m.Body.(*message.InstanceRequest)
	_, resets := m.Body.(*message.AgentReset)
	crossed := !resets && a.current == nil && m.Time.Sub(a.running.since) < sentTogether
	return a.coordinated() && a.running.op == lifecycle.Start && a.policy(a.running.inst).Job &&
		(by != byStop || crossed || (request != nil && request.KeepExports))
}
