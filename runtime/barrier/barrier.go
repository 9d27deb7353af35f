// Package barrier decides whether an application has settled.
//
// An application has settled when every instance is started, and has applied the current exports that it imports.
// Exports travel from agent to agent, so the manager has to ask. Barrier keeps what each agent has confirmed, as the
// leader of Raft keeps the match index of each follower.
package barrier

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/runtime/message"
)

// Agent identifies the agent of a machine.
type Agent struct{ App, Machine string }

// Topic identifies the exports of one prefix of an application.
type Topic struct {
	App, Prefix string
	External    bool
}

// member is what is known about an agent. Its slices are replaced, never changed.
type member struct {
	question string                  // id of the open question; "" for none
	asked    uint64                  // the clock at the last question
	match    uint64                  // asked of the last answer; 0 if the agent has changed since
	topics   []Topic                 // what it imported at the last question
	exports  []message.ExportVersion // of the last answer
	misses   uint64                  // answers in a row that lacked a version
}

// maxMisses is how often an agent is asked for a version that does not reach it.
const maxMisses = 3

// Barrier keeps the versions of exports, and which agents have applied them. The zero value knows nothing.
//
// Invariants: an agent has at most one open question. If its match is at least the clock of a topic, its instances
// have applied every version of that topic that an exporter has reported.
type Barrier struct {
	clock   uint64
	members map[Agent]member
	changed map[Topic]uint64 // the clock at the last change
	open    map[string]Agent // by question
	last    string           // the latest question

	versions map[Topic][]export // index of the exports of members; nil when out of date
}

type export struct {
	agent   Agent
	version message.ExportVersion
}

// Clone returns an independent copy.
func (b *Barrier) Clone() Barrier {
	c := *b
	c.members = maps.Clone(b.members)
	c.changed = maps.Clone(b.changed)
	c.open = maps.Clone(b.open)
	return c
}

// Changed records that an agent has reported a change. The answer to an open question follows that report, so it
// counts.
func (b *Barrier) Changed(a Agent) {
	if m := b.members[a]; m.match != 0 {
		m.match = 0
		m.misses = 0
		b.members[a] = m
	}
}

// Reset forgets what an agent has confirmed, and its open question: that may be lost, or a later message changes the
// agent.
func (b *Barrier) Reset(a Agent) {
	if m, known := b.members[a]; known {
		delete(b.open, m.question)
		b.members[a] = member{exports: m.exports}
	}
}

// Remove forgets an agent whose exports were withdrawn in its place.
func (b *Barrier) Remove(a Agent) {
	if m, known := b.members[a]; known {
		delete(b.open, m.question)
		delete(b.members, a)
		b.versions = nil
	}
}

// Advance records a change of a topic, so that its importers are asked again.
func (b *Barrier) Advance(t Topic) {
	if b.changed != nil { // otherwise no agent was asked
		b.clock++
		b.changed[t] = b.clock
	}
}

// Heard reports whether the exports of an agent are known.
func (b *Barrier) Heard(a Agent) bool { return b.members[a].match != 0 }

// Current reports whether an agent has answered for all known exports that it imports.
func (b *Barrier) Current(a Agent) bool {
	m := b.members[a]
	return m.match != 0 && !slices.ContainsFunc(m.topics, func(t Topic) bool { return b.changed[t] > m.match })
}

// Lacks reports whether an agent is no longer asked, because an export does not reach it.
func (b *Barrier) Lacks(a Agent) bool { return b.members[a].misses >= maxMisses }

// Question returns the id of the open question to an agent; "" for none.
func (b *Barrier) Question(a Agent) string { return b.members[a].question }

// Open returns the agent that has yet to answer a question.
func (b *Barrier) Open(id string) (a Agent, open bool) {
	a, open = b.open[id]
	return a, open
}

// LastOpen is Open for the latest question.
func (b *Barrier) LastOpen() (Agent, bool) { return b.Open(b.last) }

// Versions returns the known versions of some topics, of the exporters that can still repeat them.
func (b *Barrier) Versions(topics []Topic, reachable func(Agent) bool) (list []message.ExportVersion) {
	if b.versions == nil && len(topics) > 0 {
		b.versions = map[Topic][]export{}
		for _, a := range b.agents() {
			for _, v := range b.members[a].exports {
				b.versions[topicOf(v)] = append(b.versions[topicOf(v)], export{a, v})
			}
		}
	}

	for _, t := range topics {
		for _, e := range b.versions[t] {
			if reachable(e.agent) {
				list = append(list, e.version)
			}
		}
	}

	return list
}

func (b *Barrier) agents() []Agent {
	return slices.SortedFunc(maps.Keys(b.members), func(x, y Agent) int {
		return cmp.Or(cmp.Compare(x.App, y.App), cmp.Compare(x.Machine, y.Machine))
	})
}

func topicOf(v message.ExportVersion) Topic { return Topic{v.App, v.Prefix, v.External} }

// Ask records a question for the Versions of some topics. It replaces an open one.
func (b *Barrier) Ask(a Agent, id string, topics []Topic) {
	b.allocate()
	m := b.members[a]
	delete(b.open, m.question)
	b.clock++
	m.question = id
	m.asked = b.clock
	m.topics = topics
	b.members[a] = m
	b.open[id] = a
	b.last = id
}

func (b *Barrier) allocate() {
	if b.members == nil {
		b.members = map[Agent]member{}
		b.changed = map[Topic]uint64{}
		b.open = map[string]Agent{}
	}
}

// Answer records the answer to an open question, and ignores others.
func (b *Barrier) Answer(answer *message.ImportsSynced) {
	a, open := b.open[answer.Request]
	if !open {
		return
	}

	delete(b.open, answer.Request)
	m := b.members[a]
	b.advanceOthers(m.exports, answer.Exports)
	b.advanceOthers(answer.Exports, m.exports)
	m.question = ""
	m.match = m.asked
	m.exports = answer.Exports

	m.misses++
	if len(answer.Missing) == 0 {
		m.misses = 0
	} else if m.misses < maxMisses {
		m.match = 0
	}

	b.members[a] = m
}

// advanceOthers advances the topics of the versions that another list lacks.
func (b *Barrier) advanceOthers(list, other []message.ExportVersion) {
	for k, v := range list {
		same := func(o message.ExportVersion) bool {
			return o.Path == v.Path && o.Gen == v.Gen && o.Seq == v.Seq && topicOf(o) == topicOf(v)
		}
		if (k >= len(other) || !same(other[k])) && !slices.ContainsFunc(other, same) {
			b.Advance(topicOf(v))
			b.versions = nil
		}
	}
}

// Check is a message whose answer confirms something about an instance.
type Check struct{ App, ID, Path string }
