package tui_test

import (
	"context"
	"slices"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/course/coursetest"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/session"
)

// Each exercise can be solved by following its own text: in English on a wide screen, and in French on a small one,
// with mistakes. e2e/course plays those that need an engine.
func TestExercisesByTheKeysOfTheirTexts(t *testing.T) {
	t.Parallel()

	own := course.Builtin()
	for i, e := range own.Exercises {
		for _, lang := range languagesOf(i, e.Name) {
			t.Run(e.Name+"/"+map[diag.Language]string{diag.English: "en", diag.French: "fr"}[lang], func(t *testing.T) {
				p := newStudent(t, own, i+1, lang, "")
				keys := coursetest.Solution(e, lang)

				scan := func(string) {}
				if lang == diag.French {
					scan = coursetest.FrenchOnly(t, e)
					p.follow(coursetest.Mistakes(e), scan)
				} else {
					p.Resize(120, 40)
				}

				if e.Engine {
					same := func(a, b coursetest.Instruction) bool {
						return a == b || a.Kind == coursetest.Paste || (a.Text == "y" && b.Text == "o")
					}
					if !slices.EqualFunc(coursetest.Solution(e, diag.English),
						coursetest.Solution(e, diag.French), same) {
						t.Error("the two texts name other keys")
					}
					return
				}

				p.follow(append(keys, coursetest.Instruction{Kind: coursetest.Wait}), scan)
				if done := p.m.StepsDone(); !p.progress.Solved || done != len(e.Steps) || done == 0 {
					t.Errorf("%+v after %d of %d steps, by %v\n%s", p.progress, done, len(e.Steps), keys, p.Screen())
				}
			})
		}
	}
}

// student sits at 80x24. It is also the engine, whose lab is simulated.
type student struct {
	*driver
	progress course.Progress
	missing  i18n.Text
	page     course.Page
	removed  []string // the exercises of the last Undeploy
	kept     []*course.Exercise

	onRequest func() // is called during a request for the page; it may be nil
}

func (p *student) Deployed([]*course.Exercise) []*course.Exercise { return p.kept }

func (p *student) Missing(context.Context) i18n.Text { return p.missing }

func (p *student) Page(context.Context, string) course.Page {
	if p.onRequest != nil {
		p.onRequest()
	}
	return p.page
}

func (p *student) Undeploy(_ context.Context, of []*course.Exercise) error {
	p.removed = nil
	for _, e := range of {
		p.removed = append(p.removed, e.Name)
	}
	return nil
}

func newStudent(t *testing.T, own *course.Course, number int, lang diag.Language, missing i18n.Text) *student {
	desk := course.Desk{Root: t.TempDir(), Language: lang}
	group := &workspace.Group{}
	p := &student{driver: &driver{t: t, dir: desk.Root}, missing: missing}
	open := func(context.Context, string, func(i18n.Text)) (live.Lab, error) {
		app := group.Workspaces()[0].Snapshot().Result.App
		var published live.Machine
		published.Endpoints = []string{"http://127.0.0.1:8000/"}
		return &tui.Bench{
			Session: session.New(simulator.New(app, simulator.Options{Seed: 1}), app, 0),
			Alter:   func(v *live.View) { v.Machines = map[string]live.Machine{"/balancer": published} },
		}, nil
	}

	p.Driver = drive(t, 80, 24, tui.Config{
		Getenv: getenv(), Seed: 1, Language: lang, Group: group, WaitForUpdate: func(live.Lab) tea.Cmd { return nil },
		Labs: []tui.Lab{{Name: "l", Key: "l", Containers: true, Open: open}, {Name: "p", Key: "p", Open: open}},
		Course: &tui.Course{
			Course:   own,
			Open:     desk.Open,
			Reset:    desk.Reset,
			Back:     desk.UndoReset,
			WasReset: desk.WasReset,
			Begin:    number,
			Engine:   p,
			Progress: func(now course.Progress) { p.progress = now },
		},
	}, &p.m)

	return p
}

// follow executes instructions, and passes each screen to look.
func (p *student) follow(all []coursetest.Instruction, scan func(string)) {
	p.t.Helper()

	for _, in := range all {
		switch in.Kind {
		case coursetest.Press:
			p.Keys(in.Text)
		case coursetest.Type:
			p.Type(in.Text)
		case coursetest.Open:
			p.Keys("ctrl+o")
			p.Type(in.Text + "\n")
		case coursetest.Paste:
			p.Keys("ctrl+a")
			p.Paste(in.Text)
		case coursetest.Wait:
			p.WaitRest()
		case coursetest.See:
			p.See(in.Text)
		}

		scan(p.Screen())
	}
}

func TestExerciseNeedsContainersAndTheirPage(t *testing.T) {
	t.Parallel()

	own := course.Builtin()
	for _, key := range []string{"s", "p"} {
		p := newStudent(t, own, 18, diag.English, "")
		p.Keys("f5", key)
		p.WaitRest()
		p.See("●4/4", "Only containers count", "0 of 3 done")
	}

	p := newStudent(t, own, 18, diag.English, "")
	p.Keys("f5", "l")
	p.See("no page yet", "1 of 3 done")
	p.page.Text = "Espresso: 2 EUR"
	p.Advance(time.Second)
	p.See("Espresso: 2 EUR", "2 of 3 done")
	p.page.Text += "\nStorm\nSuperviseurs : 2. Mots : 1234567."
	p.Advance(time.Second)
	p.See("1234567")
	p.Keys("ctrl+k", "3")
	p.See("Exercise 18/", "Environments")
	p.Keys("ctrl+o")
	p.Type("menu.py\n")
	p.See("Exercise 18/", `"Croissant": 1`)
}

func TestPageIsNotShownWhileARequestWaits(t *testing.T) {
	t.Parallel()

	p := newStudent(t, course.Builtin(), 18, diag.English, "")
	p.page.Text = "Espresso: 2 EUR"
	p.Keys("f5", "l")
	p.Advance(3 * time.Second)
	p.See("Espresso: 2 EUR")

	// The time passes inside the request.
	checked := false
	p.onRequest = func() {
		p.onRequest = nil
		p.Advance(400 * time.Millisecond)
		p.See("Espresso: 2 EUR")

		p.Advance(100 * time.Millisecond)
		p.See("waiting for a response")
		p.Miss("Espresso: 2 EUR")

		p.Keys("ctrl+k", "j", "p")
		p.See("previous page", "Espresso: 2 EUR")
		p.Keys("esc")

		p.page = course.Page{Failure: "the page does not answer"}
		checked = true
	}

	p.Wait("the failure", func(string) bool { return checked })
	p.See("the page does not answer")
	p.Miss("waiting for a response")
}

func TestEnterPutsTheCursorWhereTheTaskBegins(t *testing.T) {
	t.Parallel()

	for _, lang := range []diag.Language{diag.English, diag.French} {
		p := newStudent(t, course.Builtin(), 1, lang, "")
		p.Keys("enter")
		p.See(" 5 Col 1")

		p.Paste("Web {\n\tinstaller: script;\n}\n")
		if done := p.m.StepsDone(); done != 1 {
			t.Errorf("%d steps are done\n%s", done, p.Screen())
		}

		p.Keys("ctrl+k", "j", "enter")
		p.See(" 8 Col 1")
	}
}

func TestExerciseTakesItsContainersAlong(t *testing.T) {
	t.Parallel()

	own := course.Builtin()
	for _, tt := range []struct {
		keys    []string
		removes bool
	}{
		{[]string{"n"}, true},
		{[]string{"r"}, true},
		{[]string{"u"}, false}, // there is nothing to bring back
		{[]string{"ctrl+q", "enter"}, true},
		{[]string{"ctrl+q", "k"}, false},
	} {
		p := newStudent(t, own, 18, diag.English, "")
		p.Keys("f5", "l", "ctrl+k", "j")
		p.Keys(tt.keys...)
		if slices.Contains(p.removed, "18-lab") != tt.removes {
			t.Errorf("%s removed %s\n%s", tt.keys, p.removed, p.Screen())
		}
	}
}

func TestKeptContainersNeedAQuestion(t *testing.T) {
	t.Parallel()

	own := course.Builtin()
	p := newStudent(t, own, 15, diag.English, "")
	p.kept = own.Exercises[20:21]

	const question = "Exercise 21 still has containers."
	for _, step := range [][2]string{
		{"n", question},
		{"enter", "Exercise 16/"},
		{"n", "Exercise 17/"},
		{"n", question}, // 18 needs the engine
		{"enter", "Exercise 21/"},
		{"a", "Exercises"},
		{"enter", "Exercise 21/"},
		{"r", question},
		{"n", "Exercise 21/"},
		{"n", question},
	} {
		p.Keys(step[0])
		p.See(step[1])
		if p.removed != nil {
			t.Fatalf("%s removed %s", step, p.removed)
		}
	}

	p.Keys("t")
	p.See("Exercise 22/")
	if !slices.Equal(p.removed, []string{"21-promote"}) {
		t.Errorf("removed %s", p.removed)
	}
}

func TestExerciseIsSkippedWithoutAnEngine(t *testing.T) {
	t.Parallel()

	p := newStudent(t, course.Builtin(), 18, diag.English, "It is stopped.")
	p.See("This exercise needs Docker", "It is stopped.")
	p.Keys("n")
	p.See("Exercise 19/")
	p.Keys("a", "pgdown", "pgdown")
	p.See("skipped for now", "no engine here")
}

// The picture and the instances come into sight while another pane keeps the keys.
func TestExerciseShowsThePaneOfItsStep(t *testing.T) {
	t.Parallel()
	own := course.Builtin()
	p := newStudent(t, own, 7, diag.English, "")
	p.Keys("f5", "s")
	p.WaitRest()
	p.See("━ Instances", "worker ×3")

	own.Exercises = own.Exercises[:17]
	p = newStudent(t, own, 17, diag.English, "")
	keys := coursetest.Solution(own.Exercises[16], diag.English)
	gate := len(keys) - 3
	p.follow(keys[:gate], func(string) {})
	p.See("-surge", "○ a rollout was promoted, and", "─ Instances")
	p.follow(keys[gate:], func(string) {})
	p.See("Solved! This was the last exercise.")
}

// languagesOf returns the languages in which an exercise is solved. With -short, every other exercise is solved in
// one language, and the one that draws minutes of changing load is left out.
func languagesOf(i int, exercise string) []diag.Language {
	both := []diag.Language{diag.English, diag.French}
	switch {
	case !testing.Short():
		return both
	case exercise == "13-elastic", i%2 == 1:
		return nil
	case i%4 == 0:
		return both[1:]
	}

	return both[:1]
}
