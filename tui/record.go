package tui

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/whatif"
	"github.com/roboconf/workbench/tui/history"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/session"
)

// Record is a run that was read from a trace file.
type Record struct {
	Name  string // the name of the file
	Trace *trace.Trace
}

// ReadRecord reads a trace that roboconf sim --trace or the terminal has written.
func ReadRecord(file string) (Record, error) {
	f, err := os.Open(file)
	if err != nil {
		return Record{}, i18n.Errorf("open a trace: %w", err)
	}
	defer f.Close()

	t, err := trace.Read(f)
	switch {
	case err != nil:
		return Record{}, i18n.Errorf("open %s as a trace: %w", file, err)
	case t.Len() == 0:
		return Record{}, i18n.Errorf("open %s as a trace: nothing happens in it", file)
	}

	return Record{Name: filepath.Base(file), Trace: t}, nil
}

// askWhereToSave asks for the name of a trace file.
func (rc *runController) askWhereToSave() {
	rc.dispatch(pane.Ask{
		Title: "Save the trace of this run",
		Hint:  "the file",
		Text:  "run.jsonl",
		Then: func(file string) []pane.Intent {
			file = strings.TrimSpace(file)
			if file != "" {
				rc.saveTrace(file, false)
			}
			return nil
		},
	})
}

// saveTrace writes the trace of the run. It replaces an existing file only if the user agrees.
func (rc *runController) saveTrace(file string, replace bool) {
	t := rc.past.recording.FullTrace()
	rc.queueCmd(func() tea.Msg {
		if _, err := os.Stat(file); !replace && !errors.Is(err, os.ErrNotExist) {
			return callbackMsg(func() {
				lines := []i18n.Text{"There is such a file already."}
				rc.dispatch(pane.Confirm{
					Title: i18n.Textf("Replace %s?", file),
					Lines: lines,
					Then: func() []pane.Intent {
						rc.saveTrace(file, true)
						return nil
					},
				})
			})
		}

		var b strings.Builder
		err := t.WriteTranslatable(&b)
		if err == nil {
			err = workspace.ReplaceFile(file, b.String())
		}

		return callbackMsg(func() {
			rc.message = pane.ShowStatus{
				Text: i18n.Textf("saved %s in %s", i18n.Plural(t.Len(), "%d event", "%d events"), file),
			}
			if err != nil {
				rc.message = errorStatus(err)
			}
		})
	})
}

// whyCannotOpenTrace returns the reason why no trace can be opened, or "" if one can.
func (rc *runController) whyCannotOpenTrace() i18n.Text {
	if rc.run != nil {
		return "end the run first"
	}
	return rc.jobs.whyBusy()
}

// askWhatToOpen asks for a trace file, reads it in the background, and shows it.
func (rc *runController) askWhatToOpen() {
	rc.dispatch(pane.Ask{
		Title: "Open the trace of a run",
		Hint:  "a file of roboconf sim --trace, or one saved here",
		Text:  "run.jsonl",
		Then: func(file string) []pane.Intent {
			var r Record
			rc.jobs.start("reading the trace", func(context.Context, func(i18n.Text)) (err error) {
				r, err = ReadRecord(strings.TrimSpace(file))
				return err
			}, func(err error) {
				if err != nil {
					rc.message = errorStatus(err)
					return
				}
				rc.showRecord(r)
			})

			return nil
		},
	})
}

// showRecord shows a recorded run at its end. The user can then go to each of its entries.
func (rc *runController) showRecord(r Record) {
	if !rc.checkModel("cannot show a trace: %s") {
		return
	}

	app := rc.snap.Result.App
	rc.past = pastView{traceOnly: true}
	rc.past.recording.Append(history.Record(r.Name, r.Trace, app))
	rc.past.view = rc.past.recording.At(r.Trace.Len() - 1)
	rc.switchLens(Run, "timeline")
	rc.showRun()

	events := i18n.Plural(r.Trace.Len(), "%d event", "%d events")
	rc.message = pane.ShowStatus{
		Text: i18n.Textf("%s: %s; Enter goes to one, F5 goes on, Shift+F5 closes", r.Name, events),
	}
	if strangers := history.UnknownPaths(r.Trace, app); len(strangers) > 0 {
		text := i18n.Textf("this application does not have what the trace tells of: %s", strings.Join(strangers, ", "))
		rc.message = pane.ShowStatus{Text: text, Problem: true}
	}
}

// simulateFromRecord creates a simulation with the states of the displayed entry of a recorded run, and applies a
// change to it.
func (rc *runController) simulateFromRecord(change []scenario.Step) {
	v := rc.past.view
	ws := rc.ws

	cfg := rc.cfg
	var o simulator.Options
	newWorld := func() session.World { return cfg.NewWorld(v.App, o) }
	var w session.World

	title := i18n.Textf("going back to %s", pane.FormatClock(v.Now))
	rc.jobs.start(title, func(ctx context.Context, _ func(i18n.Text)) error {
		o, _ = simulationOptions(cfg, ws) // the valid lines of a profile are used even if others have errors
		w = newWorld()
		whatif.Reproduce(w, v.Statuses, nil)
		return ctx.Err()
	}, func(error) {
		rc.branches = branches{newWorld: newWorld, name: i18n.Textf("from %s of %s", pane.FormatClock(v.Now), v.Record)}
		rc.showSession(session.New(w, v.App, initialSpeed))
		rc.message = pane.ShowStatus{Text: i18n.Textf("a simulation goes on %s", rc.branches.name)}
		rc.executeSteps(change)
	})
}
