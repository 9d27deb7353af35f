package up

import (
	"os"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/lab"
)

// recorder writes events to a file, in the format of roboconf sim --trace. A nil recorder writes nothing.
type recorder struct {
	file      *os.File
	encoder   *trace.Encoder
	startTime time.Time
	err       error // the first write error
}

// newRecorder creates the trace file. It returns a nil recorder if file is "".
func newRecorder(file string, lang diag.Language) (*recorder, error) {
	if file == "" {
		return nil, nil
	}

	f, err := os.Create(file)
	if err != nil {
		return nil, i18n.Errorf("save the trace in %s: %w", file, cli.Cause(err))
	}

	lines := trace.NewEncoder(f)
	lines.Texts = lang != diag.English
	return &recorder{file: f, encoder: lines, startTime: time.Now()}, nil
}

// recordInitialStates writes the states in which the deployed instances are when the command begins.
func (r *recorder) recordInitialStates(st api.Status) {
	if r == nil {
		return
	}

	const before i18n.Text = "as it was before"
	for _, i := range st.Instances {
		if i.State != lifecycle.NotDeployed {
			r.write(trace.Entry{
				Kind:  trace.State,
				Path:  i.Path,
				From:  i.State.String(),
				To:    i.State.String(),
				Text:  before.String(),
				Words: before,
			})
		}
	}
}

// recordEvent writes an event, unless traces have no entry for that kind of event.
func (r *recorder) recordEvent(e feed.Event) {
	if r == nil {
		return
	}

	if entry, ok := lab.EntryOf(e); ok {
		entry.At = max(0, e.Time.Sub(r.startTime))
		r.write(entry)
	}
}

func (r *recorder) write(e trace.Entry) {
	if err := r.encoder.Encode(e); err != nil && r.err == nil {
		r.err = i18n.Errorf("save the trace in %s: %w", r.file.Name(), cli.Cause(err))
	}
}

// close closes the file, and returns the first error.
func (r *recorder) close() error {
	if r == nil {
		return nil
	}

	if err := r.file.Close(); err != nil && r.err == nil {
		r.err = i18n.Errorf("save the trace in %s: %w", r.file.Name(), cli.Cause(err))
	}

	return r.err
}
