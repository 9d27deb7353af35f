// Package barrier decides whether an application has settled.
//
// An application has settled when every instance is started and has applied the current exports that it imports.
// Exports travel from agent to agent, so the manager has to ask. Barrier keeps what each agent has confirmed, as a Raft
// leader keeps the match index of each follower.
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

// agentState is what the barrier knows about an agent. Its slices are replaced, never changed in place.
type agentState struct {
	// question is the id of the open question, or "" if there is none.
	question string
	// askedAt is the clock at the time of the last question.
	askedAt uint64
	// match is askedAt of the last question that the agent answered. It is 0 if the agent has changed since.
	match uint64
	// topics are the topics that the agent imported at the time of the last question.
	topics []Topic
	// exports are the versions that the agent reported in its last answer.
	exports []message.ExportVersion
	// misses counts the consecutive answers in which the agent lacked a version.
	misses uint64
}

// maxMisses is how many times an agent is asked for a version that does not reach it.
const maxMisses = 3

// Barrier records the versions of exports, and which agents have applied them. The zero value is an empty barrier.
//
// Invariants: an agent has at most one open question. If its match is at least the clock of a topic, its instances have
// applied every version of that topic that an exporter has reported.
type Barrier struct {
	clock   uint64
	members map[Agent]agentState
	// changedAt has the clock at the last change of each topic.
	changedAt map[Topic]uint64
	// openQuestions maps the id of each open question to the agent that was asked.
	openQuestions map[string]Agent
	// lastQuestion is the id of the latest question.
	lastQuestion string

	// versions indexes the exports of all members by topic. It is nil when it is out of date.
	versions map[Topic][]exportedVersion
}

// exportedVersion is a version of an export, with the agent that reported it.
type exportedVersion struct {
	agent   Agent
	version message.ExportVersion
}

// Clone returns an independent copy.
func (b *Barrier) Clone() Barrier {
	c := *b
	c.members = maps.Clone(b.members)
	c.changedAt = maps.Clone(b.changedAt)
	c.openQuestions = maps.Clone(b.openQuestions)
	return c
}

// RecordChange records that an agent has reported a change, which invalidates its last answer. An open question stays
// open, because its answer follows that report and therefore counts.
func (b *Barrier) RecordChange(a Agent) {
	if m := b.members[a]; m.match != 0 {
		m.match = 0
		m.misses = 0
		b.members[a] = m
	}
}

// Reset forgets what an agent has confirmed. It also drops the open question, because the question may be lost, or a
// later message may change the agent.
func (b *Barrier) Reset(a Agent) {
	if m, known := b.members[a]; known {
		delete(b.openQuestions, m.question)
		b.members[a] = agentState{exports: m.exports}
	}
}

// RecordReturn records that an agent is reachable again. Versions has left its exports out of the questions in the
// meantime, so their importers are asked again.
func (b *Barrier) RecordReturn(a Agent) {
	for _, v := range b.members[a].exports {
		b.Advance(topicOf(v))
	}
}

// Remove forgets an agent whose exports were withdrawn on its behalf.
func (b *Barrier) Remove(a Agent) {
	if m, known := b.members[a]; known {
		delete(b.openQuestions, m.question)
		delete(b.members, a)
		b.versions = nil
	}
}

// Advance records a change of a topic, so that its importers are asked again.
func (b *Barrier) Advance(t Topic) {
	if b.changedAt != nil { // Otherwise no agent has been asked yet.
		b.clock++
		b.changedAt[t] = b.clock
	}
}

// HasAnswered reports whether the exports of an agent are known.
func (b *Barrier) HasAnswered(a Agent) bool { return b.members[a].match != 0 }

// IsUpToDate reports whether an agent has answered for all known exports that it imports.
func (b *Barrier) IsUpToDate(a Agent) bool {
	m := b.members[a]
	return m.match != 0 && !slices.ContainsFunc(m.topics, func(t Topic) bool { return b.changedAt[t] > m.match })
}

// LacksExport reports whether the barrier has given up asking an agent, because an export does not reach that agent.
func (b *Barrier) LacksExport(a Agent) bool { return b.members[a].misses >= maxMisses }

// Question returns the id of the open question to an agent, or "" if there is none.
func (b *Barrier) Question(a Agent) string { return b.members[a].question }

// OpenQuestion returns the agent that has yet to answer the question with an id, and reports whether that question is
// open.
func (b *Barrier) OpenQuestion(id string) (a Agent, open bool) {
	a, open = b.openQuestions[id]
	return a, open
}

// LastOpenQuestion is like OpenQuestion, for the latest question.
func (b *Barrier) LastOpenQuestion() (Agent, bool) { return b.OpenQuestion(b.lastQuestion) }

// Versions returns the known versions of some topics. It only includes the exporters that are reachable, and so can
// still repeat them.
func (b *Barrier) Versions(topics []Topic, reachable func(Agent) bool) (list []message.ExportVersion) {
	if b.versions == nil && len(topics) > 0 {
		b.versions = map[Topic][]exportedVersion{}
		for _, a := range b.sortedAgents() {
			for _, v := range b.members[a].exports {
				b.versions[topicOf(v)] = append(b.versions[topicOf(v)], exportedVersion{a, v})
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

func (b *Barrier) sortedAgents() []Agent {
	return slices.SortedFunc(maps.Keys(b.members), func(x, y Agent) int {
		return cmp.Or(cmp.Compare(x.App, y.App), cmp.Compare(x.Machine, y.Machine))
	})
}

func topicOf(v message.ExportVersion) Topic { return Topic{v.App, v.Prefix, v.External} }

// Ask records that an agent was asked to confirm the Versions of some topics. The question replaces any open question
// to that agent.
func (b *Barrier) Ask(a Agent, id string, topics []Topic) {
	b.initMaps()
	m := b.members[a]
	delete(b.openQuestions, m.question)
	b.clock++
	m.question = id
	m.askedAt = b.clock
	m.topics = topics
	b.members[a] = m
	b.openQuestions[id] = a
	b.lastQuestion = id
}

func (b *Barrier) initMaps() {
	if b.members == nil {
		b.members = map[Agent]agentState{}
		b.changedAt = map[Topic]uint64{}
		b.openQuestions = map[string]Agent{}
	}
}

// Answer records the answer to an open question. It ignores answers to other questions.
func (b *Barrier) Answer(answer *message.ImportsSynced) {
	a, open := b.openQuestions[answer.Request]
	if !open {
		return
	}

	delete(b.openQuestions, answer.Request)
	m := b.members[a]
	b.advanceMissing(m.exports, answer.Exports)
	b.advanceMissing(answer.Exports, m.exports)
	m.question = ""
	m.match = m.askedAt
	m.exports = answer.Exports

	m.misses++
	if len(answer.Missing) == 0 {
		m.misses = 0
	} else if m.misses < maxMisses {
		m.match = 0
	}

	b.members[a] = m
}

// advanceMissing advances the topic of each version in list that is missing from other.
func (b *Barrier) advanceMissing(list, other []message.ExportVersion) {
	for k, v := range list {
		same := func(o message.ExportVersion) bool {
			return o.Path == v.Path && o.Gen == v.Gen && o.Seq == v.Seq && topicOf(o) == topicOf(v)
		}
		sameIndex := k < len(other) && same(other[k])
		if !sameIndex && !slices.ContainsFunc(other, same) {
			b.Advance(topicOf(v))
			b.versions = nil
		}
	}
}

// Check is a message whose answer confirms something about an instance.
type Check struct{ App, ID, Path string }
