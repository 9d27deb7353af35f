package manager

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/message"
)

// journalFormat is the current format version of journals. Older versions can still be decoded.
const journalFormat = 17

// ErrNewer reports that a later version of the program wrote the data (MG-52).
var ErrNewer = errors.New("a later version wrote it")

// EncodeJournal encodes a journal.
func EncodeJournal(j *Journal) ([]byte, error) {
	c := encoder(journalFormat)
	format := uint64(journalFormat)
	c.Uint(&format)
	kept := j.kept.clone()
	c.memory(&kept)

	var sections []section
	for _, name := range slices.Sorted(maps.Keys(kept.apps)) {
		in := encoder(journalFormat)
		in.app(kept.apps[name])
		if in.Err != nil {
			return nil, fmt.Errorf("keep %s: %w", name, in.Err)
		}
		sections = append(sections, section{name, journalFormat, sum(in.Data), in.Data})
	}

	for _, d := range kept.damaged {
		sections = append(sections, section{d.app, d.format, d.sum, d.data})
	}

	c.sections(&sections)

	if c.Err != nil {
		return nil, fmt.Errorf("keep the journal: %w", c.Err)
	}

	return c.Data, nil
}

// DecodeJournal decodes the result of EncodeJournal. It refuses a journal of a later version (MG-52). An application
// that cannot be decoded is kept unchanged and reported as damaged (MG-53); the others are loaded.
func DecodeJournal(data []byte) (*Journal, error) {
	c := decoder(data, 0)
	var format uint64
	c.Uint(&format)
	isUnknown := format == 0 || format > journalFormat
	if c.Err == nil && isUnknown {
		return nil, fmt.Errorf("read the journal: %w: format %d is unknown, %d is the latest that this version "+
			"knows; use the version that wrote it", ErrNewer, format, journalFormat)
	}

	c.Format = int(format)
	j := &Journal{kept: memory{apps: map[string]*app{}}}
	c.memory(&j.kept)
	var sections []section
	c.sections(&sections)

	if c.Err == nil && len(c.Data) > 0 {
		c.Fail(errors.New("unexpected data after the end"))
	}

	if c.Err != nil {
		return nil, fmt.Errorf("read the journal: %w", c.Err)
	}

	for _, s := range sections {
		if j.kept.apps[s.app] != nil || j.kept.damageOf(s.app) >= 0 {
			continue // only the first section with a name counts (MG-53)
		}

		a, err := s.read(j.kept.queued)
		if err != nil {
			j.kept.damaged = append(j.kept.damaged, damage{s.app, err.Error(), s.format, s.sum, s.data})
			continue
		}

		j.kept.apps[s.app] = a
	}

	return j, nil
}

// section is the encoded state of one application. Sections are separate so that damage to one does not affect the
// others.
type section struct {
	app    string
	format int // format of data; a damaged section keeps the format in which it was written
	sum    uint32
	data   []byte
}

func sum(data []byte) uint32 { return crc32.ChecksumIEEE(data) }

func (c *coder) sections(l *[]section) {
	codec.List(c.Coder, l, func(s *section) {
		c.Text(&s.app)
		s.format = max(s.format, 1)
		if c.Format >= 2 {
			codec.Number(c.Coder, &s.format)
		}

		n := uint64(s.sum)
		c.Uint(&n)
		s.sum = uint32(n)
		c.Bytes(&s.data)
	})
}

// decodeApp decodes and validates the application in a section. lastOrder is the highest order that a queued message
// may have.
func (s section) read(queued uint64) (*app, error) {
	if sum(s.data) != s.sum {
		return nil, errors.New("the checksum of its data is wrong")
	}

	c := decoder(s.data, s.format)
	a := &app{}
	c.app(a)
	switch {
	case c.Err != nil:
		return nil, c.Err
	case len(c.Data) > 0:
		return nil, errors.New("unexpected data after its end")
	case a.name != s.app:
		return nil, fmt.Errorf("its data belong to %q", a.name)
	}

	return a, a.sound(queued)
}

// codeState encodes or decodes the persistent state, except for the applications.
func (c *coder) memory(m *memory) {
	c.settings(&m.settings)
	c.Flags(&m.online)
	c.Time(&m.since)
	c.Set(&m.seen)
	c.Set(&m.past)
	c.Text(&m.asking.origin)
	c.Uint(&m.asking.given)

	if c.Reading {
		m.asking = newAskIDs(m.asking.origin, m.asking.given)
	}

	c.Uint(&m.queued)
	c.targets(m)

	codec.List(c.Coder, &m.strays, func(s *stray) {
		c.machine(&s.Machine)
		c.Flags(&s.made)
	})

	codec.Table(c.Coder, &m.gens, func(n *int) { codec.Number(c.Coder, n) })

	codec.List(c.Coder, &m.withdrawals, func(f *withdrawal) {
		c.Word(&f.app)
		c.Word(&f.prefix)
		c.Text(&f.path)
		codec.Number(c.Coder, &f.gen)
		c.Flags(&f.external)
		c.Time(&f.at)
	})

	if c.Format >= 3 {
		c.limits(&m.limits)
	}
	if c.Format >= 13 {
		c.barrier(&m.barrier)
	}
}

// codeTargets encodes or decodes templates, targets, associations and hints, in sorted order.
func (c *coder) targets(m *memory) {
	ids := slices.SortedFunc(maps.Keys(m.templates), func(x, y TemplateID) int {
		return owner{template: x}.compare(owner{template: y})
	})

	if c.Reading {
		m.templates = map[TemplateID]*template{}
		m.associations = map[targetScope]string{}
	}

	codec.List(c.Coder, &ids, func(id *TemplateID) {
		c.template(id)
		t := &template{}
		if !c.Reading {
			*t = *m.templates[*id]
		}

		c.Text(&t.prefix)
		m.templates[*id] = t
	})

	codec.Table(c.Coder, &m.targets, func(p **Target) {
		if c.Reading {
			*p = &Target{}
		}
		c.target(*p)
	})

	places := slices.SortedFunc(maps.Keys(m.associations), targetScope.compare)
	codec.List(c.Coder, &places, func(p *targetScope) {
		c.owner(&p.owner)
		c.Text(&p.element)

		id := m.associations[*p]
		c.Text(&id)
		if c.Reading && c.Err == nil && m.targets[id] == nil {
			c.Fail(fmt.Errorf("the target %q of %s is missing", id, p))
		}

		m.associations[*p] = id
	})

	codec.Table(c.Coder, &m.hints, func(l *[]owner) { codec.List(c.Coder, l, c.owner) })
}

func (c *coder) owner(o *owner) {
	c.Text(&o.app)
	c.template(&o.template)
}

func (c *coder) machine(x *Machine) {
	c.Text(&x.App)
	c.Text(&x.Path)
	c.Word(&x.Component)
	codec.Number(c.Coder, &x.Gen)
	c.Word(&x.Target)
	c.Word(&x.Handler)
	codec.Table(c.Coder, &x.Properties, c.Text)
	c.Text(&x.MachineID)
}

// codeApp encodes or decodes an application. Slots keep their numbers, because replayed steps refer to them.
func (c *coder) app(a *app) {
	c.Text(&a.name)
	c.template(&a.template)
	c.descriptor(&a.descriptor)
	c.graph(&a.graph)
	codec.Table(c.Coder, &a.recipes, func(l *[]message.File) { c.files(l) })
	codec.List(c.Coder, &a.nodes, c.node)
	numbers(c, &a.free)
	numbers(c, &a.roots)
	codec.List(c.Coder, &a.hosts, c.host)
	codec.Table(c.Coder, &a.bindings, c.Texts)
	c.Uint(&a.version)

	codec.Table(c.Coder, &a.asked, func(r *asked) {
		c.Uint(&r.order)
		codec.Number(c.Coder, &r.host)
		c.Text(&r.corr)
		c.message(&r.body)

		if c.Format >= 6 {
			c.Flags(&r.own)
			c.Word(&r.waiter.app)
			codec.Number(c.Coder, &r.waiter.host)
		}
	})

	codec.Number(c.Coder, &a.gens)

	if c.Format >= 2 {
		codec.List(c.Coder, &a.descents, func(d *descent) {
			c.Text(&d.corr)
			c.state(&d.wanted)
			c.Texts(&d.asked)
			codec.List(c.Coder, &d.waves, c.Texts)
			c.Time(&d.until)

			if c.Format >= 6 {
				codec.Small(c.Coder, &d.pace, int(drained)+1)
			}
		})
	}

	if c.Format >= 3 {
		a.auto.Code(c.Coder)
	}

	if c.Format >= 6 {
		c.Flags(&a.inPlace, &a.confirms, &a.turns)
		c.rollout(&a.rollout)
	}

	if c.Format >= 13 {
		codec.Table(c.Coder, &a.successes, c.success)
		c.Texts(&a.doneJobs)
		c.Flags(&a.hadJobs)
	}
}

func numbers(c *coder, l *[]int32) {
	codec.List(c.Coder, l, func(n *int32) { codec.Number(c.Coder, n) })
}

func (c *coder) node(n *node) {
	c.Flags(&n.used, &n.machine, &n.dying, &n.removing)

	if !n.used {
		*n = node{}
		return
	}

	c.Text(&n.path)

	if c.Reading {
		n.decl = &model.Instance{}
	}

	c.declaration(n.decl)
	c.Texts(&n.drawn)
	codec.Number(c.Coder, &n.parent)
	codec.Number(c.Coder, &n.host)
	codec.Number(c.Coder, &n.depth)
	c.Text(&n.removal)
	numbers(c, &n.children)
	c.state(&n.state)
	c.Time(&n.since)
	c.failure(&n.failure)
	c.Uint(&n.stateSeq)

	if c.Format >= 5 {
		c.Word(&n.outdated)
		c.Flags(&n.restarting)
	}

	if c.Format >= 6 {
		c.version(&n.version)
		codec.Number(c.Coder, &n.crashes)
		c.Word(&n.copyOf)
	}

	if c.Format >= 7 {
		c.Flags(&n.surge, &n.pinned, &n.needsRestart)
		codec.Optional(c.Coder, &n.weight, func(w *int) { codec.Number(c.Coder, w) })
	}

	if c.Format >= 8 {
		n.readings.Code(c.Coder)
		c.state(&n.goal)
	} else {
		n.goal = n.assumedGoal()
	}

	if c.Format >= 13 {
		codec.Optional(c.Coder, &n.turn, c.turn)
	}
}

func (c *coder) host(h *host) {
	codec.Number(c.Coder, &h.node)
	c.Flags(&h.acquired, &h.creating, &h.ready, &h.ending, &h.looking, &h.unsure, &h.needsSetup, &h.hasPreviousModel,
		&h.reporting, &h.ahead)

	for _, s := range []*string{&h.machineID, &h.address, &h.model, &h.epoch, &h.corr} {
		c.Text(s)
	}

	codec.Number(c.Coder, &h.gen)
	codec.Number(c.Coder, &h.made)
	codec.Number(c.Coder, &h.revision)
	c.Time(&h.moved)
	c.Time(&h.running)

	if c.Format >= 2 {
		c.Flags(&h.withdrawn)
		codec.Number(c.Coder, &h.losses)
		c.Uint(&h.renewed)
	}

	if c.Format >= 6 {
		codec.Number(c.Coder, &h.protocol)
		codec.Small(c.Coder, &h.pace, int(drained)+1)
		c.drain(&h.drain)
	}

	if c.Format >= 9 {
		c.replays(&h.replays)
	}
	if c.Format >= 13 {
		c.Flags(&h.jobs.current, &h.jobs.some)
	}

	c.Texts(&h.dead)
	c.state(&h.before)

	codec.Optional(c.Coder, &h.choice, func(x *choice) {
		c.Word(&x.target)
		c.Word(&x.handler)
		codec.Table(c.Coder, &x.properties, c.Text)
	})

	codec.List(c.Coder, &h.waiting, func(w *waiting) {
		c.Uint(&w.order)
		codec.Small(c.Coder, &w.what, int(waitingMachine)+1)
		c.Text(&w.corr)
		c.Text(&w.path)

		if w.what == waitingBody {
			c.message(&w.body)
		}
	})
}

// codeMessage encodes or decodes a message to an agent. Plain requests, which are frequent, take only a few bytes.
func (c *coder) message(b *message.Body) {
	r, isRequest := (*b).(*message.InstanceRequest)
	plain := isRequest && len(r.Files) == 0 && !r.DryRun && r.Timeout == 0 && !r.KeepExports
	c.Flags(&plain)
	if !plain {
		c.body(b)
		return
	}

	if c.Reading {
		r = &message.InstanceRequest{}
		*b = r
	}

	c.Text(&r.Path)
	c.state(&r.Status)
}

// validate checks the consistency of a decoded application, so that later code can rely on it. It also rebuilds the
// derived fields.
func (a *app) sound(queued uint64) error {
	if a.graph == nil {
		return errors.New("it has no graph")
	}

	a.paths = make(map[string]int32, len(a.nodes))

	if a.bindings == nil {
		a.bindings = map[string][]string{}
	}
	if a.asked == nil {
		a.asked = map[string]asked{}
	}

	used := 0
	for i := range a.nodes {
		if n := &a.nodes[i]; n.used {
			used++
			a.paths[n.path] = int32(i)
		}
	}

	if len(a.paths) != used {
		return errors.New("two instances have one path")
	}

	seen := 0
	for todo := slices.Clone(a.roots); len(todo) > 0; todo = todo[1:] {
		if err := a.soundNode(todo[0], &todo); err != nil {
			return err
		}

		seen++
		if seen > used {
			return errors.New("an instance has two parents")
		}
	}

	if seen != used {
		return errors.New("an instance is not below any root")
	}

	return a.soundRest(queued)
}

// validateNode checks that an instance fits its parent, its component and its machine. It appends the children of the
// instance to todo.
func (a *app) soundNode(i int32, todo *[]int32) error {
	if !a.isUsedSlot(i) {
		return fmt.Errorf("instance number %d does not exist", i)
	}

	n := &a.nodes[i]
	c := a.graph.Component(n.decl.Component)

	above := ""
	depth := int32(0)
	host := int32(-1)
	p := n.parent
	hasParent := p >= 0 && int(p) < len(a.nodes) && slices.Contains(a.nodes[p].children, i)
	if hasParent {
		above = a.nodes[p].path
		depth = a.nodes[p].depth + 1
		host = a.nodes[p].host
	} else if n.parent != -1 {
		return fmt.Errorf("the parent of %s is missing", n.path)
	}

	hostExists := n.host >= 0 && int(n.host) < len(a.hosts)
	hostMatches := n.host == host
	if n.machine {
		hostMatches = hostExists && a.hosts[n.host].node == i
	}

	switch {
	case c == nil || a.graph.IsMachine(c) != n.machine:
		return fmt.Errorf("the component of %s is missing, or has another type", n.path)
	case n.path != above+"/"+n.decl.Name || n.depth != depth:
		return fmt.Errorf("%s has a path that differs from its position", n.path)
	case !hostExists || !hostMatches:
		return fmt.Errorf("the machine of %s is missing", n.path)
	}

	*todo = append(*todo, n.children...)
	return nil
}

// isUsedSlot reports whether i is a valid slot that holds an instance.
func (a *app) isUsedSlot(i int32) bool {
	return i >= 0 && int(i) < len(a.nodes) && a.nodes[i].used
}

// validateReferences checks the free slots, the machines with their queues, the unanswered requests and the rollout.
func (a *app) soundRest(queued uint64) error {
	for _, i := range a.free {
		if i < 0 || int(i) >= len(a.nodes) || a.nodes[i].used {
			return fmt.Errorf("slot %d is not free", i)
		}
		a.nodes[i].used = true // to detect a slot that is listed twice
	}

	for _, i := range a.free {
		a.nodes[i].used = false
	}

	for k := range a.hosts {
		h := &a.hosts[k]
		i := h.node
		hasInstance := a.isUsedSlot(i) && a.nodes[i].machine && a.nodes[i].host == int32(k)
		if i != -1 && !hasInstance {
			return fmt.Errorf("machine number %d has no instance", k)
		}

		hasState := len(h.waiting) > 0 || h.machineID != ""
		if i == -1 && hasState {
			return fmt.Errorf("machine number %d has no instance, but has state", k)
		}

		h.spoken = max(i, 0)

		for at, w := range h.waiting {
			isOutOfOrder := at > 0 && w.order <= h.waiting[at-1].order
			if w.order == 0 || w.order > queued || isOutOfOrder {
				return errors.New("the waiting messages are not in order")
			}
		}
	}

	for _, id := range a.open() {
		r := a.asked[id]
		if r.host < 0 || int(r.host) >= len(a.hosts) || a.hosts[r.host].node < 0 {
			return errors.New("an open request has no machine")
		}

		switch r.body.(type) {
		case *message.InstanceRequest, *message.InstanceRemove, *message.InstanceDrain, *message.InstanceWeight,
			*message.ProbeQuery, *message.FilesFetch, *message.InstanceRestart:
			// These are the messages that need an answer.
		default:
			return errors.New("an open request has the wrong type")
		}
	}

	return a.soundRollout()
}
