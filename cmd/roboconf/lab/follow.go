package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
)

// tell says that something waits for the next view. The caller holds the lock.
func (r *Run) tell() {
	r.fresh = true
	if r.over != "" {
		return // nobody listens any more
	}
	select {
	case r.news <- struct{}{}:
	default:
	}
}

// note keeps an entry of the trace for the next view.
func (r *Run) note(e trace.Entry) {
	e.At = time.Since(r.began).Truncate(time.Millisecond)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.entries = append(r.entries, e)
	r.tell()
}

// print keeps lines of the log for the next view. Nobody may look for long: what the log would forget is not kept here either.
func (r *Run) print(lines ...live.Line) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, lines...)
	if more := len(r.lines) - live.Most; more > live.Most/4 {
		r.lines = append([]live.Line(nil), r.lines[more:]...)
	}
	r.tell()
}

// report notes a text about something that takes time. A percentage that grows is one entry of the timeline.
func (r *Run) report(text string) {
	r.mu.Lock()
	grows := plain(text) == plain(r.progress)
	r.progress = text
	r.tell()
	r.mu.Unlock()
	if !grows {
		r.note(trace.Entry{Kind: trace.Note, Text: plain(text)})
	}
}

// growing is the amount at the end of a text that is told again as it grows.
var growing = regexp.MustCompile(`:? *\d+( of \d+)? *(%|MB)$`)

// plain is a text without the amount at its end.
func plain(text string) string { return growing.ReplaceAllString(text, "") }

// EntryOf converts an event to an entry of the timeline and of traces, which have none for some events.
func EntryOf(e feed.Event) (trace.Entry, bool) {
	entry := trace.Entry{Kind: trace.State, Path: e.Path, From: e.From.String(), To: e.To.String(), Text: e.Cause}
	switch {
	case e.Path == "":
		if text, broken := strings.CutPrefix(e.Text, "fault: "); broken {
			return trace.Entry{Kind: trace.Fault, Text: text}, true
		}
		if e.What == feed.Ruled || e.What == feed.Executed {
			return trace.Entry{Kind: trace.Operation, Text: e.Text, Problem: e.Cause != ""}, true
		}
		return trace.Entry{Kind: trace.Note, Text: e.Text, Problem: e.What == feed.Alarm}, e.What == feed.Alarm || e.What == feed.Said && e.Machine == ""
	case e.What == feed.Finished:
		return trace.Entry{Kind: trace.Operation, Path: e.Path, Text: "refused: " + e.Text, Problem: true}, e.Cause == string(message.Rejected)
	case e.What == feed.Created:
		entry.From = ""
		return entry, true
	case e.What == feed.Deleted:
		entry.To = ""
		return entry, true
	case e.Failure != nil:
		entry.Text = e.Failure.Operation + ": " + e.Failure.Message
	}
	entry.Problem = e.Failure != nil || e.To == lifecycle.Problem
	return entry, e.From != e.To || e.Failure != nil // otherwise only the imports changed
}

// learn appends entries to the trace; the reasons of earlier views stay as they were.
func (r *Run) learn(entries []trace.Entry) {
	cloned := false
	for _, e := range entries {
		r.trace.Add(e)
		if e.Kind == trace.State && e.Path != "" {
			if !cloned {
				r.reasons, cloned = maps.Clone(r.reasons), true
			}
			r.reasons[e.Path] = e.Text
		}
	}
}

// followState keeps the copy of the state up to date. It closes first when there is one. When the process that manages the deployment ends, the run
// is over.
func (r *Run) followState(ctx context.Context, first chan struct{}) {
	begun := sync.OnceFunc(func() { close(first) })
	defer begun()
	_ = r.c.Watch(ctx, func(v api.View) error {
		r.mu.Lock()
		r.state = v
		r.tell()
		r.mu.Unlock()
		select {
		case r.copied <- struct{}{}:
		default:
		}
		begun()
		return nil
	})
	if ctx.Err() != nil {
		return
	}
	why := "it was taken down from another terminal"
	if removed, _ := client.Get(ctx, r.c, api.GetExit, api.None{}); !removed {
		why = "its manager ended; F5 connects again"
		if r.status.Environment != "" {
			why = "its manager ended; ^K 3 connects again"
		}
	}
	r.end(why, func() { _ = r.in.Disconnect() }) // it has ended
}

// catchUp waits until the copy of the state is as new as the manager's state is now. Otherwise the state from before a
// plan could be taken for its result. It gives up if the manager does not answer.
func (r *Run) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pingEvery)
	defer cancel()
	_ = r.c.Watch(ctx, func(v api.View) error { // followManager reports a silent manager
		for r.current().App.Version < v.App.Version && ctx.Err() == nil {
			select {
			case <-r.copied:
			case <-ctx.Done():
			}
		}
		return io.EOF // one view is enough
	})
}

// pingEvery is the pause between two pings of the manager.
const pingEvery = 2 * time.Second

// followManager notes whether the manager answers. Subscriptions cannot tell: they are silent while nothing happens.
func (r *Run) followManager(ctx context.Context) {
	for {
		// One ping waits for a silent manager. Many would fill the queue of its socket, which then refuses them.
		for ask := ctx; errors.Is(client.Post(ask, r.c, api.GetPing, api.None{}), api.ErrUnresponsive); ask = api.WithTimeout(ctx, 24*time.Hour) {
			r.setSilent(true)
		}
		r.setSilent(false)
		select {
		case <-ctx.Done():
			return
		case <-time.After(pingEvery):
		}
	}
}

func (r *Run) setSilent(silent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if silent != r.silent {
		r.silent = silent
		r.tell()
	}
}

// followEvents notes what happens.
func (r *Run) followEvents(ctx context.Context, since uint64) {
	_ = client.Follow(ctx, r.c, api.GetEvents, api.EventQuery{Since: since, Each: true}, func(e feed.Event) error { // it ends with the run
		if e.What == feed.Progress {
			r.report(e.Text)
		} else if entry, told := EntryOf(e); told {
			r.note(entry)
		}
		return nil
	})
}

// followOutput gathers what recipes print, what was printed earlier too.
func (r *Run) followOutput(ctx context.Context) {
	err := client.Stream(ctx, r.c, api.GetLogs, api.LogQuery{Follow: true}, func(l api.LogLine) error {
		text := l.Text
		if l.Cut {
			text += " (cut)"
		}
		r.print(live.Line{Time: l.Time.Local(), Path: l.Path, Source: l.Op, Text: text, Bad: l.Stream == "err"})
		return nil
	})
	if err != nil && ctx.Err() == nil {
		r.note(trace.Entry{Kind: trace.Note, Text: "the output of recipes cannot be followed: " + err.Error(), Problem: true})
	}
}

// How often the logs of agents are looked at; how often the machines themselves, while something changes and at rest: that is dear on a
// host with many processes.
const (
	readEvery = 300 * time.Millisecond
	lookEvery = 2 * time.Second
	restEvery = 30 * time.Second
)

// followMachines listens to every machine as long as it is there, and looks at them when something changed.
func (r *Run) followMachines(ctx context.Context) {
	if r.record == nil {
		return
	}
	tick := time.NewTicker(readEvery)
	defer tick.Stop()
	heard := map[string]context.CancelFunc{}
	looked, version := time.Time{}, uint64(0)
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			app := r.current().App
			r.listen(ctx, heard, app)
			if since := now.Sub(looked); since >= restEvery || app.Version != version && since >= lookEvery {
				looked, version = now, app.Version
				r.look(ctx, app)
			}
		}
	}
}

// listen begins to follow machines that are new, and leaves those that are gone.
func (r *Run) listen(ctx context.Context, heard map[string]context.CancelFunc, app managerd.App) {
	there := map[string]bool{}
	for _, s := range app.Statuses {
		if !s.Machine || s.Gen == 0 || s.State == lifecycle.NotDeployed {
			continue
		}
		key := fmt.Sprintf("%s#%d", s.Path, s.Gen)
		there[key] = true
		if heard[key] == nil {
			own, cancel := context.WithCancel(ctx)
			heard[key] = cancel
			r.work.Go(func() { r.record.ReadAgentLog(own, s, r.printAgent) })
		}
	}
	for key, cancel := range heard {
		if !there[key] {
			cancel()
			delete(heard, key)
		}
	}
}

func (r *Run) printAgent(logged ...api.AgentLine) {
	lines := make([]live.Line, len(logged))
	for i, l := range logged {
		if lines[i] = lineOf(l.Path, l.Text); !l.Time.IsZero() {
			lines[i].Time = l.Time.Local()
		}
	}
	r.print(lines...)
}

// look notes how machines are, and tells when that differs enough for people.
func (r *Run) look(ctx context.Context, app managerd.App) {
	seen := r.record.ReadMachineFacts(ctx, app.Statuses)
	r.mu.Lock()
	defer r.mu.Unlock()
	alike := maps.EqualFunc(seen, r.facts, func(a, b live.Machine) bool {
		return a.Kind == b.Kind && a.Image == b.Image && len(a.Ports) == len(b.Ports) && abs(a.Memory-b.Memory) < b.Memory/10+1<<20
	})
	if !alike {
		r.facts = seen
		r.tell()
	}
}

func abs(n int64) int64 { return max(n, -n) }
