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
	return m, failure("create the machine", spec, err)
}

func (h *Handler) create(ctx context.Context, spec target.Spec) (target.Machine, error) {
	none := target.Machine{Key: spec.Key}

	s, r := h.read(spec.Properties)
	if err := r.Err("create the machine", spec.Key.Scope); err != nil {
		return none, err
	}

	if strings.Count(spec.Key.Scope, "/") > 1 {
		return none, errNested
	}

	answers := h.allReclaimed(ctx, s, spec.Properties)
	to, st, err := s.find(answers, spec.Key)
	if err == nil && st.agent == "" { // a lease is renewed
		to, st, err = h.take(ctx, s, answers, spec)
	}

	if err != nil {
		return none, err
	}

	return s.machine(spec.Key, to, st), nil
}

// findLeasedHost returns the host of a machine whose id is unknown, with the state of that host. If no host has the
// machine, the state has no lease.
//
// Hosts that do not answer are ignored as long as another host answers. They cannot run the agent of this machine,
// because the agent is only started when the id is known (target.Options.Created). A lease without an agent expires.
func (s settings) find(answers []found, key target.Key) (host, state, error) {
	var err, silent error
	answered := false
	for i, f := range answers {
		switch {
		case f.silent():
			silent = errors.Join(silent, f.err)
		case f.err != nil:
			err = errors.Join(err, f.err)
		case f.state.leased && f.state.Key == key && !f.state.lost:
			return s.hosts[i], f.state, nil
		default:
			answered = true
		}
	}

	if !answered {
		err = errors.Join(err, silent)
	}

	return host{}, state{}, err
}

// leaseHost leases the first host that is free and has the labels. If another process leases another host for the same
// machine at the same time, both give their hosts back.
func (h *Handler) take(ctx context.Context, s settings, answers []found, spec target.Spec) (host, state, error) {
	key, err := json.Marshal(lease{spec.Key, spec.Origin})
	if err != nil {
		return host{}, state{}, err
	}

	l, err := h.readLedger()
	if err != nil {
		return host{}, state{}, err
	}

	usable, err := s.usableHosts(answers, spec.Key, h.owner(spec.Key), h.plannedHosts(), l)
	if err != nil {
		return host{}, state{}, err
	}

	for _, to := range usable {
		st, err := h.ask(ctx, s, to, strings.NewReader(spec.UserData), "take",
			spec.Key.Token(), string(key), digestOf([]byte(spec.UserData)))
		if err != nil {
			return to, st, err
		}
		if st.other {
			continue
		}

		for i, f := range h.all(ctx, s) {
			elsewhere := s.hosts[i].Address() != to.Address() && f.state.identity != st.identity
			if elsewhere && f.state.leased && f.state.Key == spec.Key {
				_, err := h.ask(ctx, s, to, nil, "end", spec.Key.Token(), "0")
				return to, st, errors.Join(errBusy, err)
			}
		}

		return to, st, nil
	}

	return host{}, state{}, s.noHost(answers, spec.Key.Scope)
}

// noHostError returns an error that says why no host can serve a machine.
func (s settings) noHost(answers []found, scope string) error {
	if name := s.namedHost(scope); name != "" {
		return i18n.Errorf("%w: its host %s serves a machine already, does not answer, or is not listed",
			errNoHost, name)
	}

	var silent []string
	for i, f := range answers {
		if f.silent() && s.hosts[i].Serves(s.labels) {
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
func (s settings) machine(k target.Key, on host, st state) target.Machine {
	if !st.leased || st.Key != k {
		return target.Machine{Key: k, Phase: target.Absent}
	}

	m := target.Machine{Key: k, ID: on.ID(), Address: cmp.Or(s.announced(on), st.address), Phase: target.Creating}
	switch {
	case st.agent == "running" && st.given != s.announced(on):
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

	s, r := h.read(spec.Properties)
	if err := r.Err("look at the machine", spec.Key.Scope); err != nil {
		return unknown, err
	}

	on, st, err := h.locate(ctx, s, spec)
	if err != nil {
		return unknown, failure("look at the machine", spec, err)
	}

	return s.machine(spec.Key, on, st), nil
}

// locateMachine is like findLeasedHost, but if the host of the machine is known, it only asks that host. The host may
// have left the pool, in which case its machine stays there.
func (h *Handler) locate(ctx context.Context, s settings, spec target.Spec) (host, state, error) {
	if spec.ID == "" {
		return s.find(h.all(ctx, s), spec.Key)
	}

	on, err := s.hostWithID(spec.ID)
	if err != nil { // no machine of this handler has such an id
		return s.find(h.all(ctx, s), spec.Key)
	}

	if _, lost := h.findLost(spec.ID, lease{spec.Key, h.Origin}); lost && !h.Origin.Began.IsZero() {
		return on, state{}, nil
	}

	st, err := h.ask(ctx, s, on, nil, "status")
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
	return done, again, failure("start the machine", spec, err)
}

func (h *Handler) advance(ctx context.Context, spec target.Spec) (done bool, again time.Duration, err error) {
	s, r := h.read(spec.Properties)
	if err := r.Err("start the machine", spec.Key.Scope); err != nil {
		return false, 0, err
	}

	on, st, err := h.locate(ctx, s, spec)
	switch {
	case err != nil || !st.leased:
		return false, 0, err
	case st.agent != "running":
		if st.agent == "" { // before any recipe can write
			if err := h.recordVolumes(ctx, s, on, st, spec.Key); err != nil {
				return false, 0, err
			}
		}
		return false, startTime, h.launch(ctx, s, on, st, spec.Key, "start")
	case st.given != s.announced(on):
		return false, startTime, h.replaceAgent(ctx, s, on, spec.Key)
	}

	return true, 0, nil
}

// agentStartTime is how long an agent may take to exit because of wrong settings.
const startTime = 100 * time.Millisecond

// Destroy stops the agent and everything that its recipes left running, and then frees the host. Installed packages
// stay.
func (h *Handler) Destroy(ctx context.Context, spec target.Spec) error {
	s, r := h.read(spec.Properties)
	if err := r.Err("destroy the machine", spec.Key.Scope); err != nil {
		return err
	}

	if m, lost := h.findLost(spec.ID, lease{spec.Key, h.Origin}); lost {
		_ = h.Reclaim(ctx, spec.Properties, m) // its host need not answer
		return nil
	}

	on, st, err := h.locate(ctx, s, spec)
	if err == nil && st.leased && st.Key == spec.Key {
		s.foreign = spec.Key.Domain != h.Domain
		err = h.end(ctx, s, on, spec.Key)
	}

	return h.AdviseGiveUp(spec.ID, failure("destroy the machine", spec, err))
}

// terminateMachine runs the command "end" of machineScript, which stops the machine and frees its host.
func (h *Handler) end(ctx context.Context, s settings, on host, key target.Key) error {
	_, err := h.ask(ctx, s, on, nil, "end", key.Token(), strconv.Itoa(int(s.grace/(100*time.Millisecond))))
	return err
}

// List returns the machines of a domain on the hosts of a target. If some hosts do not answer, it returns the machines
// of the other hosts, with an error that wraps target.Unanswered.
func (h *Handler) List(ctx context.Context, properties map[string]string, domain string) ([]target.Machine, error) {
	s, r := h.read(properties)
	if err := r.Err("list the machines", ""); err != nil {
		return nil, err
	}

	var list []target.Machine
	silent := target.Unanswered{}
	for i, f := range h.all(ctx, s) {
		if f.err != nil {
			silent[s.hosts[i].ID()] = f.err
		} else if f.state.leased && (domain == "" || f.state.Key.Domain == domain) {
			m := s.machine(f.state.Key, s.hosts[i], f.state)
			m.Origin = f.state.Origin
			list = append(list, m)
		}
	}

	if err := ctx.Err(); err != nil {
		return nil, failure("list the machines", target.Spec{}, err)
	}

	if len(silent) > 0 {
		return list, failure("list the machines", target.Spec{}, silent)
	}

	return list, nil
}
