package barrier

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/roboconf/workbench/runtime/message"
)

// storedBarrier is the form of a Barrier in the journal of a manager.
type storedBarrier struct {
	Clock   uint64        `json:",omitempty"`
	Last    string        `json:",omitempty"`
	Members []storedAgent `json:",omitempty"`
	Topics  []storedTopic `json:",omitempty"`
}

type storedAgent struct {
	Agent
	Question             string `json:",omitempty"`
	Asked, Match, Misses uint64
	Topics               []Topic                 `json:",omitempty"`
	Exports              []message.ExportVersion `json:",omitempty"`
}

type storedTopic struct {
	Topic
	Changed uint64
}

// MarshalJSON encodes the barrier. Equal barriers give the same bytes.
func (b *Barrier) MarshalJSON() ([]byte, error) {
	s := storedBarrier{Clock: b.clock, Last: b.lastQuestion}
	for _, a := range b.sortedAgents() {
		m := b.members[a]
		s.Members = append(s.Members, storedAgent{a, m.question, m.askedAt, m.match, m.misses, m.topics, m.exports})
	}

	// The sort below is deterministic, because no two topics have the same clock.
	for t, changedAt := range b.changedAt {
		s.Topics = append(s.Topics, storedTopic{t, changedAt})
	}

	slices.SortFunc(s.Topics, func(x, y storedTopic) int { return cmp.Compare(x.Changed, y.Changed) })
	return json.Marshal(s)
}

// UnmarshalJSON reads the result of MarshalJSON.
func (b *Barrier) UnmarshalJSON(data []byte) error {
	var s storedBarrier
	if err := json.Unmarshal(data, &s); err != nil {
		return fmt.Errorf("read the barrier: %w", err)
	}

	*b = Barrier{}

	if s.Clock == 0 {
		return nil
	}

	b.initMaps()
	b.clock = s.Clock
	b.lastQuestion = s.Last

	for _, m := range s.Members {
		b.members[m.Agent] = agentState{m.Question, m.Asked, m.Match, m.Topics, m.Exports, m.Misses}
		if m.Question != "" {
			b.openQuestions[m.Question] = m.Agent
		}
	}

	for _, t := range s.Topics {
		b.changedAt[t.Topic] = t.Changed
	}

	return nil
}
