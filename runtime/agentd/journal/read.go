package journal

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// recoverState reads the snapshot and the log in the folder, and returns the state that they describe.
func (j *Journal) recoverState(boot string) (recovered Recovered, err error) {
	data, err := os.ReadFile(filepath.Join(j.dir, "snapshot"))
	if errors.Is(err, fs.ErrNotExist) {
		return recovered, nil
	}
	if err != nil {
		return recovered, err
	}

	s, err := readSnapshot(data)
	if err != nil {
		return recovered, fmt.Errorf("snapshot: %w", err)
	}

	j.header = s.header

	log, err := os.ReadFile(j.logPath(s.header.Generation))
	if err != nil {
		return recovered, err
	}

	frames, err := checkHeader(log, logMagic)
	if err != nil {
		return recovered, fmt.Errorf("log: %w", err)
	}

	return s.replay(frames, boot != "" && boot == s.header.BootID)
}

// snapshot is the content of a snapshot file.
type snapshot struct {
	header header
	memory *agent.Journal
	inbox  []*message.Envelope
	outbox []outboxEntry
}

// readSnapshot decodes the content of a snapshot file, up to its end record or the end of data. It returns errTorn if a
// record is damaged or the snapshot lacks the memory of the agent.
func readSnapshot(data []byte) (*snapshot, error) {
	rest, err := checkHeader(data, snapshotMagic)
	if err != nil {
		return nil, err
	}

	s := &snapshot{}
	for {
		var kind byte
		var payload []byte
		if kind, payload, rest, err = nextFrame(rest); err != nil {
			return nil, err
		}

		if kind == 0 || kind == kindEnd {
			break
		}

		if err := s.addRecord(kind, payload); err != nil {
			return nil, err
		}
	}

	if s.memory == nil {
		return nil, errTorn
	}

	return s, nil
}

// addRecord decodes one record of a snapshot file into s.
func (s *snapshot) addRecord(kind byte, payload []byte) (err error) {
	switch kind {
	case kindHeader:
		return json.Unmarshal(payload, &s.header)
	case kindImage:
		s.memory, err = agent.DecodeJournal(payload)
		return err
	case kindInbox:
		m, err := readMessage(slices.Clone(payload))
		s.inbox = append(s.inbox, m)
		return err
	case kindOutbox:
		number, p, err := readPending(payload)
		s.outbox = append(s.outbox, outboxEntry{Pending: p, number: number})
		return err
	}

	return fmt.Errorf("%w: unknown record type %q", ErrNewer, kind)
}

// loggedStep is a step as recorded in the log.
type loggedStep struct {
	at     time.Time
	counts agent.Counts
	event  fsm.Event
}

// replay applies the events of a log to the agent of the snapshot. trusted means that data written without fsync is
// complete. Then the last steps without a kindDone record had no effects, and their messages are returned as Inbox
// instead.
func (s *snapshot) replay(frames []byte, trusted bool) (recovered Recovered, err error) {
	steps, done, through, torn, err := readLog(frames)
	if err != nil {
		return recovered, err
	}

	recovered.Torn = torn
	recovered.Inbox = s.inbox
	recovered.Config = s.header.Config

	undone := len(steps)
	if trusted {
		for undone > done && isRedelivered(steps[undone-1].event) {
			undone--
		}
	}

	a := agent.Resume(s.header.Config, s.memory)
	number := s.header.Published
	for _, step := range steps[:undone] {
		a.Recount(step.counts)
		for _, e := range a.Step(step.at, step.event) {
			if p, ok := e.(fsm.Publish); ok && agent.Lasting(p.Msg.Body) {
				number++
				s.outbox = append(s.outbox, outboxEntry{Pending: Pending(p), number: number})
			}
		}
	}

	for _, step := range steps[undone:] {
		if d, ok := step.event.(fsm.Delivered); ok {
			recovered.Inbox = append(recovered.Inbox, d.Msg)
		}
	}

	recovered.Inbox = slices.DeleteFunc(recovered.Inbox, func(m *message.Envelope) bool { return a.Knows(m.ID) })

	for _, p := range s.outbox {
		if p.number > through {
			recovered.Outbox = append(recovered.Outbox, p.Pending)
		}
	}

	recovered.Memory = a.Journal()
	recovered.Steps = undone
	return recovered, nil
}

// isRedelivered reports whether the next process gets an event again if its effects were not started. A message is
// delivered again, and the process itself creates connections and timers.
func isRedelivered(ev fsm.Event) bool {
	switch ev.(type) {
	case fsm.Delivered, fsm.Connected, fsm.Woken:
		return true
	}
	return false
}

// readLog reads the complete frames of a log. done is the number of steps whose effects were started. through is the
// number up to which publications are confirmed.
func readLog(frames []byte) (steps []loggedStep, done int, through uint64, torn int, err error) {
	for {
		kind, payload, rest, err := nextFrame(frames)
		if err != nil {
			return steps, done, through, len(frames), nil
		}

		switch kind {
		case 0:
			return steps, done, through, 0, nil
		case kindStep:
			step, err := readStep(payload)
			if err != nil {
				return nil, 0, 0, 0, fmt.Errorf("step %d of the log: %w", len(steps)+1, err)
			}
			steps = append(steps, step)
		case kindDone:
			done = len(steps)
		case kindConfirmed:
			n, _ := binary.Uvarint(payload)
			through = max(through, n)
		default:
			return nil, 0, 0, 0, fmt.Errorf("%w: unknown record type %q", ErrNewer, kind)
		}

		frames = rest
	}
}

// readStep decodes the payload of a logged step: its time, its counters and its event. It returns errTorn if the time
// or a counter cannot be decoded.
func readStep(payload []byte) (s loggedStep, err error) {
	at, n := binary.Varint(payload)
	if n <= 0 {
		return s, errTorn
	}

	payload = payload[n:]
	for _, to := range []*uint64{&s.counts.IDs, &s.counts.ToManager} {
		*to, n = binary.Uvarint(payload)
		if n <= 0 {
			return s, errTorn
		}
		payload = payload[n:]
	}

	s.at = time.Unix(0, at).UTC()
	s.event, err = agent.DecodeEvent(slices.Clone(payload))
	return s, err
}
