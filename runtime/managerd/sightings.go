package managerd

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// SilentAfter is how long a machine may be silent before users are shown possible reasons.
const SilentAfter = 2 * time.Minute

const (
	consoleDelay    = 30 * time.Second // before a console is read again; it doubles
	maxConsoleDelay = 10 * time.Minute
	consoleLines    = 6   // the number of lines that are kept
	consoleColumns  = 200 // the number of characters that are kept of each line
)

// AwaitingAgent is the activity of a machine that has been set up.
const AwaitingAgent = "waiting for its agent"

// BeingStarted is the activity of a stopped machine that is being started.
const BeingStarted = "being started"

// Sighting is the last observation that this process has made of a machine. It is not stored, because a new manager
// queries all machines.
type Sighting struct {
	ID, Address string    // see target.Machine
	Activity    i18n.Text // what the machine's creation waits for, for users
	SetUp       bool      // the activity is AwaitingAgent
	Since       time.Time // when the activity started
	PoweredOn   time.Time // when the target last started the machine after a stop
	Console     []string  // the last console lines, after SilentAfter without a heartbeat
}

// Sighting returns the last observation of a machine without calling its target, or the zero value if there is none.
func (m *Manager) Sighting(key target.Key) Sighting { return m.machines.sightings.get(key) }

// sightings holds the last observations of all machines. The zero value is ready to use.
type sightings struct {
	mu      sync.Mutex
	all     map[target.Key]Sighting
	watched sync.Map // the keys of the machines for which watchConsole runs
}

func (s *sightings) get(key target.Key) Sighting {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[key]
}

func (s *sightings) update(key target.Key, change func(*Sighting)) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.all == nil {
		s.all = map[target.Key]Sighting{}
	}

	one := s.all[key]
	change(&one)
	s.all[key] = one
}

func (s *sightings) forget(key target.Key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, key)
}

// recordLocation records the id and the address of a machine, unless its phase is unknown.
func (s *sightings) recordLocation(key target.Key, seen target.Machine) {
	if seen.Phase != target.Unknown {
		s.update(key, func(one *Sighting) {
			one.ID = seen.ID
			one.Address = seen.Address
		})
	}
}

// recordProgress records a step in the creation of a machine.
func (s *sightings) recordProgress(key target.Key, p target.Progress, now time.Time) {
	s.recordLocation(key, p.Machine)

	s.update(key, func(one *Sighting) {
		if activity := activityOf(p); activity != one.Activity {
			one.Activity = activity
			one.Since = now
			one.SetUp = p.Act == target.ActDone
		}

		if p.Act == target.ActAdvance && p.Machine.Phase == target.Stopped && p.Machine.ActivityWords() == "" {
			one.PoweredOn = one.Since
		}
	})
}

// activityOf returns the activity that users see for a step in the creation of a machine.
func activityOf(p target.Progress) i18n.Text {
	switch m := p.Machine; {
	case p.Act == target.ActDone:
		return AwaitingAgent
	case m.ActivityWords() != "":
		return m.ActivityWords()
	case m.Phase == target.Running:
		return "being set up"
	case m.Phase == target.Stopped:
		return BeingStarted
	}

	return "being created"
}

// watchConsole reads the console of a machine in the background, first after SilentAfter and then repeatedly for as
// long as its agent is silent.
func (w *machineWorkers) watchConsole(managerCtx context.Context, m manager.Machine) {
	key := w.keyOf(m)

	if w.console == nil {
		return
	}

	if _, watched := w.sightings.watched.LoadOrStore(key, true); watched {
		return
	}

	w.work.Go(func() {
		defer w.sightings.watched.Delete(key)

		for pause, next := SilentAfter, consoleDelay; retry.Sleep(managerCtx, pause) == nil && w.isAgentSilent(m); {
			pause = next
			next = min(2*next, maxConsoleDelay)
			if lines := w.readConsole(managerCtx, m); lines != nil {
				w.sightings.update(key, func(one *Sighting) { one.Console = lines })
			}
		}

		if w.sightings.get(key).Console != nil {
			w.sightings.update(key, func(one *Sighting) { one.Console = nil })
		}
	})
}

// readConsole returns the last lines of a machine's console with secrets masked, or nil if there are none.
func (w *machineWorkers) readConsole(ctx context.Context, m manager.Machine) []string {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()

	_, spec, h, err := w.resolveSpec(m)
	text := ""
	if err == nil {
		text, err = w.console(ctx, spec)
	}

	if err != nil {
		w.log.Warn("read the console of a machine", "app", m.App,
			"instance", m.Path, "error", h.maskText(i18n.FromError(err)))
	}

	return lastLines(h.maskString(text))
}

// escapeSequences matches the control sequences and the operating system commands of ECMA-48.
var escapeSequences = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\a\x1b\n]*(\a|\x1b\\)?)`)

// lastLines returns the last lines of a console that are not blank, as plain text.
func lastLines(console string) (lines []string) {
	printable := func(r rune) rune {
		if r == '\t' {
			return ' '
		} else if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}

	plain := escapeSequences.ReplaceAllString(strings.ToValidUTF8(console, ""), "")
	for _, line := range slices.Backward(strings.FieldsFunc(plain, func(r rune) bool {
		return r == '\n' || r == '\r'
	})) {
		if text := []rune(strings.TrimSpace(strings.Map(printable, line))); len(text) > 0 {
			lines = append(lines, string(text[:min(len(text), consoleColumns)]))
		}

		if len(lines) == consoleLines {
			break
		}
	}

	slices.Reverse(lines)
	return lines
}
