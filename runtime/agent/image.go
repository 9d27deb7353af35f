package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/jsoncodec"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// imageFormat is the version written by EncodeJournal. DecodeJournal also reads older versions. Version 2 adds
// services, versions and draining, and the log after it follows the rules of protocol 1.
const imageFormat = 2

// ErrNewer is returned for a journal that a later version of the program wrote.
var ErrNewer = errors.New("the journal was written by a newer version of the program")

// unlimitedCodec is a codec without the usual size limit, so that every message ever received can be written.
var unlimitedCodec = message.Codec{MaxBytes: message.HardMaxBytes}

// journalRules accept any text, because the error of a recipe can contain anything. The depth limit allows for messages
// that are nested a few levels deep in the journal.
var journalRules = jsoncodec.Rules{MaxDepth: message.MaxDepth + 8, Lenient: true}

const omitempty = jsoncodec.OmitEmpty

// Image returns a snapshot of the complete state. Resume continues exactly from the snapshot, whereas New treats it
// like the state after a crash.
func (a *Agent) Image() *Journal {
	c := a.Clone()
	return &Journal{kept: c.memory, mid: c}
}

// Resume creates an agent that continues from an Image, with the same configuration. The caller then applies the events
// that came after the image.
func Resume(c Config, j *Journal) *Agent {
	a := New(c, nil)
	a.memory = j.kept.clone()
	a.firstRules = j.firstRules

	if m := j.mid; m != nil {
		from := m.Clone()
		from.cfg = a.cfg
		from.unicast = a.unicast
		from.memory = a.memory
		from.firstRules = j.firstRules
		from.ids = message.NewIDs(a.cfg.Epoch, from.ids.Given())
		return from
	}

	return a
}

// Knows reports whether the agent has already received the message with the given ID (MS-60).
func (a *Agent) Knows(id string) bool {
	_, known := a.recall(id)
	return known
}

// Idle reports whether the agent has no work, neither current nor queued.
func (a *Agent) Idle() bool {
	return a.running.id == 0 && a.pause.id == 0 && len(a.work) == 0 && len(a.queue) == 0 && !a.followUps
}

// Counts holds the counters that number messages: how many IDs were used, and how many messages were sent to the
// manager.
type Counts struct{ IDs, ToManager uint64 }

// Counts returns the counters after the last message.
func (a *Agent) Counts() Counts { return Counts{IDs: a.ids.Given(), ToManager: a.toManager} }

// Recount sets the counters. A replay needs this because heartbeats are numbered, but not recorded in the journal.
func (a *Agent) Recount(c Counts) {
	if c != a.Counts() {
		a.ids = message.NewIDs(a.cfg.Epoch, c.IDs)
		a.toManager = c.ToManager
	}
}

// EncodeJournal returns the JSON form of a journal or an image.
func EncodeJournal(j *Journal) ([]byte, error) {
	w := jsoncodec.NewWriter(journalRules)
	format := imageFormat
	jsoncodec.Int(&w, "Format", &format, jsoncodec.Optional)
	j.kept.walk(&w)

	if j.mid != nil {
		w.Object("Mid", jsoncodec.Optional, func() { j.mid.walk(&w) })
	}

	if err := w.Err(); err != nil {
		return nil, fmt.Errorf("write the journal of an agent: %w", err)
	}

	return w.JSON(), nil
}

// DecodeJournal decodes the result of EncodeJournal. It checks that the content is consistent, so that every accepted
// journal can be restored. The error is ErrNewer for a journal of a later version.
func DecodeJournal(data []byte) (*Journal, error) {
	r, err := jsoncodec.NewReader(journalRules, data)
	if err != nil {
		return nil, fmt.Errorf("read the journal of an agent: %w", err)
	}

	format := 0
	j := &Journal{}
	jsoncodec.Int(&r, "Format", &format, jsoncodec.Optional)

	if format > imageFormat {
		return nil, fmt.Errorf("%w: format %d, this version reads up to %d", ErrNewer, format, imageFormat)
	}

	j.firstRules = format < 2
	j.kept.walk(&r)

	r.Object("Mid", jsoncodec.Optional, func() {
		j.mid = &Agent{}
		j.mid.walk(&r)
	})

	if err = r.Err(); err == nil {
		err = j.kept.coherent()
	}

	if err == nil && j.mid != nil {
		err = j.mid.coherentWith(&j.kept)
	}

	if err != nil {
		return nil, fmt.Errorf("read the journal of an agent: %w", err)
	}

	return j, nil
}

// walk encodes or decodes the persistent state, depending on the direction of the coder. The other walk functions of
// this package work in both directions too.
func (m *memory) walk(c *jsoncodec.Coder) {
	m.walkModel(c)
	jsoncodec.Int(c, "Revision", &m.revision, omitempty)
	jsoncodec.Int(c, "Gen", &m.gen, omitempty)
	jsoncodec.Map(c, "Bindings", &m.bindings, omitempty, func(prefix string, apps *[]string) {
		c.Texts(prefix, apps, omitempty)
	})
	c.Opt("BootID", &m.bootID)
	c.Flag("Replaced", &m.replaced, omitempty)
	m.walkInstances(c)
	c.Any("Free", &m.free)
	c.Count("PubSeqs", &m.pubSeqs, omitempty)
	m.walkHeard(c)
	c.Time("NextPurge", &m.nextPurge, omitempty)
	walkSeen(c, "Seen", "Results", &m.seen)
	walkSeen(c, "Past", "PastResults", &m.past)
	jsoncodec.List(c, "Queue", &m.queue, omitempty, func(it *item) { it.walk(c) })
	walkMessage(c, "InHand", &m.current)
	c.Object("Result", omitempty, func() { walkResult(c, &m.result) })
	c.Time("Began", &m.began, omitempty)
	c.Flag("Fetching", &m.fetching, omitempty)
	c.Flag("Restored", &m.restored, omitempty)
	c.Any("Again", &m.again)
	c.Any("Awaited", &m.awaited)
	c.Flag("Restarts", &m.restarts, omitempty)
	jsoncodec.List(c, "Jobs", &m.jobs, omitempty, func(i *message.Import) {
		walkImport(c, &i.Prefix, &i.App, &i.Path, &i.Vars)
	})
}

// walkModel encodes or decodes the model, which is stored as a message.
func (m *memory) walkModel(c *jsoncodec.Coder) {
	var e *message.Envelope
	if m.model != nil {
		e = &message.Envelope{ID: noID, Domain: "-", From: noSender, Body: m.model}
	}

	walkMessage(c, "Model", &e)

	if c.Reading && e != nil {
		var ok bool
		m.model, ok = e.Body.(*message.ModelSet)
		if !ok {
			c.Fail("Model", "unexpected message type %s", e.Type)
		}
	}
}

func (it *item) walk(c *jsoncodec.Coder) {
	var forget []string
	if it.forget != nil {
		forget = []string{it.forget.app, it.forget.prefix, it.forget.path}
	}

	walkMessage(c, "Msg", &it.msg)
	c.Any("Forget", &forget)

	switch {
	case !c.Reading:
		// Only a decoded item needs to be completed and checked.
	case len(forget) == 3:
		it.forget = &source{forget[0], forget[1], forget[2]}
	case it.msg == nil:
		c.Fail("Msg", "is missing")
	}
}

func (m *memory) walkHeard(c *jsoncodec.Coder) {
	sources := slices.SortedFunc(maps.Keys(m.heard), compareSources)
	jsoncodec.List(c, "Heard", &sources, omitempty, func(from *source) {
		h := m.heard[*from]
		walkImport(c, &from.prefix, &from.app, &from.path, &h.vars)
		jsoncodec.Int(c, "Gen", &h.gen, omitempty)
		c.Count("Seq", &h.seq, omitempty)
		c.Flag("Gone", &h.gone, omitempty)
		c.Flag("Final", &h.final, omitempty)
		c.Flag("Suspect", &h.suspect, omitempty)
		c.Time("At", &h.at, omitempty)

		if !c.Reading {
			return
		}

		if m.heard == nil {
			m.heard = map[source]heard{}
		}

		m.heard[*from] = h
	})
}

func walkImport(c *jsoncodec.Coder, prefix, app, path *string, vars *[]model.Variable) {
	c.Opt("Prefix", prefix)
	c.Opt("App", app)
	c.Opt("Path", path)
	walkVariables(c, "Vars", vars)
}

func walkVariables(c *jsoncodec.Coder, name string, vars *[]model.Variable) {
	jsoncodec.List(c, name, vars, omitempty, func(v *model.Variable) {
		c.Opt("Name", &v.Name)
		c.Maybe("Value", &v.Value.Set, &v.Value.Text)
	})
}

// walkSeen encodes or decodes one generation of message IDs. The IDs without a result are stored as one string,
// separated by spaces.
func walkSeen(c *jsoncodec.Coder, name, resultsName string, seen *map[string]*message.RequestResult) {
	var ids []string
	results := map[string]*message.RequestResult{}
	for id, r := range *seen {
		if r == nil {
			ids = append(ids, id)
		} else {
			results[id] = r
		}
	}

	slices.Sort(ids)
	bare := strings.Join(ids, " ")
	c.Opt(name, &bare)
	jsoncodec.Map(c, resultsName, &results, omitempty, func(id string, r **message.RequestResult) {
		c.Object(id, jsoncodec.Required, func() { walkResult(c, jsoncodec.New(c, r)) })
	})

	if !c.Reading || (bare == "" && len(results) == 0) {
		return
	}

	for _, id := range strings.Fields(bare) {
		if results[id] == nil {
			results[id] = nil
		}
	}

	*seen = results
}

func walkResult(c *jsoncodec.Coder, r *message.RequestResult) {
	c.Opt("Request", &r.Request)
	c.Opt("Path", &r.Path)
	c.Opt("Outcome", (*string)(&r.Outcome))
	c.Opt("Reason", &r.Reason)

	text := r.Text.Pack()
	c.Opt("Text", &text)
	c.Flag("Interrupted", &r.Interrupted, omitempty)

	if c.Reading {
		r.Text = i18n.Unpack(text)
		r.InferInterrupted()
	}

	jsoncodec.Int(c, "ExitCode", &r.ExitCode, omitempty)
	jsoncodec.Int(c, "Took", &r.Took, omitempty)
}

func walkMessage(c *jsoncodec.Coder, name string, e **message.Envelope) {
	var text []byte
	var err error
	if *e != nil {
		if text, err = encodeMessage(*e); err != nil {
			c.Refuse(err)
		}
	}

	c.Raw(name, &text)

	if c.Reading && text != nil {
		*e, err = unlimitedCodec.Decode(text)
		if err != nil {
			c.Fail(name, "%w", err)
		}
	}
}

// walkInstances encodes or decodes the instances and their components. The component of an instance can be older than
// the current graph.
func (m *memory) walkInstances(c *jsoncodec.Coder) {
	var kinds []*kind
	var current []int // indexes of the components of the current graph
	for _, name := range slices.Sorted(maps.Keys(m.kinds)) {
		current = append(current, len(kinds))
		kinds = append(kinds, m.kinds[name])
	}

	for i := range m.insts {
		if k := m.insts[i].kind; k != nil && !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}

	jsoncodec.List(c, "Kinds", &kinds, omitempty, func(k **kind) { jsoncodec.New(c, k).walk(c) })
	c.Any("Current", &current)

	if c.Reading && len(current) > 0 {
		m.kinds = map[string]*kind{}
		for _, n := range current {
			if n < 0 || n >= len(kinds) {
				c.Fail("Current", "component %d does not exist", n)
				return
			}
			m.kinds[kinds[n].name] = kinds[n]
		}
	}

	jsoncodec.List(c, "Insts", &m.insts, omitempty, func(in *instance) { in.walk(c, kinds) })
}

func (k *kind) walk(c *jsoncodec.Coder) {
	c.Opt("Name", &k.name)
	c.Opt("Installer", &k.installer)
	c.Flag("Machine", &k.machine, omitempty)

	jsoncodec.List(c, "Prefixes", &k.prefixes, omitempty, func(p *prefix) {
		c.Opt("Name", &p.name)
		c.Flag("External", &p.external, omitempty)
		c.Flag("Mandatory", &p.mandatory, omitempty)
		c.Flag("All", &p.all, omitempty)
		c.Texts("Names", &p.names, omitempty)
	})
}

func (in *instance) walk(c *jsoncodec.Coder, kinds []*kind) {
	c.Opt("Path", &in.path)

	if in.path == "" {
		return // The slot is free.
	}

	rank := slices.Index(kinds, in.kind)
	jsoncodec.Int(c, "Kind", &rank, jsoncodec.Optional)

	if c.Reading {
		if rank < 0 || rank >= len(kinds) {
			c.Fail("Kind", "component %d does not exist", rank)
			return
		}
		in.kind = kinds[rank]
		in.decl = &model.Instance{Name: in.path[strings.LastIndexByte(in.path, '/')+1:]}
	}

	walkDeclaration(c, in.decl)
	jsoncodec.Int(c, "Parent", &in.parent, jsoncodec.Optional)
	c.Any("Children", &in.children)
	walkState(c, "State", &in.state)
	c.Flag("Tried", &in.tried, omitempty)
	c.Any("Problem", &in.problem)
	c.Count("StateSeq", &in.stateSeq, omitempty)
	jsoncodec.Int(c, "Fails", &in.fails, omitempty)
	c.Time("Retry", &in.retry, omitempty)
	in.walkImports(c)
	c.Count("PubSeq", &in.pubSeq, omitempty)
	c.Flag("Live", &in.live, omitempty)
	c.Flag("KeepsExports", &in.keepsExports, omitempty)
	c.Flag("Skip", &in.skip, omitempty)

	jsoncodec.List(c, "Sent", &in.sent, omitempty, func(p *publication) {
		add := jsoncodec.New(c, &p.add)
		walkImport(c, &add.Prefix, &add.App, &add.Path, &add.Vars)
		jsoncodec.Int(c, "Gen", &add.Gen, omitempty)
		c.Count("Seq", &add.Seq, omitempty)
		c.Flag("External", &p.external, omitempty)
		c.Texts("For", &add.For, omitempty)
	})

	jsoncodec.List(c, "Ears", &in.requestBindings, omitempty, func(to *message.Target) { walkTarget(c, to) })

	if c.Reading || in.previous != nil {
		c.Object("Former", jsoncodec.Optional, func() {
			previous := jsoncodec.New(c, &in.previous)
			walkVariables(c, "Own", &previous.Own)
			walkVariables(c, "Machine", &previous.Machine)
		})
	}

	if c.Reading || in.owed != nil {
		c.Object("Owed", omitempty, func() { jsoncodec.New(c, &in.owed).walk(c) })
	}

	in.service.walk(c)
	walkVersion(c, "Version", &in.version)
	walkVersion(c, "Next", &in.next)
	c.Flag("HalfUpgraded", &in.halfUpgraded, omitempty)
	c.Flag("Drained", &in.drained, omitempty)
	c.Maybe("Weight", &in.weight.Set, &in.weight.Text)
	c.Any("Policy", &in.policy)
}

func (change *Change) walk(c *jsoncodec.Coder) {
	walkImport(c, &change.Import.Prefix, &change.App, &change.Path, &change.Vars)
	walkState(c, "Status", &change.Status)
	if c.Reading {
		change.Prefix = change.Import.Prefix
	}
}

func (s *service) walk(c *jsoncodec.Coder) {
	jsoncodec.Int(c, "Process", &s.process, omitempty)

	if s.process > processLeft {
		c.Fail("Process", "state %d is unknown", s.process)
	}

	c.Flag("FollowUp", &s.followUp, omitempty)
	c.Flag("Resumes", &s.resumes, omitempty)
	jsoncodec.Int(c, "Crashes", &s.crashes, omitempty)
	c.Time("Since", &s.since, omitempty)
	c.Time("Failing", &s.failing, omitempty)
	jsoncodec.List(c, "Missed", &s.missed, omitempty, func(change *Change) { change.walk(c) })

	if c.Reading || s.restart != nil {
		c.Object("Restart", omitempty, func() { jsoncodec.New(c, &s.restart).walk(c) })
	}
}

func (r *pendingRestart) walk(c *jsoncodec.Coder) {
	c.Flag("Withdrawn", &r.withdrawn, omitempty)
	c.Time("Until", &r.until, omitempty)
	if c.Reading || r.change != nil {
		c.Object("Change", omitempty, func() { jsoncodec.New(c, &r.change).walk(c) })
	}
}

func walkVersion(c *jsoncodec.Coder, name string, v *message.InstanceVersion) {
	text := v.String()
	c.Opt(name, &text)

	if c.Reading {
		var err error
		*v, err = message.ParseInstanceVersion(text)
		if err != nil {
			c.Fail(name, "%w", err)
		}
	}
}

func walkTarget(c *jsoncodec.Coder, to *message.Target) {
	jsoncodec.Int(c, "Kind", &to.Kind, omitempty)
	c.Flag("External", &to.External, omitempty)
	c.Opt("App", &to.App)
	c.Opt("Path", &to.Path)
	c.Opt("Prefix", &to.Prefix)
}

func walkDeclaration(c *jsoncodec.Coder, d *model.Instance) {
	c.Opt("Component", &d.Component)
	c.Texts("Channels", &d.Channels, omitempty)

	var overrides [][2]string
	for _, o := range d.Overrides {
		overrides = append(overrides, [2]string{o.Name, o.Value})
	}

	c.Any("Overrides", &overrides)

	if c.Reading {
		for _, o := range overrides {
			d.Overrides = append(d.Overrides, model.Override{Name: o[0], Value: o[1]})
		}
	}

	jsoncodec.Map(c, "Data", &d.Data, omitempty, func(key string, value *string) {
		c.String(key, value, jsoncodec.Optional)
	})
}

func walkState(c *jsoncodec.Coder, name string, s *lifecycle.State) {
	jsoncodec.Word(c, name, s, lifecycle.ParseState, "a state")
}

// walkImports encodes or decodes the imports of all prefixes as one list.
func (in *instance) walkImports(c *jsoncodec.Coder) {
	list := in.flat()
	jsoncodec.List(c, "Imports", &list, omitempty, func(i *message.Import) {
		walkImport(c, &i.Prefix, &i.App, &i.Path, &i.Vars)
	})

	if !c.Reading {
		return
	}

	in.imports = make([][]message.Import, len(in.kind.prefixes))
	for _, i := range list {
		at := in.kind.index(i.Prefix)
		if at < 0 {
			c.Fail("Imports", "%s does not import %s", in.path, i.Prefix)
			return
		}
		in.imports[at] = append(in.imports[at], i)
	}
}

// noSender is the sender of messages that exist only in a journal.
var noSender = message.From{Kind: message.FromManager, Epoch: "-", Seq: 1}

const noID = "00000000-0000-8000-8000-000000000000"

// encodeMessage encodes a message for storage. It fills in the sender if a sender in the same process left it out.
func encodeMessage(e *message.Envelope) (json.RawMessage, error) {
	c := *e
	if c.From.Kind == "" {
		c.From = noSender
	}
	return unlimitedCodec.Encode(&c)
}
