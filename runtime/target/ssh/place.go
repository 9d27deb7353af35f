package ssh

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/target"
)

// NamedHost returns the host that a target or an instance names for a machine, or "" if neither names one.
func NamedHost(properties map[string]string, scope string) string {
	s, _ := new(Handler).readSettings(properties) // Check reports errors
	return s.namedHost(scope)
}

func (s settings) namedHost(scope string) string {
	name := strings.TrimSpace(cmp.Or(s.hostsOf[scope], s.host))
	for _, on := range s.hosts {
		if on.IsNamed(name) {
			return on.ID()
		}
	}
	return name
}

// mayServe reports whether a host may serve a machine. A host that the target names for one machine serves no other.
func (s settings) mayServe(on host, scope string) bool {
	if name := s.namedHost(scope); name != "" {
		return on.ID() == name
	}

	for other := range s.hostsOf {
		if s.namedHost(other) == on.ID() {
			return false
		}
	}

	return on.Serves(s.labels)
}

// Placement describes the machines for which a plan needs hosts.
type Placement struct {
	Domain, App string
	Machines    map[string]map[string]string // the properties of the new machines, by scope
	Leaving     []string                     // the scopes of machines that give their hosts back

	origin target.Origin
	known  []Volume
}

// Choice is the host of a new machine.
type Choice struct {
	Host    string
	Certain bool // the host has answered
	System  debian.System
	HasData bool      // the machine returns to its volumes
	Loss    i18n.Text // why the machine may lack its data there; it needs AllowMoves
	Foreign bool      // the machine's folders there contain data of another owner
}

// Place chooses hosts for new machines. The same hosts in the same state give the same choice. shortages say why some
// machines get no host. Place changes nothing.
func (h *Handler) Place(ctx context.Context, p Placement) (choices map[string]Choice, shortages []i18n.Text) {
	l, err := h.readLedger()
	if err != nil {
		return nil, []i18n.Text{i18n.FromError(err)}
	}

	p.origin = h.Origin
	p.known = l.Volumes

	var requests []hostRequest
	answers := map[string]hostAnswer{}
	for _, scope := range slices.Sorted(maps.Keys(p.Machines)) {
		s, r := h.readSettings(p.Machines[scope])
		if r.Err("", "") != nil { // Inspect reports it
			continue
		}

		if slices.ContainsFunc(s.hosts, func(on host) bool {
			_, asked := answers[on.ID()]
			return !asked
		}) {
			for i, answer := range h.scanHosts(ctx, s) {
				answers[s.hosts[i].ID()] = answer
			}
		}

		requests = append(requests, s.hostRequestFor(scope))
	}

	choices, shortages = p.assignHosts(requests, answers)
	for scope, c := range choices {
		c.System = debian.ParseSystem(answers[c.Host].state.osRelease)
		choices[scope] = c
	}

	return choices, shortages
}

// hostRequest lists the hosts that may serve a new machine.
type hostRequest struct {
	scope          string
	hosts          []string
	shortageReason i18n.Text // the reason to report if hosts is empty

	folders []string // the folders of its volumes
	data    dataLocation
}

// hostRequestFor returns the hosts that may serve the machine at the path scope, with the reason to report if none is
// left. Hosts with fewer labels come first.
func (s settings) hostRequestFor(scope string) hostRequest {
	w := hostRequest{
		scope:          scope,
		folders:        s.folders,
		shortageReason: "all hosts of " + keyHosts + " are named for other machines",
	}

	hosts := slices.Clone(s.hosts) // hosts with labels stay free for the machines that need them
	slices.SortStableFunc(hosts, func(a, b host) int { return len(a.Labels) - len(b.Labels) })
	for _, on := range hosts {
		if s.mayServe(on, scope) {
			w.hosts = append(w.hosts, on.ID())
		}
	}

	if name := s.namedHost(scope); name != "" {
		w.shortageReason = i18n.Textf("%s does not have its host %s", keyHosts, name)
	} else if len(s.labels) > 0 {
		w.shortageReason = i18n.Textf("no host that it may use has the labels %s", strings.Join(s.labels, ", "))
	}

	return w
}

// availability ranks the hosts that a machine could get. Lower values are better.
type availability uint8

const (
	hostOwn availability = iota
	hostFree
	hostFreedLater
	hostUnknown
	hostTaken
)

func (p Placement) availability(answer hostAnswer, scope string) availability {
	ours := answer.state.Domain == p.Domain && answer.state.App == p.App
	switch {
	case answer.err != nil:
		return hostUnknown
	case !answer.state.leased:
		return hostFree
	case answer.state.lost:
		return hostFreedLater
	case ours && answer.state.Scope == scope:
		return hostOwn
	case answer.state.expired, ours && slices.Contains(p.Leaving, answer.state.Scope):
		return hostFreedLater
	}

	return hostTaken
}

// bestHost returns the best host for a machine among the hosts that are not promised to another machine, or "" if there
// is none. Hosts with volumes are taken last, because their machines may return.
func (p Placement) bestHost(w hostRequest, answers map[string]hostAnswer, promised map[string]string) (best string) {
	lowest := 2 * hostTaken
	for _, id := range w.hosts {
		answer := answers[id]
		rank := 2 * p.availability(answer, w.scope)
		if _, other := w.staleData(id, answer.state); other {
			rank = max(rank, 2*hostUnknown)
		} else if len(answer.state.volumes) > 0 || answer.err != nil {
			rank++
		}

		if rank < lowest && promised[id] == "" && (w.data.missing == "" || !answer.isSilent()) {
			best = id
			lowest = rank
		}
	}

	return best
}

// assignHosts gives each machine the best host that is left. Machines with data choose first, followed by machines with
// few possible hosts.
func (p Placement) assignHosts(
	requests []hostRequest, answers map[string]hostAnswer,
) (choices map[string]Choice, shortages []i18n.Text) {
	for i := range requests {
		w := &requests[i]
		w.data = findData(Owner{p.App, p.origin.Environment, w.scope}, *w, answers, p.known)
		if w.data.home != "" {
			w.hosts = []string{w.data.home}
		}
	}

	slices.SortStableFunc(requests, func(a, b hostRequest) int {
		return cmp.Or(len(a.hosts)-len(b.hosts), strings.Compare(b.data.home, a.data.home))
	})
	choices = map[string]Choice{}

	promised := map[string]string{}
	var without, wanted []string
	for _, w := range requests {
		best := p.bestHost(w, answers, promised)
		home := w.data.home
		switch {
		case len(w.hosts) == 0:
			shortages = append(shortages, i18n.Textf("no host for %s: %s", w.scope, w.shortageReason))
		case best == "" && home != "":
			shortages = append(shortages, i18n.Textf("the data of %s are on %s, which %s; free that host, or name "+
				"another one with embedded.host.%s to start empty",
				w.scope, home, p.describeUse(answers[home], promised[home]), w.scope))
		case best == "":
			without = append(without, w.scope)
			wanted = append(wanted, w.hosts...)
		default:
			answer := answers[best]
			choices[w.scope] = Choice{
				Host:    best,
				Certain: answer.err == nil,
				HasData: best == home,
				Loss:    w.describeDataLoss(best, answer.state),
				Foreign: w.hasForeignData(Owner{p.App, p.origin.Environment, w.scope}, answer.state),
			}
			promised[best] = w.scope
		}
	}

	var holders []i18n.Text
	for _, id := range slices.Compact(slices.Sorted(slices.Values(wanted))) {
		holders = append(holders, i18n.Textf("%s %s", id, p.describeUse(answers[id], promised[id])))
	}

	if without != nil {
		shortages = append(shortages, i18n.Textf("no free host for %s; %s; add a host to %s, or remove what uses one; "+
			"with one-server = true, a new environment runs all machines on one host",
			strings.Join(without, ", "), i18n.Join("; ", holders...), keyHosts))
	}

	return choices, append(shortages, p.otherDeployments(answers, shortages != nil)...)
}

// otherDeployments says how to take over from another deployment of the application in this environment, if hosts are
// short. An earlier deployment with the same name is always in the way, because its machines would be mistaken for the
// new ones.
func (p Placement) otherDeployments(answers map[string]hostAnswer, short bool) (lines []i18n.Text) {
	at := p.origin.Environment
	for _, id := range slices.Sorted(maps.Keys(answers)) {
		st := answers[id].state
		line := i18n.Text("")
		switch began := st.Origin.Began; {
		case !st.leased || st.lost || st.expired || st.App != p.App || st.Origin.Environment != at:
		case st.Domain != p.Domain && short:
			line = i18n.Textf("%s in %s is managed from another folder or account, on %s: deploy from there; or "+
				"take it over with roboconf manage backup there and roboconf manage restore here; or, if that "+
				"manager is lost, end its machines with %s and deploy again, which keeps the volumes",
				p.App, at, cmp.Or(st.Origin.Manager, "?"),
				shellword.Join("roboconf", "clean", "-e", at, "--lost", st.Domain))
		case st.Domain == p.Domain && !began.IsZero() && !began.Equal(p.origin.Began) && p.Machines[st.Scope] != nil:
			line = i18n.Textf("%s still runs %s of an earlier deployment: take that over with roboconf manage restore, "+
				"or end it with %s, which keeps the volumes", id, st.Scope,
				shellword.Join("roboconf", "clean", "-e", at))
		}

		if line != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}

	return lines
}

// describeUse says what a host is used for.
func (p Placement) describeUse(answer hostAnswer, promised string) i18n.Text {
	l := answer.state.lease
	switch {
	case promised != "":
		return i18n.Textf("is planned for %s", promised)
	case answer.err != nil:
		return "does not answer"
	case l.Domain == p.Domain && l.App == p.App:
		return i18n.Textf("serves %s", l.Scope)
	}

	text := i18n.Textf("serves %s of another deployment of %s", l.Scope, l.App)
	if l.Origin.Environment != "" {
		text = i18n.Textf("%s, in %s", text, l.Origin.Environment)
	}

	if l.Origin.Manager != "" {
		text = i18n.Textf("%s, managed on %s", text, l.Origin.Manager)
	}

	return text
}

// candidateHosts returns the hosts that may serve a new machine: first the host that it has already leased, then free
// hosts, then hosts whose lease may have expired. Among free hosts, the one that the plan chose comes first, and hosts
// planned for other machines come last.
func (s settings) candidateHosts(answers []hostAnswer, key target.Key, planned map[string]string) []host {
	promised := slices.Collect(maps.Values(planned))
	var own, chosen, free, others, leased []host
	for i, answer := range answers {
		switch on := s.hosts[i]; {
		case answer.err != nil || answer.state.agent != "" || answer.state.lost:
		case answer.state.leased && answer.state.Key == key:
			own = append(own, on)
		case !s.mayServe(on, key.Scope):
		case on.ID() == planned[key.Scope]:
			chosen = append(chosen, on)
		case answer.state.leased:
			leased = append(leased, on)
		case slices.Contains(promised, on.ID()), len(answer.state.volumes) > 0:
			others = append(others, on)
		default:
			free = append(free, on)
		}
	}

	return slices.Concat(own, chosen, free, others, leased)
}
