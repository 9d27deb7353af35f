package local

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

var _ target.FaultInjector = (*Handler)(nil)

// Harm injects a fault by sending signals to the processes of a machine.
func (h *Handler) Harm(ctx context.Context, s target.Spec, what target.FaultKind) error {
	switch what {
	case target.EndAgent:
		return h.signalAndWait(ctx, i18n.Raw(what.String()), s, sigTerminate, true)
	case target.KillAgent:
		return h.KillAgent(ctx, s)
	case target.PowerOff:
		return h.Kill(ctx, s)
	case target.Suspend:
		return h.Suspend(ctx, s)
	case target.Resume:
		return h.Resume(ctx, s)
	}

	return &target.Error{
		Op:     what.String(),
		Target: Name,
		Scope:  s.Key.Scope,
		Class:  target.Invalid,
		Err:    i18n.Errorf("processes of this host share its network: %w", errors.ErrUnsupported),
	}
}

// Suspend suspends all processes of a machine. Observe then returns Running with the reason Suspended.
func (h *Handler) Suspend(ctx context.Context, s target.Spec) error {
	return h.signalAndWait(ctx, "suspend the machine", s, sigStop, false)
}

// Resume continues a suspended machine.
func (h *Handler) Resume(ctx context.Context, s target.Spec) error {
	return h.signalAndWait(ctx, "resume the machine", s, sigContinue, false)
}

// KillAgent kills only the agent, as in a crash. Advance starts it again.
func (h *Handler) KillAgent(ctx context.Context, s target.Spec) error {
	return h.signalAndWait(ctx, "kill the agent", s, os.Kill, true)
}

// Kill kills all processes of a machine, as in a power failure. The folder stays; Advance starts the agent again.
func (h *Handler) Kill(ctx context.Context, s target.Spec) error {
	return h.signalAndWait(ctx, "kill the machine", s, os.Kill, false)
}

// KillService kills the processes of the service of the instance at path.
func (h *Handler) KillService(ctx context.Context, s target.Spec, path string) error {
	config, _ := h.readSettings(s.Properties) // only the folder is needed
	command := target.KillServiceCommand(config.folder(s.Key).path("data"), path)
	err := exec.CommandContext(ctx, command[0], command[1:]...).Run()
	if _, failed := errors.AsType[*exec.ExitError](err); failed {
		return target.ErrNoService
	}

	return err
}

// tookEffect reports whether a signal has taken effect. That takes a moment for a program with many threads.
func tookEffect(p process, sig os.Signal) bool {
	now, there := inspectProcess(p.pid)
	if !there || now.start != p.start || now.isDead() {
		return true
	}
	return sig != os.Kill && (now.state == stateStopped) == (sig == sigStop)
}

// signalAndWait sends a signal to the agent or to all processes of a machine, then waits for the effect. It succeeds if
// the machine has no processes.
func (h *Handler) signalAndWait(ctx context.Context, op i18n.Text, s target.Spec, sig os.Signal, agentOnly bool) error {
	config, _ := h.readSettings(s.Properties) // only the folder is needed
	f := config.folder(s.Key)
	unlock, err := lockFolder(ctx, string(f))
	if errors.Is(err, errGone) {
		return &target.Error{Op: i18n.Key(op), Target: Name, Scope: s.Key.Scope, Class: target.NotFound, Err: err}
	}
	if err != nil {
		return classifyError(op, s, err)
	}
	defer unlock()

	rec, err := f.ownRecord(s.Key)
	if err != nil {
		return classifyError(op, s, err)
	}

	last, err := f.readRunState()
	if err != nil {
		return classifyError(op, s, err)
	}

	agent, _, err := h.findAgentProcess(f, rec, last)
	if err != nil {
		return classifyError(op, s, err)
	}

	members, err := h.machineProcesses(rec, last, agent, nil)
	if err != nil {
		return classifyError(op, s, err)
	}

	if sig == os.Kill && !agentOnly {
		last.Cuts++
		if err := writeJSON(f.path("run.json"), last); err != nil {
			return classifyError(op, s, err)
		}
		return classifyError(op, s, h.killRemaining(ctx, f, rec, last, agent, members))
	}

	if agentOnly {
		members = slices.DeleteFunc(members, func(p process) bool { return !p.isSame(agent) })
	}

	for _, p := range members {
		if err := sendSignal(p, sig); err != nil {
			return classifyError(op, s, err)
		}
	}

	for _, p := range members {
		for !tookEffect(p, sig) {
			if err := retry.Sleep(ctx, killPoll); err != nil {
				return classifyError(op, s, err)
			}
		}
	}

	return nil
}
