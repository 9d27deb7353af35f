package rollout

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
)

// Images call each other by name, often without declaring it, and many exit or fail their checks while the service that
// they call is away. A failure from before the start of another image therefore says nothing about a release. The
// rollout gives such a caller a chance to recover, and only counts what fails afterwards.

const (
	// recoveryTime is how long a caller has to recover after the start of another image. It is longer than the default
	// interval of health checks, and than the longest delay between two restarts.
	recoveryTime = 40 * time.Second
	// reportDelay is how much later than its cause a failure may be reported.
	reportDelay = 2 * time.Second
)

// runsImage reports whether an instance is the program of an image. Jobs do not count, because they must not be
// repeated.
func (r *Run) runsImage(n Instance) bool {
	policy := r.Graph().Policy(n.Component)
	return policy.Image && !policy.Job && !n.Machine
}

// mayBeCaller reports whether the absence of another image could explain the failure of an instance.
func (r *Run) mayBeCaller(n Instance) bool {
	f := n.Failure
	if !r.CallersRecover || f == nil || n.isStarted() || !n.Reachable || !r.runsImage(n) {
		return false
	}

	return f.Operation == lifecycle.Crashed || f.Operation == lifecycle.Unready || failedDuring(f, lifecycle.Start)
}

// staysDown reports whether the program of an instance has exited, and nothing is going to start it again.
func (r *Run) staysDown(i int32) bool {
	return r.At(i).State == lifecycle.DeployedStopped && !r.Pending(i)
}

// lastOtherStart returns the last time during this rollout at which an image of another component than that of n became
// started. It returns the zero time if none did.
func (r *Run) lastOtherStart(n Instance) (last time.Time) {
	for i := range r.Slots() {
		other := r.At(i)
		isOtherImage := other.isStarted() && other.Component != n.Component && r.runsImage(other)
		if isOtherImage && !other.Since.Before(r.status.Began) && other.Since.After(last) {
			last = other.Since
		}
	}

	return last
}

// restartCallers starts the images that have exited during the rollout, before the images of a step that is now done
// became started. Without that, a caller with "restart = no" would stay down.
func (r *Run) restartCallers(done *openStep) {
	for _, path := range done.awaitedPaths() {
		callee, _, _ := r.lookup(path)
		if !r.CallersRecover || !callee.isStarted() || !r.runsImage(callee) {
			continue
		}

		for i := range r.Slots() {
			n := r.At(i)
			exitedMeanwhile := !n.Since.Before(r.status.Began) && n.Since.Before(callee.Since)
			if exitedMeanwhile && n.Component != callee.Component && r.mayBeCaller(n) && r.staysDown(i) {
				r.StartAgain(i)
			}
		}
	}
}

// excuseStep returns a wait instead of the failure of a step, if the instance that has failed may only lack another
// image. It starts that instance again if it has exited before the start of the other image, or just after it.
func (r *Run) excuseStep(o *openStep, failure progress) progress {
	n, i, found := r.lookup(failure.cause.cause.Path)
	if !found || !r.mayBeCaller(n) {
		return failure
	}

	if callee := r.startingCallee(n); callee != "" {
		return newWait(i18n.Textf("%s waits for %s", n.Path, callee), 0)
	}

	last := r.lastOtherStart(n)
	exitedBefore := n.Since.Before(last) || (o.retries == 0 && n.Since.Before(last.Add(reportDelay)))
	if r.staysDown(i) && exitedBefore && o.retries < maxRetries {
		o.retries++
		r.StartAgain(i)
		return newWait(i18n.Textf("%s is tried again", n.Path), 0)
	}

	return r.excuseFailure(failure)
}

// startingCallee returns the path of an image of another component than that of n, for which an open step waits and
// which has not failed. It returns "" if there is none.
func (r *Run) startingCallee(n Instance) string {
	for k := range r.openSteps {
		o := &r.openSteps[k]
		for _, path := range o.awaitedPaths() {
			other, i, found := r.lookup(path)
			if o.failed || !found || other.Component == n.Component || !r.runsImage(other) {
				continue
			}

			// An instance that waits for its imports may be waiting for n.
			isComingUp := !other.State.Waits() || other.Failure.Retried() || r.Pending(i)
			if isComingUp && r.progressOfInstance(i, true).state == stepWaiting {
				return path
			}
		}
	}

	return ""
}

// excuseFailure returns a wait instead of the failure of an instance, if that instance was already failing when another
// image became started, and may still recover by itself.
func (r *Run) excuseFailure(failure progress) progress {
	n, i, found := r.lookup(failure.cause.cause.Path)
	if !found || !r.Ordered() || !r.mayBeCaller(n) || r.staysDown(i) {
		return failure
	}

	last := r.lastOtherStart(n)
	if !n.Failure.Time.Before(last.Add(reportDelay)) {
		return failure
	}

	if r.Pending(i) { // The start has its own time limit.
		return r.waitForAgent(i, "%s starts again")
	}

	remaining := last.Add(recoveryTime).Sub(r.Now)
	if remaining <= 0 {
		return failure
	}

	r.SetGateTimer(remaining)
	return newWait(i18n.Textf("%s is tried again", n.Path), 0)
}

// mustNotWait reports whether an operation brings back an image or its machine. A crash elsewhere does not hold it
// back, because the crash may be due to the absence of that image.
func (r *Run) mustNotWait(op operation.Op) bool {
	start, starts := op.(operation.StartAlone)
	return r.CallersRecover && starts && r.hasImage(start.Path)
}

// beginsReplacement reports whether the next step undeploys the machine of an image, which a later step creates again.
func (r *Run) beginsReplacement() bool {
	request, ok := r.steps[r.nextStep].Op.(operation.Request)
	if !r.CallersRecover || !ok || request.State != lifecycle.NotDeployed || !r.hasImage(request.Path) {
		return false
	}

	// Once a machine is gone, the rollout goes on until it is back.
	for _, step := range r.steps[:r.nextStep] {
		if earlier, ok := step.Op.(operation.Request); ok && r.upgradesLater(earlier.Path) {
			return false
		}
	}

	return r.upgradesLater(request.Path)
}

// upgradesLater reports whether a step that has not begun upgrades the instance at path, or one below it.
func (r *Run) upgradesLater(path string) bool {
	return slices.ContainsFunc(r.steps[r.nextStep:], func(step operation.RolloutStep) bool {
		upgraded := upgradedPath(step.Op)
		return upgraded != "" && model.Within(upgraded, path)
	})
}

// hasImage reports whether the instance at path, or one below it, is the program of an image.
func (r *Run) hasImage(path string) bool {
	return slices.ContainsFunc(r.Subtree(path, false), func(i int32) bool { return r.runsImage(r.At(i)) })
}
