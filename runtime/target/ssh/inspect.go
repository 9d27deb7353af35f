package ssh

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	// minDisk is the free space in MB that the agent and its journal need. Below lowDisk, packages may not fit.
	minDisk, lowDisk = 50, 500
	// maxClockSkew is how much the clock of a host may differ from the local clock without a warning.
	maxClockSkew = time.Minute
)

// probeFacts is what the command "probe" finds out about a host. A fact that the host does not report is not a problem.
type probeFacts struct {
	unprivileged bool      // the script does not run as root
	clock        time.Time // zero if it is not known
	free         int64     // free MB in the home folder, if hasFree
	hasFree      bool
	portUsed     bool   // another program listens on BrokerPort
	noExec       string // the home folder, if programs cannot be executed there
	readOnly     string // the home folder, if no file can be created there
	noForwarding bool   // its SSH server refuses port forwarding
	sameAs       string // an earlier host in the list with the same identity
	osRelease    string // the lines of /etc/os-release that name the system; a free host always sends them
}

// parseLine stores one name=value line from the output of the script.
func (f *probeFacts) parseLine(name, value string) {
	n, err := strconv.ParseInt(value, 10, 64)
	switch {
	case name == "port":
		f.portUsed = true
	case name == "os":
		f.osRelease += value + "\n"
	case name == "noexec":
		f.noExec = value
	case name == "readonly":
		f.readOnly = value
	case err != nil:
	case name == "account":
		f.unprivileged = n != 0
	case name == "clock":
		f.clock = time.Unix(n, 0)
	case name == "free":
		f.free = n >> 10
		f.hasFree = true
	}
}

// ErrNoSudo is the Problem of an account that cannot become root.
var ErrNoSudo = i18n.Errorf("the account has no sudo without a password, so recipes cannot install packages; " +
	"to be asked for one, add " + PasswordKey + " = ${secret:sudo} to the target")

// Severity says what a Problem means for new machines.
type Severity uint8

// The severities.
const (
	Warning Severity = iota // a machine may work there
	Silent                  // the host does not answer, so machines use other hosts
	Denied                  // the host cannot be queried, so no machine can be created
	Unfit                   // a machine that gets the host fails
)

// Problem is what is wrong with a host.
type Problem struct {
	Host     string
	Severity Severity
	Err      error
}

func (p Problem) Error() string { return p.Words().String() }

// Words returns the message.
func (p Problem) Words() i18n.Text { return i18n.Textf("%s: %s", p.Host, p.Err) }

// Unwrap returns the cause.
func (p Problem) Unwrap() error { return p.Err }

// Inspect returns the problems of all hosts, in the order of the hosts. It leaves nothing behind on them, and keeps the
// connections for later calls.
func (h *Handler) Inspect(ctx context.Context, properties map[string]string) ([]Problem, error) {
	s, r := h.readSettings(properties)
	if err := r.Err(opInspect, ""); err != nil {
		return nil, err
	}

	type answer struct {
		hostAnswer
		skew time.Duration
	}

	answers := forEachHost(s.hosts, func(to host) answer {
		asked := time.Now()
		f := h.runReadOnly(ctx, s, to, "probe", BrokerPort)
		return answer{f, clockSkew(f.state.clock, asked, time.Now())}
	})

	first := map[string]string{} // by identity
	var free []host
	for i, a := range answers {
		if id := a.state.identity; id != "" && first[id] == "" {
			first[id] = s.hosts[i].ID()
		} else {
			answers[i].state.sameAs = first[id]
		}

		if a.err == nil && !a.state.leased {
			free = append(free, s.hosts[i])
		}
	}

	forbidden := map[string]bool{}
	for i, is := range forEachHost(free, func(to host) bool {
		c, err := h.connect(ctx, s, to)
		return err == nil && c.forbidsForwarding(ctx)
	}) {
		forbidden[free[i].ID()] = is
	}

	var list []Problem
	agents := map[string]error{} // by CPU architecture, because reading an agent takes time
	for i, a := range answers {
		processor := a.state.processor
		known := h.FindAgent != nil || s.agent != "" || s.agents[linuxbin.Processor(processor)] != ""
		if _, read := agents[processor]; !read && a.err == nil && known {
			_, agents[processor] = h.loadAgent(ctx, s, processor)
		}
		a.state.noForwarding = forbidden[s.hosts[i].ID()]
		list = append(list, s.problemsOf(s.hosts[i], a.hostAnswer, a.skew, agents[processor])...)
	}

	return list, ctx.Err()
}

const opInspect = "look at the hosts"

// clockSkew returns the minimum error of a clock that was read between the times from and to.
func clockSkew(clock, from, to time.Time) time.Duration {
	if clock.IsZero() {
		return 0
	}
	return max(from.Sub(clock), clock.Sub(to), 0)
}

// problemsOf derives the problems of a host from its answer. noAgent is the reason why there is no agent for the host,
// if any.
func (s settings) problemsOf(on host, answer hostAnswer, skew time.Duration, noAgent error) (list []Problem) {
	host := on.ID()
	add := func(so bool, severity Severity, format i18n.Text, args ...any) {
		if so {
			list = append(list, Problem{host, severity, i18n.Errorf(format, args...)})
		}
	}

	switch st := answer.state; {
	case answer.isSilent():
		return []Problem{{host, Silent, answer.err}}

	case answer.err != nil:
		return []Problem{{host, Denied, classifyError("log in", target.Spec{}, answer.err)}}

	case st.sameAs != "":
		return []Problem{{host, Unfit, i18n.Errorf("it is the same host as %s", st.sameAs)}}

	case !st.leased: // a leased host gets no new machine
		add(noAgent != nil, Unfit, "%w", noAgent)
		add(st.missingProgram != "", Unfit, "it lacks %s", st.missingProgram)
		add(st.noExec != "", Unfit, "no program runs in %s, which is mounted with noexec", st.noExec)
		add(st.readOnly != "" && (!st.hasFree || st.free >= minDisk), Unfit,
			"no file can be created in %s", st.readOnly)
		add(st.noForwarding, Unfit, "its SSH server does not forward ports, so the agent cannot reach the broker; "+
			"allow that with AllowTcpForwarding and PermitListen")
		add(st.hasFree && st.free < minDisk, Unfit, "only %d MB of its disk are free", st.free)
		add(st.hasFree && st.free >= minDisk &&
			st.free < lowDisk, Warning, "only %d MB of its disk are free", st.free)
		add(st.portUsed, Warning, "another program uses the port %s, on which the agent reaches the broker", BrokerPort)
		add(st.unprivileged && !s.pretend, Warning, "%w", ErrNoSudo)

		address, _ := netip.ParseAddr(cmp.Or(s.announcedAddress(on), st.address)) // a host name is not checked
		add(address.IsLoopback() && len(s.hosts) > 1, Warning, "it announces the address %s, which other hosts cannot "+
			"reach; set embedded.address.%s", address, strings.ReplaceAll(host, ":", `\:`))
	}

	add(skew > maxClockSkew, Warning, "its clock differs by %s from that of the manager", skew.Round(time.Minute))
	return list
}

// Probe connects to every host, and checks that its agent can be copied and started there. Warnings are left out, see
// Inspect.
func (h *Handler) Probe(ctx context.Context, properties map[string]string) error {
	list, err := h.Inspect(ctx, properties)
	for _, p := range list {
		if p.Severity != Warning {
			err = errors.Join(err, p)
		}
	}
	return classifyError(opInspect, target.Spec{}, err)
}
