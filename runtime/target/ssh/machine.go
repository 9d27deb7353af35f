package ssh

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

const ownProcessor = runtime.GOARCH

var (
	errNoHost = i18n.Errorf("no host of the pool is free")
	errBusy   = i18n.Errorf("another machine was created there meanwhile")
	errNested = i18n.Errorf("a host cannot hold a machine inside another one")
)

// Create leases a free host for the machine, or finds the host that it already has, and gives it the user data.
func (h *Handler) Create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	m, err := h.create(ctx, spec)
	return m, classifyError("create the machine", spec, err)
}

// create leases a host for a machine, or renews the lease if the agent has not been started, and returns the machine.
// It does not start the agent. It first terminates the lost machines on hosts that are back.
func (h *Handler) create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	none := target.Machine{Key: spec.Key}

	s, r := h.readSettings(spec.Properties)
	if err := r.Err("create the machine", spec.Key.Scope); err != nil {
		return none, err
	}

	if strings.Count(spec.Key.Scope, "/") > 1 {
		return none, errNested
	}

	answers := h.scanAndReclaim(ctx, s, spec.Properties)
	to, st, err := s.findLeasedHost(answers, spec.Key)
	if err == nil && st.agent == "" { // a lease is renewed
		to, st, err = h.leaseHost(ctx, s, answers, spec)
	}

	if err != nil {
		return none, err
	}

	return s.toMachine(spec.Key, to, st), nil
}

// findLeasedHost returns the host of a machine whose id is unknown, with the state of that host. If no host has the
// machine, the state has no lease.
//
// Hosts that do not answer are ignored as long as another host answers. They cannot run the agent of this machine,
// because the agent is only started when the id is known (target.Options.Created). A lease without an agent expires.
func (s settings) findLeasedHost(answers []hostAnswer, key target.Key) (host, hostState, error) {
	var err, silent error
	answered := false
	for i, answer := range answers {
		switch {
		case answer.isSilent():
			silent = errors.Join(silent, answer.err)
		case answer.err != nil:
			err = errors.Join(err, answer.err)
		case answer.state.leased && answer.state.Key == key && !answer.state.lost:
			return s.hosts[i], answer.state, nil
		default:
			answered = true
		}
	}

	if !answered {
		err = errors.Join(err, silent)
	}

	return host{}, hostState{}, err
}

// leaseHost leases the first host that is free and has the labels. If another process leases another host for the same
// machine at the same time, both give their hosts back.
func (h *Handler) leaseHost(
	ctx context.Context, s settings, answers []hostAnswer, spec target.Spec,
) (host, hostState, error) {
	key, err := json.Marshal(lease{spec.Key, spec.Origin})
	if err != nil {
		return host{}, hostState{}, err
	}

	l, err := h.readLedger()
	if err != nil {
		return host{}, hostState{}, err
	}

	usable, err := s.usableHosts(answers, spec.Key, h.owner(spec.Key), h.plannedHosts(), l)
	if err != nil {
		return host{}, hostState{}, err
	}

	for _, to := range usable {
		st, err := h.runCommand(ctx, s, to, strings.NewReader(spec.UserData), "take",
			spec.Key.Token(), string(key), digestOf([]byte(spec.UserData)))
		if err != nil {
			return to, st, err
		}
		if st.otherMachine {
			continue
		}

		for i, answer := range h.scanHosts(ctx, s) {
			elsewhere := s.hosts[i].Address() != to.Address() && answer.state.identity != st.identity
			if elsewhere && answer.state.leased && answer.state.Key == spec.Key {
				_, err := h.runCommand(ctx, s, to, nil, "end", spec.Key.Token(), "0")
				return to, st, errors.Join(errBusy, err)
			}
		}

		return to, st, nil
	}

	return host{}, hostState{}, s.noHostError(answers, spec.Key.Scope)
}

// noHostError returns an error that says why no host can serve a machine.
func (s settings) noHostError(answers []hostAnswer, scope string) error {
	if name := s.namedHost(scope); name != "" {
		return i18n.Errorf("%w: its host %s serves a machine already, does not answer, or is not listed",
			errNoHost, name)
	}

	var silent []string
	for i, answer := range answers {
		if answer.isSilent() && s.hosts[i].Serves(s.labels) {
			silent = append(silent, s.hosts[i].ID())
		}
	}

	var what, but i18n.Text
	if len(s.labels) > 0 {
		what = i18n.Textf(" with the labels %s", strings.Join(s.labels, ", "))
	}

	if len(silent) > 0 {
		but = i18n.Textf("; no answer from %s", strings.Join(silent, ", "))
	}

	return i18n.Errorf("%w: %d hosts%s serve machines already, or lack a label%s",
		errNoHost, len(s.hosts)-len(silent), what, but)
}

// toMachine converts the state of a host to the state of its machine.
func (s settings) toMachine(k target.Key, on host, st hostState) target.Machine {
	if !st.leased || st.Key != k {
		return target.Machine{Key: k, Phase: target.Absent}
	}

	m := target.Machine{
		Key:     k,
		ID:      on.ID(),
		Address: cmp.Or(s.announcedAddress(on), st.address),
		Phase:   target.Creating,
	}
	switch {
	case st.agent == "running" && st.announced != s.announcedAddress(on):
		m.Phase = target.Stopped
		m.Reason = "its address has changed to " + m.Address
	case st.agent == "running":
		m.Phase = target.Running
	case st.agent == "stopped":
		m.Phase = target.Stopped
		m.Reason = st.reason
	}

	return m
}

// Observe returns the state of a machine, which follows from the lease and the agent on its host.
func (h *Handler) Observe(ctx context.Context, spec target.Spec) (target.Machine, error) {
	unknown := target.Machine{Key: spec.Key}

	s, r := h.readSettings(spec.Properties)
	if err := r.Err("look at the machine", spec.Key.Scope); err != nil {
		return unknown, err
	}

	on, st, err := h.locateMachine(ctx, s, spec)
	if err != nil {
		return unknown, classifyError("look at the machine", spec, err)
	}

	return s.toMachine(spec.Key, on, st), nil
}

// locateMachine is like findLeasedHost, but if the host of the machine is known, it only asks that host. The host may
// have left the pool, in which case its machine stays there.
func (h *Handler) locateMachine(ctx context.Context, s settings, spec target.Spec) (host, hostState, error) {
	if spec.ID == "" {
		return s.findLeasedHost(h.scanHosts(ctx, s), spec.Key)
	}

	on, err := s.hostWithID(spec.ID)
	if err != nil { // no machine of this handler has such an id
		return s.findLeasedHost(h.scanHosts(ctx, s), spec.Key)
	}

	if _, lost := h.findLost(spec.ID, lease{spec.Key, h.Origin}); lost && !h.Origin.Began.IsZero() {
		return on, hostState{}, nil
	}

	st, err := h.runCommand(ctx, s, on, nil, "status")
	return on, st, err
}

// hostWithID returns the host of a machine, even if it has left the pool.
func (s settings) hostWithID(id string) (host, error) {
	for _, on := range s.hosts {
		if on.ID() == id {
			return on, nil
		}
	}
	return targetkeys.ParseHost(id)
}

// Advance copies the agent to the host and starts it. It restarts an agent that announces a different address than the
// target gives it, while services keep running. It returns whether the machine is ready, and otherwise when to observe
// it again.
func (h *Handler) Advance(
	ctx context.Context, spec target.Spec, _ target.Machine,
) (done bool, again time.Duration, err error) {
	done, again, err = h.advance(ctx, spec)
	return done, again, classifyError("start the machine", spec, err)
}

// advance starts the agent on the host of a machine if it does not run, and restarts it if it announces an outdated
// address. done is true if neither was needed and the host is leased. again is the time to wait for a started agent.
func (h *Handler) advance(ctx context.Context, spec target.Spec) (done bool, again time.Duration, err error) {
	s, r := h.readSettings(spec.Properties)
	if err := r.Err("start the machine", spec.Key.Scope); err != nil {
		return false, 0, err
	}

	on, st, err := h.locateMachine(ctx, s, spec)
	switch {
	case err != nil || !st.leased:
		return false, 0, err
	case st.agent != "running":
		if st.agent == "" { // before any recipe can write
			if err := h.recordVolumes(ctx, s, on, st, spec.Key); err != nil {
				return false, 0, err
			}
		}
		return false, agentStartTime, h.launchAgent(ctx, s, on, st, spec.Key, "start")
	case st.announced != s.announcedAddress(on):
		return false, agentStartTime, h.replaceAgent(ctx, s, on, spec.Key)
	}

	return true, 0, nil
}

// agentStartTime is how long an agent may take to exit because of wrong settings.
const agentStartTime = 100 * time.Millisecond

// Destroy stops the agent and everything that its recipes left running, and then frees the host. Installed packages
// stay.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	s, r := h.readSettings(spec.Properties)
	if err := r.Err("destroy the machine", spec.Key.Scope); err != nil {
		return err
	}

	if m, lost := h.findLost(spec.ID, lease{spec.Key, h.Origin}); lost {
		_ = h.Reclaim(ctx, spec.Properties, m) // its host need not answer
		return nil
	}

	on, st, err := h.locateMachine(ctx, s, spec)
	if err == nil && st.leased && st.Key == spec.Key {
		s.foreign = spec.Key.Domain != h.Domain
		err = h.terminateMachine(ctx, s, on, spec.Key)
	}

	return h.AdviseGiveUp(spec.ID, classifyError("destroy the machine", spec, err))
}

// terminateMachine runs the command "end" of machineScript, which stops the machine and frees its host.
func (h *Handler) terminateMachine(ctx context.Context, s settings, on host, key target.Key) error {
	_, err := h.runCommand(ctx, s, on, nil, "end", key.Token(), strconv.Itoa(int(s.grace/(100*time.Millisecond))))
	return err
}

// List returns the machines of a domain on the hosts of a target. If some hosts do not answer, it returns the machines
// of the other hosts, with an error that wraps target.Unanswered.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	s, r := h.readSettings(properties)
	if err := r.Err("list the machines", ""); err != nil {
		return nil, err
	}

	var list []target.Machine
	silent := target.Unanswered{}
	for i, answer := range h.scanHosts(ctx, s) {
		if answer.err != nil {
			silent[s.hosts[i].ID()] = answer.err
		} else if answer.state.leased && (domain == "" || answer.state.Key.Domain == domain) {
			m := s.toMachine(answer.state.Key, s.hosts[i], answer.state)
			m.Origin = answer.state.Origin
			list = append(list, m)
		}
	}

	if err := ctx.Err(); err != nil {
		return nil, classifyError("list the machines", target.Spec{}, err)
	}

	if len(silent) > 0 {
		return list, classifyError("list the machines", target.Spec{}, silent)
	}

	return list, nil
}
