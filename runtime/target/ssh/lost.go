package ssh

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target"
)

// LostMachine is a machine that counts as terminated, but may still run on a host that was given up.
type LostMachine struct {
	Host      string     `json:"host"`
	Key       target.Key `json:"key"`
	Component string     `json:"component,omitempty"`
	Began     time.Time  `json:"began"` // when its deployment started, because the next one has the same keys
	Since     time.Time  `json:"since"`
}

// matchesLease reports whether the lease on a host belongs to this machine. Leases of early releases have no origin.
func (m LostMachine) matchesLease(host string, l lease) bool {
	return m.Host == host && m.Key == l.Key && (l.Origin.Began.IsZero() || m.Began.Equal(l.Origin.Began))
}

// LostMachines returns the machines that Reclaim has not removed yet.
func (h *Handler) LostMachines() []LostMachine {
	l, _ := h.readLedger() // plans report the error; existing machines must stay reachable
	return l.Lost
}

// findLost returns the lost machine that has the lease on a host.
func (h *Handler) findLost(host string, l lease) (LostMachine, bool) {
	for _, m := range h.LostMachines() {
		if m.matchesLease(host, l) {
			return m, true
		}
	}
	return LostMachine{}, false
}

// ErrAnswers means that a host cannot be given up, because it answers.
var ErrAnswers = i18n.Errorf("it answers, so nothing was changed; to end its machine, use roboconf do undeploy")

// GiveUp records a machine as lost, so that it counts as absent without asking its host. The volumes that it leaves
// there stay known. It returns ErrAnswers if the host answers.
func (h *Handler) GiveUp(ctx context.Context, spec target.Spec) error {
	s, _ := h.readSettings(spec.Properties) // the target may have lost its last host
	on, err := s.hostWithID(spec.ID)
	if _, already := h.findLost(spec.ID, lease{spec.Key, h.Origin}); already || err != nil {
		return err
	}

	if answer := h.runReadOnly(ctx, s, on, "status"); answer.err == nil {
		return ErrAnswers
	}

	if err := ctx.Err(); err != nil {
		return err
	}

	return h.changeLedger(func(l *ledger) {
		now := time.Now()
		l.Lost = append(l.Lost, LostMachine{spec.ID, spec.Key, spec.Component, h.Origin.Began, now})
		if last, _ := latestVolume(h.owner(spec.Key), l.Volumes); last.Host != spec.ID {
			l.Volumes = append(l.Volumes, h.volumesOf(s, spec.ID, spec.Key, now)...)
		}
	})
}

// forgetAfter is how long a lost host is still tried after the target has stopped listing it.
const forgetAfter = 30 * 24 * time.Hour

// Reclaim terminates a lost machine if its host answers. The volumes are kept, and the host is free afterwards.
func (h *Handler) Reclaim(ctx context.Context, properties map[string]string, m LostMachine) error {
	if !ListsHost(properties, m.Host) && time.Since(m.Since) > forgetAfter {
		return h.forgetLost(m)
	}

	s, _ := h.readSettings(properties) // as for GiveUp
	on, err := s.hostWithID(m.Host)
	if err == nil {
		err = h.runReadOnly(ctx, s, on, "status").err
	}

	if err != nil {
		return err
	}

	h.reclaiming.Lock() // a second termination could hit the next machine there, which may have the same token
	defer h.reclaiming.Unlock()

	st, err := h.runCommand(ctx, s, on, nil, "status")
	if err == nil && st.leased && m.matchesLease(m.Host, st.lease) {
		s.foreign = !m.Began.Equal(h.Origin.Began)
		err = h.terminateMachine(ctx, s, on, m.Key)
	}

	if err != nil {
		return err
	}

	return h.forgetLost(m)
}

func (h *Handler) forgetLost(m LostMachine) error {
	return h.changeLedger(func(l *ledger) {
		l.Lost = slices.DeleteFunc(l.Lost, func(other LostMachine) bool {
			return other.Host == m.Host && other.Key == m.Key && other.Began.Equal(m.Began)
		})
	})
}

// scanAndReclaim is like scanHosts, but first terminates the lost machines on hosts that are back.
func (h *Handler) scanAndReclaim(ctx context.Context, s settings, properties map[string]string) []hostAnswer {
	answers := h.scanHosts(ctx, s)
	if !slices.ContainsFunc(answers, func(answer hostAnswer) bool { return answer.state.lost }) {
		return answers
	}

	for i, answer := range answers {
		if m, ok := h.findLost(s.hosts[i].ID(), answer.state.lease); ok {
			_ = h.Reclaim(ctx, properties, m) // after an error, its host stays taken
		}
	}

	return h.scanHosts(ctx, s)
}

// AdviseGiveUp adds advice on giving up the host to the error of a host that does not answer.
func (h *Handler) AdviseGiveUp(host string, err error) error {
	e, ok := errors.AsType[*target.Error](err)
	if ok && host != "" && h.Origin.Environment != "" && e.Fix == "" && (hostAnswer{err: err}).isSilent() {
		e.Fix = i18n.Textf("if the host is gone for good: %s",
			shellword.Join("roboconf", "give-up", host, "-e", h.Origin.Environment))
	}
	return err
}
