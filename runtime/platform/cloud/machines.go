package cloud

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
)

// hostHandler installs agents on existing hosts, and runs scripts there. The handler of package target/ssh implements
// it.
type hostHandler interface {
	target.Handler
	Run(ctx context.Context, properties map[string]string, script string, arguments ...string) (string, error)
}

// machineHandler combines the handlers of clouds with the handler of hosts. For a target with connect = ssh, the cloud
// provides a machine, which is then treated as a host. Calls for other targets are passed on unchanged.
type machineHandler struct {
	target.Mux
	hosts hostHandler
	keys  *keyStore
	// expiryOf returns when the machines of a target power off automatically, or zero for never.
	expiryOf func(properties map[string]string) time.Time
	// agentSettings returns the settings of the agent of a machine. It is only set in the manager. Other processes do
	// not ask machines for the state of their agents.
	agentSettings func(context.Context, target.Spec) (string, error)

	mu           sync.Mutex
	observations map[target.Key]observation
}

// observation is what the latest calls have found out about a machine.
type observation struct {
	target.Machine           // as its cloud reported it
	waitReason     i18n.Text // why the last attempt to connect failed
	stoppedAt      time.Time // when its cloud last reported it as stopped
}

// connectPause is the time between two attempts to connect to a machine that boots. A server of OpenSSH 9.8 or later
// locks out a client that hangs up more than once a second (sshd_config(5), PerSourcePenalties).
const connectPause = 2 * time.Second

func (h *machineHandler) lastObservation(key target.Key) observation {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.observations[key]
}

// updateObservation applies change to the observation of a machine. An observation that becomes empty is deleted.
func (h *machineHandler) updateObservation(key target.Key, change func(*observation)) {
	h.mu.Lock()
	defer h.mu.Unlock()

	s := h.observations[key]
	change(&s)
	if s == (observation{}) {
		delete(h.observations, key)
	} else {
		h.observations[key] = s
	}
}

// Create creates a machine. For a target with connect = ssh, it adds the public key of the manager to the spec, and
// expects the user data from firstBootUserData.
func (h *machineHandler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	if target.OverSSH(s.Properties) {
		keys, err := h.keys.keysFor(s.Key)
		if err != nil {
			return target.Machine{Key: s.Key}, err
		}
		s.PublicKey, s.EndsItself = keys.managerPublic, !h.expiryOf(s.Properties).IsZero()
	}

	return h.Mux.Create(ctx, s)
}

// observeInCloud returns a machine as its cloud reports it, and records the observation.
func (h *machineHandler) observeInCloud(ctx context.Context, s target.Spec) (target.Machine, error) {
	m, err := h.Mux.Observe(ctx, s)
	if err == nil {
		h.updateObservation(s.Key, func(seen *observation) {
			seen.Machine = m
			if m.Phase == target.Absent {
				*seen = observation{}
			} else if m.Phase == target.Stopped {
				seen.stoppedAt = time.Now()
			}
		})
	}

	return m, err
}

// Observe returns the state of a machine. In the manager, a machine with connect = ssh only counts as running when its
// agent runs.
func (h *machineHandler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	if !target.OverSSH(s.Properties) || h.agentSettings == nil {
		return h.Mux.Observe(ctx, s)
	}

	m, err := h.observeInCloud(ctx, s)
	if err != nil || m.Phase != target.Running {
		return m, err
	}

	host, err := h.knownHostSpec(s, m)
	if errors.Is(err, errNotConnected) {
		m.Waiting = h.lastObservation(s.Key).waitReason
		m.Phase = target.Creating
		return m, nil
	}

	if err != nil {
		return m, err
	}

	switch on, err := h.hosts.Observe(ctx, host); {
	case err != nil: // its tunnel reports the reason
		m.Waiting = waitingForSSH(s.Properties, m.Address, err)
	case on.Phase == target.Stopped:
		m.Phase = on.Phase
		m.Reason = on.Reason
		m.Waiting = "starting its agent"
	case on.Phase != target.Running:
		m.Phase = target.Creating
		m.Waiting = "copying the agent"
	}

	return m, nil
}

// Advance takes the next step in setting up a machine. With connect = ssh, the steps of the cloud are followed by
// learning the host key and starting the agent. It returns whether the setup is complete, and otherwise how long to
// wait before the next call.
func (h *machineHandler) Advance(ctx context.Context, s target.Spec, seen target.Machine) (bool, time.Duration, error) {
	if !target.OverSSH(s.Properties) || h.agentSettings == nil {
		return h.Mux.Advance(ctx, s, seen)
	}

	m, end := h.lastObservation(s.Key).Machine, h.expiryOf(s.Properties)
	s.EndsItself = !end.IsZero()
	if s.EndsItself && m.Phase == target.Stopped && !time.Now().Before(end) {
		return false, 0, &target.Error{
			Op:    i18n.Key("start the machine"),
			Scope: s.Key.Scope,
			Class: target.Invalid,
			Err:   errEnvironmentExpired,
		}
	}

	if done, again, err := h.Mux.Advance(ctx, s, m); !done || err != nil || m.Phase != target.Running {
		return false, again, err
	}

	host, err := h.knownHostSpec(s, m)
	if errors.Is(err, errNotConnected) {
		err = h.learnHostKey(ctx, s, m)
		if class := target.ClassOf(err); class == target.Credentials ||
			class == target.Unavailable || class == target.Timeout {
			h.updateObservation(s.Key, func(seen *observation) {
				seen.waitReason = waitingForSSH(s.Properties, m.Address, err)
			})
			return false, connectPause, nil
		}

		if err == nil {
			host, err = h.knownHostSpec(s, m)
		}
	}

	if err != nil {
		return false, 0, err
	}

	done, again, err := h.startAgent(ctx, s, host)
	// the machine is still booting
	if target.MayRetry(err) && time.Since(h.lastObservation(s.Key).stoppedAt) < sshDelay {
		return false, connectPause, nil
	}

	return done, again, err
}

// sshDelay is how long a machine may need from its start until its SSH server answers.
const sshDelay = 2 * time.Minute

var errEnvironmentExpired = i18n.Errorf("the time of its environment is over")

// waitingForSSH says what a machine waits for after a failed attempt to connect.
func waitingForSSH(properties map[string]string, address string, err error) i18n.Text {
	switch allow := properties[target.AllowKey]; {
	case target.ClassOf(err) == target.Credentials: // the server runs, but has not got the keys yet
		return "waiting for cloud-init"
	case allow != "" && allow != targetkeys.Anywhere:
		return i18n.Textf("waiting for SSH at %s, which is only open to %s", address, allow)
	}
	return i18n.Textf("waiting for SSH at %s", address)
}

// startAgent takes the next step toward a running agent, on a machine whose host key the manager knows.
func (h *machineHandler) startAgent(
	ctx context.Context, s, host target.Spec,
) (done bool, again time.Duration, err error) {
	on, err := h.hosts.Observe(ctx, host)
	if err == nil && on.Phase == target.Absent {
		if err = h.finishFirstBoot(ctx, s, host); err == nil {
			host.UserData, err = h.agentSettings(ctx, s)
		}

		if err == nil {
			on, err = h.hosts.Create(ctx, host)
		}
	}

	if err != nil || on.Phase == target.Running {
		return err == nil, 0, err
	}

	return h.hosts.Advance(ctx, host, on)
}

// learnHostKey logs in with the temporary host key from the user data, and stores the host key that the machine has
// generated.
func (h *machineHandler) learnHostKey(ctx context.Context, s target.Spec, m target.Machine) error {
	keys, err := h.keys.keysFor(s.Key)
	if err != nil {
		return err
	}

	if m.Address == "" {
		return &target.Error{Op: i18n.Key("connect to the machine"), Class: target.Unavailable, Err: errNoAddress}
	}

	printed, err := h.hosts.Run(ctx, h.hostSpec(s, m, keys.hostPublic).Properties, accessScript, "show")
	if err != nil {
		return err
	}

	return h.keys.storeHostKey(s.Key, m.ID, printed)
}

// finishFirstBoot replaces the temporary host key from the user data, and sets the power-off timer. It may be called
// repeatedly and concurrently.
func (h *machineHandler) finishFirstBoot(ctx context.Context, s, host target.Spec) error {
	keys, err := h.keys.keysFor(s.Key)
	if err == nil {
		const both = `flock -o /etc/ssh sh -c "$1" sh replace "$2" && flock -o /etc/ssh sh -c "$3" sh "$4"`
		_, err = h.hosts.Run(ctx, host.Properties, both,
			accessScript, keys.hostPublic, timerScript, timerArgument(h.expiryOf(s.Properties)))
	}
	return err
}

// Relabel updates the labels and the firewall of a machine. It also resets the power-off timer.
func (h *machineHandler) Relabel(ctx context.Context, s target.Spec) error {
	if !target.OverSSH(s.Properties) {
		return h.Mux.Relabel(ctx, s)
	}

	s.EndsItself = !h.expiryOf(s.Properties).IsZero()
	inCloud := h.Mux.Relabel(ctx, s) // first, because the firewall may keep this host out

	host, err := h.locateHost(ctx, s)
	if err == nil {
		err = h.finishFirstBoot(ctx, s, host)
	}
	if errors.Is(err, errNotConnected) || errors.Is(err, errNotRunning) { // the next connection sets the timer
		err = nil
	}

	return errors.Join(inCloud, err)
}

var (
	errNotConnected = i18n.Errorf("the machine is still booting")
	errNotRunning   = i18n.Errorf("the machine does not run")
	errNoAddress    = i18n.Errorf("the machine has no address")
)

// locateHost asks the cloud for the current address of a machine, and returns the spec with which the SSH handler
// reaches it.
func (h *machineHandler) locateHost(ctx context.Context, s target.Spec) (target.Spec, error) {
	m, err := h.observeInCloud(ctx, s)
	if err != nil {
		return s, err
	}
	if m.Phase != target.Running || m.Address == "" {
		return s, i18n.Errorf("%w: it is %s", errNotRunning, m.Phase)
	}

	return h.knownHostSpec(s, m)
}

// knownHostSpec returns the SSH spec of a machine with its stored host key. It returns errNotConnected if no key is
// stored yet.
func (h *machineHandler) knownHostSpec(s target.Spec, m target.Machine) (target.Spec, error) {
	key, err := h.keys.readHostKey(s.Key, m.ID)
	if err == nil && key == "" {
		err = errNotConnected
	}
	return h.hostSpec(s, m, key), err
}

// hostSpec returns the spec with which the SSH handler reaches a machine that must present hostKey.
func (h *machineHandler) hostSpec(s target.Spec, m target.Machine, hostKey string) target.Spec {
	p := maps.Clone(s.Properties)
	maps.DeleteFunc(p, func(key, _ string) bool { return !isAgentKey(key) })

	// These settings override ~/.ssh/config.
	p["handler"] = "embedded"

	p["embedded.ip"] = managerAccount + "@" + m.Address + ":22"
	p["scp.keyfile"] = h.keys.privateKeyFile()
	p["hostkey."+m.Address] = hostKey
	p[target.PortsKey] = ssh.AllPorts
	if s.Properties[target.AddressKey] == target.AddressPublic {
		p["embedded.address."+m.Address] = m.Address
	}

	return target.Spec{Key: s.Key, Origin: s.Origin, Component: s.Component, ID: m.Address, Properties: p}
}
