package tui

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/environment/setup/setuptest"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/session"
	"github.com/roboconf/workbench/tui/tuitest"
)

// moreSituations are the states with screens of their own, in addition to situations.
var moreSituations = map[string]func(d *desk){
	"first screen": func(d *desk) {
		d.Keys("end")
		d.m.runGlobalAction("app.welcome")
	},
	"learn": func(d *desk) {
		d.m.runGlobalAction("app.welcome")
		d.Keys("l")
	},
	"tour": func(d *desk) { d.m.lessons.beginTour() },
	"mistakes": func(d *desk) {
		d.Paste("Orphan {\n\tinstaller: scirpt\n\timports: Nothing.port;\n}\n")
		d.Keys("f8")
	},
	"faults": func(d *desk) {
		d.start()
		d.m.setSelection(pane.Selected{Instance: "/back/mysql"})
		d.m.focusPane("instances")
		d.Keys("t", "!", "k")
		d.WaitRest()
		d.m.setSelection(pane.Selected{Instance: "/app1/tomcat/guestbook"})
	},
	"past": func(d *desk) {
		d.start()
		d.m.dispatch(pane.Travel{Entry: 30})
	},
	"environment": func(d *desk) {
		d.m.runs.openLab(d.m.cfg.Environment("staging"))
		d.Send(nil)
		d.Keys("y")
	},
}

// Every screen is readable at 80x24 in both languages: see crawler.check. No screen is listed here. The test starts
// from each situation, focuses each pane in each lens, runs each action, and takes each option of what opens.
// It types right and wrong answers into each field.
func TestEveryScreen(t *testing.T) {
	t.Parallel()

	all := maps.Clone(situations)
	maps.Copy(all, moreSituations)

	languages := map[string]diag.Language{"en": diag.English, "fr": diag.French}
	if testing.Short() {
		delete(languages, "en") // French has the longer texts
	}

	for name, lang := range languages {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			c := &crawler{t: t, lang: lang, seen: map[string]bool{}, course: course.Builtin()}
			for _, name := range slices.Sorted(maps.Keys(all)) {
				c.situation(step{name, all[name]})
			}

			c.texts()
			c.names()
			t.Logf("%d different screens, %d starts, %d typed answers", c.screens, c.starts, c.answers)
		})
	}
}

// crawler visits the screens of the terminal in one language.
type crawler struct {
	t      *testing.T
	lang   diag.Language
	course *course.Course
	seen   map[string]bool // screens, actions, options, keys and faults that need no second look

	screens, starts, answers int
}

// step is one thing that a user does.
type step struct {
	name string
	do   func(d *desk)
}

// route leads from the start of the terminal to a screen.
type route []step

func (r route) then(name string, do func(d *desk)) route {
	return append(slices.Clip(r), step{name, do})
}

func (r route) String() string {
	var names []string
	for _, s := range r {
		names = append(names, s.name)
	}
	return strings.Join(names, " > ")
}

// first reports whether these words are new.
func (c *crawler) first(words ...any) bool {
	key := fmt.Sprintln(words...)
	seen := c.seen[key]
	c.seen[key] = true
	return !seen
}

// follow starts a terminal with all features and follows a route.
func (c *crawler) follow(r route) *desk {
	c.starts++

	dir := filepath.Join(c.t.TempDir(), "lamp")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("..", "samples", "lamp"))); err != nil {
		c.t.Fatal(err)
	}

	cfg := c.config(dir)
	d := &desk{}
	d.Driver = tuitest.New(c.t, 80, 24, func(driver *tuitest.Driver) tuitest.Terminal {
		cfg.Now = driver.Now
		cfg.After = driver.After
		d.m = New(cfg)
		return Cells{d.m}
	})

	for _, s := range r {
		d.take(s)
	}

	return d
}

func (d *desk) take(s step) {
	s.do(d)
	d.Resize(80, 24) // also executes the commands
}

func (c *crawler) config(dir string) Config {
	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		c.t.Fatal(err)
	}

	app := ws.Snapshot().Result.App
	open := func(context.Context, string, func(i18n.Text)) (live.Lab, error) {
		return &Bench{Session: session.New(simulator.New(app, simulator.Options{Seed: 1}), app, 0)}, nil
	}
	folder := func() (string, error) { return dir, nil }
	exercises := course.Desk{Root: filepath.Join(filepath.Dir(dir), "exercises")}
	create := planline.Additionf("create machine %s (%s)", "/back", "VM").At("/back")

	engine := api.Requirement{
		Name:    "container engine",
		Problem: "no such file or directory",
		Fix:     i18n.Textf("fix %s", "DOCKER_HOST"),
	}

	cfg := Config{
		Workspace: ws, Group: group, Language: c.lang, Version: "v1.0.0",
		Getenv: func(name string) string { return map[string]string{"TERM": "xterm", "LANG": "C.UTF-8"}[name] },
		Course: &Course{Course: c.course, Open: exercises.Open, Reset: exercises.Reset, Back: exercises.UndoReset},
		Tour:   &Tour{Open: folder, Take: func() error { return nil }},
		Health: func(context.Context) []api.Requirement { return []api.Requirement{engine} },
		Preflight: func(context.Context, string) (live.Preflight, error) {
			return live.Preflight{Destinations: []live.Destination{
				{Lab: "bench", Title: "Containers of this host", Steps: []planline.Line{create}},
				{Lab: "bench", Title: "Containers of this host", Needs: []api.Requirement{engine}},
				{Lab: "staging", Title: "staging", Environment: "staging", Deployed: "it is open"},
			}}, nil
		},
		Create: func(string) error { return i18n.Errorf("create %s: %w", "shop", syscall.EACCES) },
		Recent: func() []Recent {
			deployed := Recent{Dir: dir, Running: []string{"", "staging"}, Unknown: []string{"production"}}
			long := Recent{Dir: "/srv/" + strings.Repeat("shop", 30)}
			return append([]Recent{deployed}, slices.Repeat([]Recent{long}, 12)...)
		},
		Deployments: func(context.Context, string) []Deployment {
			return []Deployment{{Lab: Lab{Name: "staging", Title: "staging", Environment: "staging", Open: open}}}
		},
		Environment: func(name string) Lab {
			return Lab{Name: name, Title: i18n.Raw(name), Environment: name, Open: open}
		},
		WaitForUpdate: func(live.Lab) tea.Cmd { return nil },
		Setup:         func(dir string) setup.Application { return setuptest.New().Application(dir, c.lang) },
	}

	for _, s := range samples.All() {
		cfg.Samples = append(cfg.Samples, Sample{Name: s.Name, Title: s.Title, Open: folder})
	}

	return cfg
}

// situation visits all panes and all actions of a situation.
func (c *crawler) situation(s step) {
	start := route{s}
	d := c.follow(start)
	w := &walk{c: c, d: d, kind: d.kind(), ws: d.m.ws}
	c.check(d, start)

	if d.m.topOverlay() != nil {
		c.scroll(d, start)
		return
	}

	if d.m.apps.welcome != nil {
		c.scroll(d, start)
		c.actions(w, start, func(d *desk) []pane.Action { return d.m.welcomeScreen.welcomeActions() })
		return
	}

	for _, lens := range lensActionIDs {
		d.m.runGlobalAction(lens)

		for _, id := range paneOrder {
			r := start.then(lens+", "+id, func(d *desk) {
				d.m.runGlobalAction(lens)
				d.Send(nil)
				d.m.focusPane(id)
			})

			d.m.focusPane(id)
			d.Send(nil)
			c.check(d, r)

			filled := id == "promote" && d.m.layout.lens == Promote
			if id != "editor" && c.first("scroll", w.kind, d.m.panes[id].Title(), filled) {
				c.scroll(d, r)
			}
		}
	}

	c.actions(w, start, func(d *desk) []pane.Action { return d.m.globalActions() })

	for _, id := range paneOrder {
		r := start.then(id, func(d *desk) {
			if id == "promote" {
				d.m.runGlobalAction("lens.promote")
			}
			d.m.focusPane(id)
		})
		c.actions(w, r, func(d *desk) []pane.Action { return d.m.panes[id].Actions() })
	}
}

// scroll looks at the next rows, pages and the end of a list or text, and returns to its start.
func (c *crawler) scroll(d *desk, r route) {
	for _, key := range []string{"down", "down", "pgdown", "end", "home"} {
		r = r.then(key, func(d *desk) { d.Keys(key) })
		d.Keys(key)
		c.check(d, r)
	}
}

// actions runs the enabled actions that have not run in this kind of run yet; with -short, a pane's only once.
func (c *crawler) actions(w *walk, r route, list func(d *desk) []pane.Action) {
	for _, planned := range list(w.reach(r, func(*desk) bool { return true })) {
		kind := w.kind
		if testing.Short() && len(r) > 1 {
			kind = ""
		}

		if planned.Off != "" || !c.first("action", kind, planned.ID, planned.Title) {
			continue
		}

		find := func(d *desk) int {
			return slices.IndexFunc(list(d), func(a pane.Action) bool { return a.ID == planned.ID && a.Off == "" })
		}
		next := r.then(planned.ID, func(d *desk) {
			if at := find(d); at >= 0 {
				d.m.message = pane.ShowStatus{} // as any key does
				d.m.dispatchAll(list(d)[at].Do())
			}
		})

		d := w.reach(r, func(d *desk) bool { return find(d) >= 0 })
		d.take(next[len(r)])
		c.check(d, next)
		c.options(w, next)
	}
}

// options takes each option of an open overlay, and those of the overlays that open then. The leader's are actions.
func (c *crawler) options(w *walk, r route) {
	top := w.d.m.topOverlay()
	if _, leader := top.(*overlay.Leader); top == nil || leader || w.d.Ended {
		return
	}

	title := overlay.PlainTextOf(top, w.d.m.theme).Lines[0]
	if c.first("scroll", title, r[len(r)-1].name) {
		c.scroll(w.d, r)
	}

	shown := func(d *desk) bool {
		return d.m.topOverlay() != nil &&
			overlay.PlainTextOf(d.m.topOverlay(), d.m.theme).Lines[0] == title
	}
	answers := answersFor(top, w.d)
	for _, o := range top.Actions() {
		if o.Off != "" || o.Key == "" || o.Key == "esc" || !c.first("option", title, o.ID, o.Key) {
			continue
		}

		next := r.then(o.ID, func(d *desk) { c.answer(d, o.Key) })
		d := w.reach(r, shown)
		d.take(next[len(r)])
		c.check(d, next)
		c.options(w, next)
	}

	for _, text := range answers {
		if c.first("answer", r[len(r)-1].name, text) {
			c.typed(w, r, shown, text)
		}
	}
}

// answersFor returns what is typed into an overlay, wrong answers first; nil if it asks for no text.
func answersFor(top overlay.Overlay, d *desk) []string {
	problem := "../" + strings.Repeat("zz ", 30) + "zz"
	switch top.(type) {
	case *overlay.Named:
		return []string{problem, d.m.runs.labConfig.Environment}
	case *overlay.Prompt:
		return []string{problem, "tomcat", "zz"} // the second one is a name of the application
	}

	return nil
}

// typed enters a text into the field at the end of a route. It looks at the field, the result and what opens then.
func (c *crawler) typed(w *walk, r route, shown func(d *desk) bool, text string) {
	filled := r.then(fmt.Sprintf("%.9q", text), func(d *desk) {
		if proposesFile(d) {
			d.Paste(filepath.Join(c.t.TempDir(), "folder", text))
		} else {
			d.Paste(text)
		}
	})

	entered := filled.then("enter", func(d *desk) { d.Keys("enter") })

	d := w.reach(r, shown)
	if !shown(d) {
		return // it only opens after what an earlier route has left
	}

	d.take(filled[len(r)])
	c.check(d, filled)
	d.take(entered[len(filled)])
	c.check(d, entered)
	c.answers++
	c.checkError(d, entered)

	if !shown(d) {
		c.options(w, entered)
	}
}

// proposesFile reports whether the open prompt proposes a file in the current folder, where tests must not write.
func proposesFile(d *desk) bool {
	prompt, ok := d.m.topOverlay().(*overlay.Prompt)
	if !ok {
		return false
	}

	file := overlay.PlainTextOf(prompt, d.m.theme).Text
	return filepath.Ext(file) != "" && filepath.Base(file) == file &&
		// the title of a rename in the application
		!strings.Contains(overlay.PlainTextOf(prompt, d.m.theme).Lines[0].String(), file)
}

// answer presses a key of an overlay. A proposed file goes to a temporary folder, not to the current one.
func (c *crawler) answer(d *desk, key string) {
	if proposesFile(d) {
		d.Paste(filepath.Join(c.t.TempDir(), overlay.PlainTextOf(d.m.topOverlay(), d.m.theme).Text))
	}
	d.Keys(key)
}

// walk is a terminal that the routes from one situation share, because to start one takes long.
type walk struct {
	c    *crawler
	d    *desk
	kind string // of the situation
	ws   *workspace.Workspace
}

// kind distinguishes the states in which the same action may show something else.
func (d *desk) kind() string {
	rc := d.m.runs
	return fmt.Sprint(d.m.apps.welcome != nil, rc.sim != nil,
		rc.lab != nil, rc.labConfig.Environment, rc.past.showsPast())
}

// reach returns a terminal at the end of a route: the shared one if arrived holds there, otherwise a new one.
func (w *walk) reach(r route, arrived func(d *desk) bool) *desk {
	if d := w.d; !d.Ended && d.kind() == w.kind && d.m.ws == w.ws {
		for d.m.topOverlay() != nil {
			d.m.closeOverlay(d.m.topOverlay())
		}

		for _, s := range r[1:] {
			d.take(s)
		}

		if arrived(d) {
			return d
		}
	}

	w.d = w.c.follow(r[:1])
	w.ws = w.d.m.ws
	for _, s := range r[1:] {
		w.d.take(s)
	}

	return w.d
}

// texts visits the texts that only a sequence of actions reaches: each step of the tour, each page of each exercise.
func (c *crawler) texts() {
	r := route{{"tour", moreSituations["tour"]}}
	for d := c.follow(r); d.m.lessons.tour != nil; d.Keys("ctrl+n") {
		c.check(d, r)
		words := strings.Fields(d.m.theme.Translate(tourSteps[d.m.lessons.tour.step].text))
		d.See(words[len(words)-1])
		r = r.then("^N", func(d *desk) { d.Keys("ctrl+n") })
	}

	d := c.follow(nil)
	for i, e := range c.course.Exercises {
		r := route{{e.Name, func(d *desk) {
			d.m.lessons.resumeExercise(i)
			d.Send(nil)
			d.Keys("h", "h", "h", "home")
		}}}

		d.take(r[0])

		for before := ""; before != d.Screen(); d.Keys("pgdown") {
			c.check(d, r)
			before = d.Screen()
		}
	}
}

// names visits the dialogs that need a name of the unchanged application: below the cursor, or as an answer.
func (c *crawler) names() {
	for _, s := range []step{
		{"rename in the editor", func(d *desk) {
			at := strings.Index(d.m.snap.Result.Files["graph/main.graph"].Text, "HAProxy {") + 1
			d.m.dispatch(pane.Open{File: "graph/main.graph", Span: source.Span{Start: at, End: at}})
			d.Keys("f2")
		}},
		{"new script", func(d *desk) {
			d.m.focusPane("files")
			d.Keys("n", "s")
		}},
	} {
		r := route{{"start", func(*desk) {}}, s}
		d := c.follow(r)
		if _, asks := d.m.topOverlay().(*overlay.Prompt); !asks {
			c.t.Fatalf("%s: nothing asks for a name\n%s", r, d.Screen())
		}
		c.check(d, r)
		c.options(&walk{c: c, d: d, kind: d.kind(), ws: d.m.ws}, r)
	}
}
