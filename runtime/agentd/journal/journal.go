// Package journal keeps the state of an agent on disk.
//
// The journal consists of an image, which is a copy of the agent's state, and a log of the events since that image
// (LC-104). A message is in the log before it is acknowledged to the broker (MS-74), and a step is in the log before
// its effects are executed. One fsync covers a whole batch. After a restart the agent handles the events of the log
// again, and so gets its old state.
//
// The log contains two more kinds of records. The first says that effects are being executed. A message without that
// record was not handled yet, so it is delivered again instead of being reported as interrupted. The second counts the
// publications that the broker has confirmed. The remaining publications are sent again with the same IDs (MS-72).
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
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// Open can return these errors.
var (
	// ErrNewer means that a later version of the program wrote the journal.
	ErrNewer = agent.ErrNewer
	// ErrLocked means that another process uses the journal.
	ErrLocked = errors.New("another agent uses this folder")
)

// Options configure a journal.
type Options struct {
	// NoSync skips fsync. Written data then survives a crash of the process, but not of the machine. It is meant for
	// many agents in one process, and for tests.
	NoSync bool
	// Compact is the size of the log, in bytes, from which a new image is written. Zero means 1 MiB.
	Compact int64
}

// Pending is a publication that the broker has not confirmed.
type Pending struct {
	To  message.Target
	Msg *message.Envelope
}

// Recovered is the state that an earlier process left.
type Recovered struct {
	// Memory is the state of the agent for agent.New, or nil if there is none.
	Memory *agent.Journal
	// Inbox contains acknowledged messages that were not handled yet, the oldest first. The agent must get them
	// before new ones.
	Inbox []*message.Envelope
	// Outbox contains the publications to send before all others, in this order, with their old IDs (MS-72).
	Outbox []Pending
	// Config is the configuration of the earlier process. It tells which agent the state belongs to.
	Config agent.Config
	// Steps is the number of events replayed, Torn the number of bytes in an incomplete record at the end of the log.
	Steps, Torn int
}

// Step is an event that the agent handled.
type Step struct {
	At     time.Time
	Event  fsm.Event
	Raw    []byte       // the wire form of a Delivered message; nil if the caller does not have it
	Counts agent.Counts // the counts before the step
	Saves  bool
	// Effects are the effects returned by the step.
	Effects []fsm.Effect
}

// Journal is an open journal. All methods except Confirmed must be called from one goroutine.
type Journal struct {
	dir             string
	options         Options
	lock            *filelock.File
	header          header
	log             *os.File
	size            int64 // the size of the log
	outbox          outbox
	buf             []byte
	hasStepsNotDone bool // steps were recorded after the last kindDone record
	image           imagePosition
}

// header is the first frame of a snapshot.
type header struct {
	Generation uint64       // the generation of the log that follows the snapshot
	Config     agent.Config // the configuration of the agent that handled the events of that log
	BootID     string       // the boot ID of the machine
	Published  uint64       // the number of the last publication before the snapshot
}

// imagePosition is the position in the log at which an image was taken.
type imagePosition struct {
	set       bool
	at        int64
	published uint64
}

// Open locks the folder, creates it if necessary, and reads its content. boot is the current boot ID of the machine.
// If the machine has not rebooted, data written without fsync is valid too. Close unlocks the folder.
func Open(dir, boot string, o Options) (*Journal, Recovered, error) {
	if o.Compact <= 0 {
		o.Compact = 1 << 20
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, Recovered{}, fmt.Errorf("create the folder of the journal: %w", err)
	}

	lock, err := filelock.Open(filepath.Join(dir, "lock"))
	if errors.Is(err, filelock.ErrLocked) {
		err = ErrLocked
	}

	if err != nil {
		return nil, Recovered{}, fmt.Errorf("lock the journal in %s: %w", dir, err)
	}

	j := &Journal{dir: dir, options: o, lock: lock}
	recovered, err := j.recoverState(boot)
	if err != nil {
		return nil, Recovered{}, errors.Join(fmt.Errorf("read the journal in %s: %w", dir, err), lock.Close())
	}

	return j, recovered, nil
}

// Begin writes the first image of this process. It replaces all earlier data. c is the configuration of the agent.
func (j *Journal) Begin(c agent.Config, a *agent.Agent, boot string, recovered Recovered) error {
	j.header.Config = c
	j.header.BootID = boot

	j.outbox = outbox{}
	for _, p := range recovered.Outbox {
		j.outbox.add(p)
	}

	return j.startGeneration(a.Image(), recovered.Inbox, j.outbox.lastNumber, nil)
}

// Record makes steps durable. When it returns, their messages may be acknowledged and their effects executed.
//
// early, if not nil, runs after the write and before fsync. Use it only for effects that may be repeated after a
// power failure. After a crash of the process alone, all effects of these steps count as started.
func (j *Journal) Record(steps []Step, early func()) error {
	j.buf = j.buf[:0]
	sync := false
	for k := range steps {
		s := &steps[k]
		if s.Event == (TakeImage{}) {
			j.image = imagePosition{set: true, at: j.size + int64(len(j.buf)), published: j.outbox.lastNumber}
			continue
		}

		for _, e := range s.Effects {
			if p, ok := e.(fsm.Publish); ok && agent.Lasting(p.Msg.Body) {
				j.outbox.add(Pending(p))
			}
		}

		if agent.Volatile(s.Event, s.Saves) {
			continue
		}

		if err := j.bufferStep(s); err != nil {
			return err
		}

		sync = sync || s.Saves
	}

	if early == nil {
		return j.flushBuffer(sync)
	}

	j.buf = appendFrame(j.buf, kindDone, nil)
	j.hasStepsNotDone = false

	if err := j.flushBuffer(false); err != nil {
		return err
	}

	early()
	return j.sync(sync)
}

// bufferStep adds the frame of a step to the buffer.
func (j *Journal) bufferStep(s *Step) error {
	b := binary.AppendVarint(nil, s.At.UnixNano())
	b = binary.AppendUvarint(b, s.Counts.IDs)
	b = binary.AppendUvarint(b, s.Counts.ToManager)

	b, err := agent.AppendEvent(b, s.Event, s.Raw)
	if err != nil {
		return err
	}

	j.buf = appendFrame(j.buf, kindStep, b)
	j.hasStepsNotDone = true
	return nil
}

// flushBuffer appends the buffer to the log, followed by the confirmations since the last write.
func (j *Journal) flushBuffer(sync bool) error {
	if len(j.buf) == 0 {
		return nil
	}

	if through, news := j.outbox.takeConfirmed(); news {
		j.buf = appendFrame(j.buf, kindConfirmed, binary.AppendUvarint(nil, through))
	}

	n, err := j.log.Write(j.buf)
	j.size += int64(n)
	if err != nil {
		return fmt.Errorf("write the journal: %w", err)
	}

	return j.sync(sync)
}

func (j *Journal) sync(wanted bool) error {
	if !wanted || j.options.NoSync {
		return nil
	}

	if err := j.log.Sync(); err != nil {
		return fmt.Errorf("write the journal: %w", err)
	}

	return nil
}

// Done records that the effects of all steps so far are being executed. It does not call fsync, because the record
// counts only if the machine has not rebooted.
func (j *Journal) Done() error {
	if !j.hasStepsNotDone {
		return nil
	}

	j.hasStepsNotDone = false
	j.buf = appendFrame(j.buf[:0], kindDone, nil)
	return j.flushBuffer(false)
}

// Confirmed records that the broker has confirmed a message. It may be called from any goroutine.
func (j *Journal) Confirmed(m *message.Envelope) { j.outbox.confirm(m) }

// Heavy reports whether the log is large enough for a new image. The threshold is Options.Compact if the agent is idle,
// and four times that size otherwise.
func (j *Journal) Heavy(idle bool) bool {
	return !j.image.set && (j.size > 4*j.options.Compact || (idle && j.size > j.options.Compact))
}

// TakeImage is an event for the event loop, not for the agent. Its step takes an image. Compact gets the image after
// all earlier effects were executed.
type TakeImage struct{}

// Compact replaces the log before the last recorded TakeImage by the image taken then.
func (j *Journal) Compact(image *agent.Journal) error {
	if !j.image.set {
		return errors.New("compact the journal: no TakeImage was recorded")
	}

	m := j.image
	j.image = imagePosition{}

	since := make([]byte, j.size-m.at)
	if _, err := j.log.ReadAt(since, m.at); err != nil {
		return fmt.Errorf("compact the journal: %w", err)
	}

	return j.startGeneration(image, nil, m.published, since)
}

// startGeneration writes a snapshot and a new log that begins with the frames in since. After a crash in between, the
// old files remain valid.
func (j *Journal) startGeneration(
	image *agent.Journal, inbox []*message.Envelope, published uint64, since []byte,
) error {
	next := j.header
	next.Generation++
	next.Published = published

	data, err := j.encodeSnapshot(next, image, inbox)
	if err != nil {
		return err
	}

	log, err := j.createLog(next.Generation, since)
	if err != nil {
		return err
	}

	if err := j.replaceSnapshot(data); err != nil {
		return errors.Join(err, log.Close())
	}

	old := j.log
	j.log = log
	j.header = next
	j.size = int64(headerLen + len(since))

	if old != nil {
		err = old.Close()
	}

	return errors.Join(err, j.removeStaleFiles())
}

// encodeSnapshot returns the content of a snapshot file.
func (j *Journal) encodeSnapshot(about header, image *agent.Journal, inbox []*message.Envelope) ([]byte, error) {
	b := fileHeader(snapshotMagic)

	front, err := json.Marshal(about)
	if err != nil {
		return nil, fmt.Errorf("write the image of an agent: %w", err)
	}

	b = appendFrame(b, kindHeader, front)

	memory, err := agent.EncodeJournal(image)
	if err != nil {
		return nil, err
	}

	b = appendFrame(b, kindImage, memory)
	for _, m := range inbox {
		form, err := agent.AppendEvent(nil, fsm.Delivered{Msg: m}, nil)
		if err != nil {
			return nil, fmt.Errorf("write the inbox of an agent: %w", err)
		}
		b = appendFrame(b, kindInbox, form)
	}

	if b, err = j.outbox.appendUnconfirmed(b, about.Published); err != nil {
		return nil, fmt.Errorf("write the outbox of an agent: %w", err)
	}

	return appendFrame(b, kindEnd, nil), nil
}

func (j *Journal) logPath(generation uint64) string {
	return filepath.Join(j.dir, "log."+strconv.FormatUint(generation, 10))
}

// createLog creates the log of a generation, which begins with the frames in since.
func (j *Journal) createLog(generation uint64, since []byte) (*os.File, error) {
	log, err := os.OpenFile(j.logPath(generation), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create the log of the journal: %w", err)
	}

	if _, err = log.Write(append(fileHeader(logMagic), since...)); err == nil && !j.options.NoSync {
		err = log.Sync()
	}

	if err != nil {
		return nil, errors.Join(fmt.Errorf("create the log of the journal: %w", err), log.Close())
	}

	return log, nil
}

// replaceSnapshot replaces the snapshot atomically.
func (j *Journal) replaceSnapshot(data []byte) error {
	f, err := atomicfile.Create(j.dir, 0o600)
	if err != nil {
		return fmt.Errorf("write the image of an agent: %w", err)
	}
	defer f.Discard()

	f.NoSync = j.options.NoSync

	if _, err = f.Write(data); err == nil {
		err = f.Commit(filepath.Join(j.dir, "snapshot"))
	}

	if err != nil {
		return fmt.Errorf("write the image of an agent: %w", err)
	}

	return nil
}

// removeStaleFiles removes the logs that no snapshot refers to, and the unfinished snapshots that a crash has left. An
// earlier version named those snapshot.new.
func (j *Journal) removeStaleFiles() error {
	entries, err := os.ReadDir(j.dir)
	if err != nil {
		return fmt.Errorf("clean up the journal: %w", err)
	}

	keep := filepath.Base(j.logPath(j.header.Generation))
	for _, e := range entries {
		name := e.Name()
		if (strings.HasPrefix(name, "log.") && name != keep) ||
			strings.HasPrefix(name, atomicfile.Prefix) || name == "snapshot.new" {
			err = errors.Join(err, os.Remove(filepath.Join(j.dir, name)))
		}
	}

	return err
}

// Size returns the size of the log in bytes.
func (j *Journal) Size() int64 { return j.size }

// Close closes the journal and unlocks the folder.
func (j *Journal) Close() error {
	var errs []error
	if j.log != nil {
		if !j.options.NoSync {
			errs = append(errs, j.log.Sync())
		}
		errs = append(errs, j.log.Close())
		j.log = nil
	}

	return errors.Join(append(errs, j.lock.Close())...)
}

// Wipe deletes the content of the journal and closes it (LC-106).
func (j *Journal) Wipe() error {
	var errs []error
	for _, name := range []string{"snapshot", filepath.Base(j.logPath(j.header.Generation))} {
		if err := os.Remove(filepath.Join(j.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return errors.Join(append(errs, j.Close())...)
}

// appendTo appends the encoded publication with its number to b.
func (p Pending) appendTo(b []byte, number uint64) ([]byte, error) {
	to, err := json.Marshal(p.To)
	if err != nil {
		return b, err
	}

	payload := binary.AppendUvarint(nil, number)
	payload = binary.AppendUvarint(payload, uint64(len(to)))
	payload = append(payload, to...)
	payload, err = agent.AppendEvent(payload, fsm.Delivered{Msg: p.Msg}, nil)

	return appendFrame(b, kindOutbox, payload), err
}

func readPending(payload []byte) (number uint64, p Pending, err error) {
	number, n := binary.Uvarint(payload)
	size, m := binary.Uvarint(payload[max(n, 0):])
	if n <= 0 || m <= 0 || size > uint64(len(payload)-n-m) {
		return 0, p, errTorn
	}

	rest := payload[n+m:]
	if err := json.Unmarshal(rest[:size], &p.To); err != nil {
		return 0, p, err
	}

	p.Msg, err = readMessage(slices.Clone(rest[size:]))
	return number, p, err
}

func readMessage(form []byte) (*message.Envelope, error) {
	ev, err := agent.DecodeEvent(form)
	if err != nil {
		return nil, err
	}

	d, ok := ev.(fsm.Delivered)
	if !ok {
		return nil, fmt.Errorf("expected a message, found %T", ev)
	}

	return d.Msg, nil
}
