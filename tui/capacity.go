package tui

import (
	"context"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/harden"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/capacity/stored"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/workflow/loadrun"
)

// capacityController runs load tests, and keeps the predicted capacity in the diagram up to date.
type capacityController struct {
	*shared
	files *fileController
	runs  *runController
	weak  *weakPointController // the prediction is for the same environment as the weak points

	rate  float64 // the requests per second that the user has asked about, or 0
	paths string  // the requests of the last load test

	lastSnapshot    *workspace.Snapshot
	lastEnvironment string
	cancel          context.CancelFunc // cancels the prediction for lastSnapshot
	hasMarks        bool
}

func (cc *capacityController) reset() {
	if cc.cancel != nil {
		cc.cancel()
	}

	*cc = capacityController{shared: cc.shared, files: cc.files, runs: cc.runs, weak: cc.weak, hasMarks: cc.hasMarks}
}

// actions returns the actions whose keys work where no text is typed.
func (cc *capacityController) actions() []pane.Action {
	return []pane.Action{
		newAction("list.capacity", "C", "Capacity: how many requests a second can it serve?", "", cc.show),
		newAction("list.load-test", "L", "Load test: measure the capacity with requests to the lab", "", cc.askForLoad),
	}
}

// paletteActions returns the same actions without keys, so that the palette also finds them while text is typed.
func (cc *capacityController) paletteActions() []pane.Action {
	actions := cc.actions()
	for k := range actions {
		actions[k].ID = strings.Replace(actions[k].ID, "list.", "app.", 1)
		actions[k].Key = ""
	}

	return actions
}

// openProject returns the project of a snapshot in an environment, or in the lab.
func openProject(dir string, snap *workspace.Snapshot, environment string) (stored.Project, error) {
	subject, err := harden.Subject(snap, weak.Options{Environment: environment})
	return stored.Project{Dir: dir, Files: snap.FS, Loaded: snap.Result, Subject: subject}, err
}

// predictor returns a function that predicts the capacity of the present files. That function reads the code of the
// project, so it must not be called in the event loop.
func (cc *capacityController) predictor() func(context.Context) (*capacity.Prediction, error) {
	dir, snap, environment, rate := cc.ws.Dir(), cc.snap, cc.weak.environment, cc.rate

	return func(ctx context.Context) (*capacity.Prediction, error) {
		project, err := openProject(dir, snap, environment)
		if err != nil {
			return nil, err
		}

		measurement, err := stored.Read(snap.FS)
		if err != nil {
			return nil, err
		}

		return project.Predict(ctx, measurement, capacity.Options{Rate: rate})
	}
}

// updateMarks predicts the capacity in the background if the last message has changed the files or the environment.
func (cc *capacityController) updateMarks() {
	if cc.snap == nil || (cc.snap == cc.lastSnapshot && cc.weak.environment == cc.lastEnvironment) {
		return
	}

	isTyping := cc.lastSnapshot != nil && cc.layout.focus == "editor"
	cc.lastSnapshot, cc.lastEnvironment = cc.snap, cc.weak.environment
	if cc.cancel != nil {
		cc.cancel()
	}

	if _, err := fs.Stat(cc.snap.FS, capacity.File); err != nil {
		cc.showMarks(nil)
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	cc.cancel = cancel

	if !isTyping {
		cc.predictMarks(ctx)
		return
	}

	cc.queueCmd(cc.cfg.After(typingPause, func(time.Time) tea.Msg {
		return callbackUnlessCancelled(ctx, func() { cc.predictMarks(ctx) })
	}))
}

func (cc *capacityController) predictMarks(ctx context.Context) {
	predict := cc.predictor()
	cc.queueCmd(func() tea.Msg {
		p, _ := predict(ctx) // without a prediction there are no marks; C shows the reason
		return callbackUnlessCancelled(ctx, func() { cc.showMarks(p) })
	})
}

// showMarks sends the figures of a prediction, which may be nil, to the diagram.
func (cc *capacityController) showMarks(p *capacity.Prediction) {
	marks := pane.CapacityMarks{}
	if p != nil && p.Measured != nil {
		for _, s := range p.Services {
			marks[s.Name] = pane.CapacityMark{
				Tag:   cc.theme.Translate(p.Tag(s)),
				Text:  i18n.Textf("%s C: capacity", p.Summary(s)),
				Asked: p.Rate > 0,
			}
		}
	}

	if len(marks) > 0 || cc.hasMarks {
		cc.hasMarks = len(marks) > 0
		cc.needsRedraw = true
		cc.notifyPanes(marks)
	}
}

// show opens a dialog with the prediction for the present files.
func (cc *capacityController) show() {
	ws := cc.ws
	predict := cc.predictor()

	cc.queueCmd(func() tea.Msg {
		p, err := predict(context.Background())
		return callbackMsg(func() {
			switch {
			case cc.ws != ws:
			case err != nil:
				cc.message = errorStatus(err)
			default:
				cc.showMarks(p)
				cc.showPrediction(p, nil)
			}
		})
	})
}

// showPrediction opens a dialog with a prediction. The lines of a load test, if any, take the place of its verdict.
func (cc *capacityController) showPrediction(p *capacity.Prediction, test []i18n.Text) {
	lines := test
	if test == nil || p.Rate > 0 {
		lines = append(lines, p.Verdict()...)
	}

	if p.Measured == nil {
		lines = append(lines, "Nothing has been measured yet. Start the lab, then press L.")
	} else {
		table := p.TableLines(func(t i18n.Text) string { return cc.theme.Translate(t) }, cell.Width)
		gap := []i18n.Text{""}
		lines = slices.Concat(lines, gap, i18n.RawAll(table), gap, p.Advice(), p.Notes(), []i18n.Text{p.Measured.Words()})
	}

	cc.dispatch(pane.Choose{Title: p.Title(), Lines: lines, Options: []pane.Action{
		newAction("capacity.rate", "r", "Predict for a rate of requests", "", cc.askForRate),
		newAction("capacity.measure", "L", "Run a load test", cc.whyCannotTest(), cc.askForLoad),
	}})
}

func (cc *capacityController) askForRate() {
	ask := pane.Ask{Title: "How many requests a second?", Hint: "such as 500; leave it empty for the highest rates"}
	if cc.rate > 0 {
		ask.Text = capacity.Figure(cc.rate)
	}

	ask.Then = func(answer string) []pane.Intent {
		rate, err := loadrun.ParseRate(answer)
		if err != nil && strings.Trim(answer, "0 ") != "" {
			return []pane.Intent{errorStatus(err)}
		}

		cc.rate = rate
		cc.show()

		return nil
	}

	cc.dispatch(ask)
}

// whyCannotTest returns the reason why no load test can start, or "" if one can.
func (cc *capacityController) whyCannotTest() i18n.Text {
	_, isLab := cc.runs.lab.(live.LoadTarget)
	switch {
	case cc.runs.inEnvironment():
		return "load only goes to your lab, never to an environment"
	case !isLab || !cc.runs.inLocalLab():
		return "a load test needs the lab; F5 starts it"
	case len(cc.snap.Dirty) > 0 || cc.runs.run.View().Behind:
		return "your changes are not applied yet; press F5"
	case cc.runs.lag == lagging:
		return lagNote
	}

	return cc.runs.jobs.whyBusy()
}

// askForLoad starts a load test with the load file of the application, or else asks for the paths to request.
func (cc *capacityController) askForLoad() {
	if off := cc.whyCannotTest(); off != "" {
		cc.message = pane.ShowStatus{Text: off}
		return
	}

	load, found, err := loadrun.Read(cc.snap.FS)
	if err != nil {
		cc.message = errorStatus(err)
		return
	}

	if found {
		cc.confirmAndTest(load)
		return
	}

	if cc.paths == "" {
		cc.paths = "/"
	}

	cc.dispatch(pane.Ask{
		Title: "Which pages should the load test request?",
		Hint:  i18n.Raw("/ /about"),
		Text:  cc.paths,
		Then: func(answer string) []pane.Intent {
			if load.Requests, err = loadrun.ParseRequests(answer, http.MethodGet); err != nil {
				return []pane.Intent{errorStatus(err)}
			}

			cc.paths = answer
			cc.confirmAndTest(load)

			return nil
		},
	})
}

// confirmAndTest starts a load test. It asks first if the requests write, or if the lab is in development mode.
func (cc *capacityController) confirmAndTest(load loadrun.Description) {
	project, err := openProject(cc.ws.Dir(), cc.snap, "")
	if err != nil {
		cc.message = errorStatus(err)
		return
	}

	test := loadrun.Test{Load: load}
	if lab, isLab := cc.runs.lab.(live.LoadTarget); isLab { // otherwise, test says why there is no lab
		test.Development = loadrun.ServicesOf(project.Subject.Services, lab.InDevelopment())
	}

	warnings := test.Warnings()
	if len(warnings) == 0 {
		cc.test(project, test)
		return
	}

	cc.dispatch(pane.Confirm{Title: "Run the load test?", Lines: warnings, Then: func() []pane.Intent {
		cc.test(project, test)
		return nil
	}})
}

// test runs a load test as a job, saves its measurement, and shows the result.
func (cc *capacityController) test(project stored.Project, test loadrun.Test) {
	if off := cc.whyCannotTest(); off != "" { // the lab may have changed while the user was asked
		cc.message = pane.ShowStatus{Text: off}
		return
	}

	ws, rate := cc.ws, cc.rate
	test.Lab = cc.runs.lab.(live.LoadTarget)

	var result *loadrun.Result
	work := func(ctx context.Context, progress func(i18n.Text)) (err error) {
		if test.Design, err = project.Design(ctx); err != nil {
			return err
		}

		test.Progress = progress
		if result, err = test.Run(ctx); err != nil {
			return err
		}

		return stored.Write(ws.Dir(), result.Measurement)
	}

	cc.runs.jobs.start("the load test", work, func(err error) {
		switch {
		case cc.ws != ws:
		case err != nil:
			cc.dispatch(pane.Read{Title: "The load test has failed", Text: i18n.FromError(err)})
		default:
			p := capacity.Predict(test.Design, result.Measurement, capacity.Options{Rate: rate})
			cc.files.rescanQuietly()
			cc.showPrediction(p, append(result.Lines(), result.Warnings...))
		}
	})
}
