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
func (rs *runs) askWhereToSave() {
	rs.do(pane.Ask{
		Title: "Save the trace of this run",
		Hint:  "the file",
		Text:  "run.jsonl",
		Then: func(file string) []pane.Intent {
			file = strings.TrimSpace(file)
			if file != "" {
				rs.saveTrace(file, false)
			}
			return nil
		},
	})
}

// saveTrace writes the trace of the run. It replaces an existing file only if the user agrees.
func (rs *runs) saveTrace(file string, replace bool) {
	t := rs.past.tape.Whole()
	rs.later(func() tea.Msg {
		if _, err := os.Stat(file); !replace && !errors.Is(err, os.ErrNotExist) {
			return outcome(func() {
				lines := []i18n.Text{"There is such a file already."}
				rs.do(pane.Confirm{Title: i18n.Textf("Replace %s?", file), Lines: lines, Then: func() []pane.Intent {
					rs.saveTrace(file, true)
					return nil
				}})
			})
		}

		var b strings.Builder
		err := t.WriteTranslatable(&b)
		if err == nil {
			err = workspace.ReplaceFile(file, b.String())
		}

		return outcome(func() {
			rs.message = pane.ShowStatus{
				Text: i18n.Textf("saved %s in %s", i18n.Plural(t.Len(), "%d event", "%d events"), file),
			}
			if err != nil {
				rs.message = problem(err)
			}
		})
	})
}

// recordOff explains why no trace can be opened; "" if one can.
func (rs *runs) recordOff() i18n.Text {
	if rs.run != nil {
		return "end the run first"
	}
	return rs.jobs.busy()
}

// askWhatToOpen asks for a trace file, reads it outside of the loop, and shows it.
func (rs *runs) askWhatToOpen() {
	rs.do(pane.Ask{
		Title: "Open the trace of a run",
		Hint:  "a file of roboconf sim --trace, or one saved here",
		Text:  "run.jsonl",
		Then: func(file string) []pane.Intent {
			var r Record
			rs.jobs.work("reading the trace", func(context.Context, func(i18n.Text)) (err error) {
				r, err = ReadRecord(strings.TrimSpace(file))
				return err
			}, func(err error) {
				if err != nil {
					rs.message = problem(err)
					return
				}
				rs.play(r)
			})

			return nil
		},
	})
}

// showRecord shows a recorded run at its end. The user can then go to each of its entries.
func (rs *runs) play(r Record) {
	if !rs.checkModel("cannot show a trace: %s") {
		return
	}

	app := rs.snap.Result.App
	rs.past = pastView{record: true}
	rs.past.tape.Take(history.Record(r.Name, r.Trace, app))
	rs.past.view = rs.past.tape.At(r.Trace.Len() - 1)
	rs.lens(Run, "timeline")
	rs.showRun()

	events := i18n.Plural(r.Trace.Len(), "%d event", "%d events")
	rs.message = pane.ShowStatus{
		Text: i18n.Textf("%s: %s; Enter goes to one, F5 goes on, Shift+F5 closes", r.Name, events),
	}
	if strangers := history.Strangers(r.Trace, app); len(strangers) > 0 {
		text := i18n.Textf("this application does not have what the trace tells of: %s", strings.Join(strangers, ", "))
		rs.message = pane.ShowStatus{Text: text, Problem: true}
	}
}

// simulateFromRecord creates a simulation with the states of the displayed entry of a recorded run, and applies a
// change to it.
func (rs *runs) playOn(change []scenario.Step) {
	v := rs.past.view
	ws := rs.ws

	cfg := rs.cfg
	var o simulator.Options
	fresh := func() session.World { return cfg.NewWorld(v.App, o) }
	var w session.World
	rs.jobs.work(i18n.Textf("going back to %s", pane.Clock(v.Now)), func(ctx context.Context, _ func(i18n.Text)) error {
		o, _ = simulationOptions(cfg, ws) // the valid lines of a profile are used even if others have errors
		w = fresh()
		whatif.Bring(w, v.Statuses, nil)
		return ctx.Err()
	}, func(error) {
		rs.branches = branches{fresh: fresh, name: i18n.Textf("from %s of %s", pane.Clock(v.Now), v.Record)}
		rs.showSession(session.New(w, v.App, firstSpeed))
		rs.message = pane.ShowStatus{Text: i18n.Textf("a simulation goes on %s", rs.branches.name)}
		rs.perform(change)
	})
}
