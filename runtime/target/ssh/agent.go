package ssh

import (
	"context"
	"slices"
	"strconv"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target"
)

var _ target.ServiceKiller = (*Handler)(nil)

// UpgradeAgent replaces the agent of a machine with the program that the target names, unless it already runs that
// program. The previous agent finishes its recipe first. Services and the processes that recipes started keep running.
func (h *Handler) UpgradeAgent(ctx context.Context, spec target.Spec) error {
	return h.withMachineHost(ctx, "upgrade the agent", spec, func(s settings, on host) error {
		return h.replaceAgent(ctx, s, on, spec.Key)
	})
}

// replaceAgent restarts an agent whose program or address differs from the target.
func (h *Handler) replaceAgent(ctx context.Context, s settings, on host, key target.Key) error {
	st, err := h.runCommand(ctx, s, on, nil, "agents")
	if err != nil {
		return err
	}
	return h.launchAgent(ctx, s, on, st, key, "upgrade")
}

// KillService kills the processes of the service of the instance at path.
func (h *Handler) KillService(ctx context.Context, spec target.Spec, path string) error {
	var st hostState
	err := h.withMachineHost(ctx, "kill a service", spec, func(s settings, on host) (err error) {
		st, err = h.runCommand(ctx, s, on, nil, "run",
			append([]string{spec.Key.Token()}, target.KillServiceCommand("data", path)...)...)
		return err
	})
	if err == nil && st.failed {
		return target.ErrNoService
	}

	return err
}

// Claim makes a machine refuse managers whose term is lower than the handler's. It returns the highest term that the
// machine has seen.
func (h *Handler) Claim(ctx context.Context, spec target.Spec) (target.Term, error) {
	var st hostState
	err := h.withMachineHost(ctx, "claim the machine", spec, func(s settings, on host) (err error) {
		st, err = h.runCommand(ctx, s, on, nil, "claim", spec.Key.Token())
		return err
	})
	return st.term, err
}

// withMachineHost calls do with the host of a machine. It fails if the machine does not exist.
func (h *Handler) withMachineHost(
	ctx context.Context, op i18n.Text, spec target.Spec, do func(settings, host) error,
) error {
	s, r := h.readSettings(spec.Properties)
	if err := r.Err(i18n.Key(op), spec.Key.Scope); err != nil {
		return err
	}

	on, st, err := h.locateMachine(ctx, s, spec)
	switch {
	case err != nil:
	case !st.leased || st.Key != spec.Key:
		err = ErrNoMachine
	default:
		err = do(s, on)
	}

	return classifyError(op, spec, err)
}

// launchAgent copies the agent to a host that lacks it, and then runs the command "start" or "upgrade" of
// machineScript.
func (h *Handler) launchAgent(
	ctx context.Context, s settings, on host, st hostState, key target.Key, command string,
) error {
	agent, err := h.loadAgent(ctx, s, st.processor)
	if err != nil {
		return err
	}

	if !slices.Contains(st.storedAgents, agent.digest) {
		if _, err = h.runCommand(ctx, s, on, agent.reader(), "store", agent.digest); err != nil {
			return err
		}
	}

	pretend := strconv.FormatBool(s.pretend)
	args := shellword.Join(agent.args...)
	_, err = h.runCommand(ctx, s, on, nil, command, key.Token(),
		agent.digest, pretend, args, s.announcedAddress(on), s.published)

	return err
}
