package manager

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// ByRule is the key of the data of instances that a rule, a job or a command created. New files do not remove them.
const ByRule = "autonomic"

// byCommand is the value of ByRule unless a rule ran the command. Such machines do not count for the limit (AU-30).
const byCommand = "command"

// obey executes one instruction. It reports whether that has ended.
func (m *Manager) obey(a *app, r *run, o order) (done bool, err error) {
	switch o.kind {
	case command.Email, command.Webhook, command.Write, command.Append, CheckFile, TestAlarm:
		return m.outside(a, r, o)
	case command.Execute:
		return m.executeInner(a, r, o)
	case command.Wait:
		return m.waitFor(a, r, o)
	case command.Define:
		return true, nil
	}
	for _, op := range a.operationsOf(o) {
		created := newPath(op)
		if strings.Count(created, "/") == 1 && r.origin == FromRule {
			if err := m.roomForMachine(r); err != nil {
				return true, err
			}
		}
		if err := cmp.Or(a.withinLimits(r.key, op), m.keepsServing(a, r.key, op), m.keepsInvariants(a, r, op)); err != nil {
			return true, err
		}
		if errs := m.operateFor(a, r, op); len(errs) > 0 {
			return true, errors.Join(errs...)
		}
		switch {
		case created == "":
		case r.origin == FromRule:
			a.mark(created, "true")
			m.noteAddition(a, r, created)
		case m.settings.since(formatBrakes) && !a.graph.Policy(o.component).Job: // the next plan must not run a failed job again
			a.mark(created, byCommand)
			a.auto.rules.Commanded = m.now
		}
		m.do(Requested{ID: r.id, App: a.name, Op: op})
		r.touch(cmp.Or(created, o.path))
	}
	return true, nil
}

// operateFor executes an operation of a command.
func (m *Manager) operateFor(a *app, r *run, op Op) []error {
	if alone, is := op.(StartAlone); is { // users cannot ask for it
		if i, there := a.paths[alone.Path]; there {
			return one(m.wantStarted(a, i))
		}
		return nil
	}
	return m.operate(Do{ID: r.id, App: a.name, Op: op})
}

// waitFor waits for a time, or until an instance has a state.
func (m *Manager) waitFor(a *app, r *run, o order) (done bool, err error) {
	if r.until.IsZero() {
		r.until = m.now.Add(o.lasts)
	}
	over := !m.now.Before(r.until)
	if o.path == "" {
		return over, nil
	}
	i, there := a.paths[o.path]
	state, _ := lifecycle.ParseState(o.status) // command.Run has checked it
	switch {
	case !there:
		return true, i18n.Errorf("%s does not exist any more", o.path)
	case a.nodes[i].state == state && (!m.settings.since(formatBrakes) || !a.lastKnown(i)) &&
		!(m.settings.since(formatBarriers) && state == lifecycle.DeployedStarted && a.isDrained(i)):
		return true, nil
	case state != lifecycle.NotDeployed && a.nodes[i].gaveUpSince(r.until.Add(-o.lasts)):
		return true, a.nodes[i].failureError()
	case over && m.settings.since(formatBrakes) && a.lastKnown(i):
		return true, i18n.Errorf("the machine of %s does not answer after %s", o.path, o.lasts)
	case over:
		return true, i18n.Errorf("%s is still %s after %s", o.path, a.nodes[i].state, o.lasts)
	case m.settings.since(formatBrakes):
		err = a.obstacle(i, state, r.begun)
	}
	return err != nil, err
}

// gaveUpSince reports whether the deployment or the start of software has failed since a time, and is not tried again.
func (n *node) gaveUpSince(t time.Time) bool {
	f := n.failure
	return !n.machine && (failedAt(f, lifecycle.Deploy) || failedAt(f, lifecycle.Start)) && f.Next.IsZero() &&
		!f.Time.Before(t) && (n.state == lifecycle.NotDeployed || n.state == lifecycle.DeployedStopped)
}

// touch records an instance that the command changed.
func (r *run) touch(path string) {
	if path != "" && !slices.Contains(r.touched, path) {
		r.touched = append(slices.Clip(r.touched), path)
	}
}

// newPath returns the path of the instance that an operation adds; "" for none.
func newPath(op Op) string {
	switch op := op.(type) {
	case Replicate:
		return "/" + op.Name
	case Add:
		return op.Parent + "/" + op.Instance.Name
	}
	return ""
}

// mark records that a command created an instance, with everything below it.
func (a *app) mark(path, by string) {
	for _, i := range a.below(a.paths[path]) {
		n := &a.nodes[i]
		decl := *n.decl
		decl.Data = map[string]string{ByRule: by}
		for k, v := range n.decl.Data { // the order does not matter
			decl.Data[k] = v
		}
		n.decl = &decl
	}
	a.instances = nil
}

// setLimits sets the limits, which are part of the view of each application.
func (m *Manager) setLimits(limits SetLimits) {
	if m.limits == limits {
		return
	}
	m.limits = limits
	for _, name := range m.names() {
		m.touch(m.apps[name])
	}
}

// roomForMachine refuses another machine for a rule when the limit is reached (AU-30).
func (m *Manager) roomForMachine(r *run) error {
	if !m.limits.Limited {
		return nil
	}
	if r.below && m.limits.Lenient {
		return nil
	}
	if count := m.machinesOfRules(); count >= m.limits.Machines {
		return i18n.Errorf("rules have created %d machines, and may have %d", count, m.limits.Machines)
	}
	r.below = true
	return nil
}

func (m *Manager) machinesOfRules() int {
	count := 0
	for _, a := range m.apps { // the order does not matter
		for _, i := range a.roots {
			if by := a.nodes[i].decl.Data[ByRule]; by != "" && by != byCommand {
				count++
			}
		}
	}
	return count
}

// operationsOf returns what an instruction requests from the manager.
func (a *app) operationsOf(o order) (ops []Op) {
	switch o.kind {
	case command.Associate:
		return []Op{Associate{Element: o.path, Target: o.target}}
	case command.Change:
		state, _ := lifecycle.ParseState(o.status) // command.Run has checked it
		return []Op{Request{Path: o.path, State: state}}
	case command.Create:
		return []Op{Add{Parent: o.under, Instance: &model.Instance{Name: o.name, Component: o.component}}}
	case command.Replicate:
		return []Op{Replicate{Path: o.path, Name: o.name}}
	case command.Rename:
		return []Op{Rename{Path: o.path, Name: o.name}}
	case command.Bulk:
		paths := []string{o.path}
		if o.path == "" {
			paths = a.allOf(o.component)
		}
		for _, path := range paths {
			ops = append(ops, bulk(o.verb, path))
		}
	}
	return ops
}

func bulk(verb, path string) Op {
	switch verb {
	case "deploy and start all":
		return DeployAndStart{Path: path}
	case bringUp:
		return StartAlone{Path: path}
	case "stop all":
		return StopAll{Path: path}
	case "undeploy all":
		return UndeployAll{Path: path}
	}
	return Remove{Path: path, Deferred: true} // it never fails because something is deployed (AU-46)
}

// allOf returns the instances of exactly this component, in the order of their paths.
func (a *app) allOf(component string) (paths []string) {
	for i := range a.nodes {
		if n := &a.nodes[i]; n.used && n.decl.Component == component {
			paths = append(paths, n.path)
		}
	}
	slices.SortFunc(paths, strings.Compare)
	return paths
}

// outside asks for an instruction that the manager cannot execute itself, and waits for its result.
func (m *Manager) outside(a *app, r *run, o order) (done bool, err error) {
	if r.carried != nil {
		if *r.carried != "" {
			err = i18n.Errorf(*r.carried)
		}
		return true, err
	}
	again := r.asked != ""
	if again && !m.resuming {
		return false, nil
	}
	if !again {
		r.asked = m.asking.next()
	}
	m.do(Outside{ID: r.asked, App: a.name, Kind: string(o.kind), To: o.to, Text: o.content, File: o.file, Again: again})
	return false, nil
}

// outsideDone takes the result of an Outside.
func (m *Manager) outsideDone(ev OutsideDone) {
	a := m.apps[ev.App]
	if a == nil {
		return
	}
	m.notified(a, ev)
	for i := range a.auto.runs {
		if r := a.auto.runs[i].innermost(); r.asked == ev.ID && r.carried == nil {
			r.carried = &ev.Error
			m.proceed(a)
			return
		}
	}
}

// executeInner runs another command, to its end.
func (m *Manager) executeInner(a *app, r *run, o order) (done bool, err error) {
	if len(r.inner) == 0 {
		if r.depth >= maxDepth {
			return true, i18n.Errorf("commands execute each other more than %d deep", maxDepth)
		}
		r.inner = []run{{
			id: r.id, command: o.command, origin: r.origin, by: r.command, depth: r.depth + 1, given: o.given,
			below: r.below, size: r.size,
		}}
	}
	inner := r.inner[0]
	inner.key = r.key
	done, err = m.carry(a, &inner)
	if !done {
		r.inner = []run{inner}
		return false, nil
	}
	r.inner, r.below, r.size = nil, inner.below, inner.size
	for _, path := range inner.touched {
		r.touch(path)
	}
	m.ended(a, &inner, err)
	if err != nil {
		err = i18n.Errorf("%s: %w", o.command, err)
	}
	return true, err
}

// restoreCommands continues the commands that the end of the previous process interrupted.
func (m *Manager) restoreCommands() {
	m.woken, m.rewake, m.resuming = time.Time{}, true, true
	for _, name := range m.names() {
		a := m.apps[name]
		if a.auto.rules.Push.Running && !a.rollout.Active() { // nobody would release them
			a.auto.rules.Push.End(m.now)
			m.touch(a)
		}
		m.notify(a)
		m.proceed(a)
	}
	m.resuming = false
}
