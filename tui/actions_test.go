package tui

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/session"
	"github.com/roboconf/workbench/tui/settings"
	"github.com/roboconf/workbench/tui/tuitest"
)

// desk is a driver with access to the model.
type desk struct {
	*tuitest.Driver
	m *Model
}

func opened(t testing.TB) *desk {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "lamp") // a lab stores files beside the application
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("..", "samples", "lamp"))); err != nil {
		t.Fatal(err)
	}

	ws, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	d := &desk{}
	d.Driver = tuitest.New(t, 120, 40, func(driver *tuitest.Driver) tuitest.Terminal {
		d.m = New(Config{
			Workspace:     ws,
			Preferences:   map[string]string{settings.OpenName: "text"},
			Now:           driver.Now,
			After:         driver.After,
			WaitForUpdate: func(live.Lab) tea.Cmd { return nil },
		})
		return Cells{d.m}
	})

	return d
}

// start runs the simulation at full speed until it is idle.
func (d *desk) start() {
	d.Keys("f5")
	for range session.Speeds {
		d.Keys("ctrl+k", "+")
	}
	d.WaitRest()
}

// situations are different states of the program, each with different enabled actions.
var situations = map[string]func(d *desk){
	"open":     func(*desk) {},
	"changed":  func(d *desk) { d.Type("Extra") },
	"started":  func(d *desk) { d.start() },
	"learning": learning,
	"paused":   func(d *desk) { d.Keys("f5", "ctrl+k", "space") },
	"lab": func(d *desk) {
		app := d.m.snap.Result.App
		d.m.runs.openLab(Lab{Name: "bench", Open: func(context.Context, string, func(i18n.Text)) (live.Lab, error) {
			return &Bench{Session: session.New(simulator.New(app, simulator.Options{Seed: 1}), app, 0)}, nil
		}})
		d.Send(nil)
		d.Keys("y")
	},
	"behind": func(d *desk) {
		d.start()
		d.Keys("ctrl+p")
		d.Type("graph/main.graph")
		d.Keys("enter")
		d.Type("Another {\n\tinstaller: script;\n}\n")
	},
}

// each calls do for each situation and each focused pane. With -short, the panes of a situation share a desk.
func each(t *testing.T, do func(name string, d *desk)) {
	for name, happens := range situations {
		var d *desk
		for _, id := range paneOrder {
			if d == nil || !testing.Short() {
				d = opened(t)
				happens(d)
			}
			d.m.focusPane(id)
			d.Send(nil)
			do(name+", "+id, d)
		}
	}
}

// all returns the actions of the root, of all panes, and after the leader key.
func (d *desk) all() []pane.Action {
	actions := d.m.globalActions()
	for _, id := range paneOrder {
		actions = append(actions, d.m.panes[id].Actions()...)
	}
	return actions
}

// Each action has a unique ID, a title and a function. The reason of a disabled one is a clause that can follow a
// colon.
func TestActionsAreWhole(t *testing.T) {
	each(t, func(name string, d *desk) {
		seen := map[string]bool{}
		for _, a := range d.all() {
			switch {
			case a.ID == "" || a.Title == "" || a.Do == nil:
				t.Errorf("%s: %+v is not whole", name, a)
			case seen[a.ID]:
				t.Errorf("%s: two actions are called %s", name, a.ID)
			case strings.HasSuffix(a.Title.String(), ".") ||
				strings.ToUpper(a.Title.String()[:1]) != a.Title.String()[:1]:
				t.Errorf("%s: the title of %s is %q", name, a.ID, a.Title)
			case a.Off != "" && strings.HasSuffix(a.Off.String(), "."):
				t.Errorf("%s: the reason of %s is %q", name, a.ID, a.Off)
			}

			seen[a.ID] = true
		}
	})
}

// In one context, each key has one action. No action uses a key that terminals or desktops reserve (engineering
// requirement 2.5).
func TestKeysAreUnique(t *testing.T) {
	contexts := func(d *desk) map[string][]pane.Action {
		return map[string][]pane.Action{
			"the pane":         d.m.panes[d.m.layout.focus].Actions(),
			"everywhere":       d.m.globalActions(),
			"after the leader": d.m.leaderActions(),
		}
	}

	each(t, func(name string, d *desk) {
		for where, actions := range contexts(d) {
			taken := map[string]string{}
			for _, a := range actions {
				if a.Key == "" {
					continue
				}

				if other := taken[a.Key]; other != "" {
					t.Errorf("%s, %s: %s is the key of %s, of %s", name, where, a.Key, other, a.ID)
				}

				taken[a.Key] = a.ID

				if reason := settings.UnusableKeyReason(a.Key); reason != "" {
					t.Errorf("%s: %s needs %s: %s", name, a.ID, a.Key, reason)
				}

				if got := tuitest.Press(a.Key).String(); got != a.Key {
					t.Errorf("%s: the key of %s is %q, which a terminal calls %q", name, a.ID, a.Key, got)
				}
			}
		}
	})
}

// No action of the editor and no global one has a letter as key, because letters insert text in the editor.
func TestLettersAreFreeInTheEditor(t *testing.T) {
	d := opened(t)
	for _, a := range append(d.m.globalActions(), d.m.panes["editor"].Actions()...) {
		if len(a.Key) == 1 {
			t.Errorf("%s is the key of %s", a.Key, a.ID)
		}
	}
}

// Each entry of the sheet after the leader key refers to an existing action.
func TestSheetNamesActions(t *testing.T) {
	d := opened(t)
	for i, a := range d.m.leaderActions() {
		if a.ID != leaderKeys[i].id || a.Do == nil || a.Title == "" {
			t.Errorf("%s after the leader key does %q", leaderKeys[i].key, a.ID)
		}
	}
}

// Each enabled action can be run in each situation, one after the other, without a panic.
func TestEveryActionWorks(t *testing.T) {
	t.Parallel()

	for _, name := range seed.Sample(slices.Sorted(maps.Keys(situations)), 2) {
		happens := situations[name]
		fresh := func() *desk {
			d := opened(t)
			happens(d)
			return d
		}

		d := fresh()
		running := d.m.runs.run != nil
		for _, planned := range d.all() {
			for _, a := range d.all() {
				if a.ID != planned.ID || a.Off != "" {
					continue
				}
				d.m.dispatchAll(a.Do())
				d.Send(tea.FocusMsg{})
				d.Keys("down", "esc", "esc", "esc")
			}

			if d.Ended && planned.ID != "app.quit" && planned.ID != "app.save-quit" {
				t.Errorf("%s: %s ends the program", name, planned.ID)
			}
			if d.Ended || d.m.apps.welcome != nil || running != (d.m.runs.run != nil) {
				d = fresh()
			}
		}
	}
}

// When its key is pressed, a disabled action shows the reason.
func TestDisabledActionsTellWhy(t *testing.T) {
	each(t, func(name string, d *desk) {
		for _, a := range d.m.panes[d.m.layout.focus].Actions() {
			if a.Off == "" || a.Key == "" || a.Key == "esc" {
				continue
			}

			d.Keys(a.Key)
			if !strings.Contains(d.m.message.Text.String(), a.Off.String()) {
				t.Errorf("%s: %s tells %q, the reason is %q", name, a.ID, d.m.message.Text, a.Off)
			}
		}
	})
}

// The sheet after the leader key shows each action by its whole name, and the palette finds it by that name.
func TestOneNameForEachAction(t *testing.T) {
	for _, lang := range []diag.Language{diag.English, diag.French} {
		d := opened(t)
		for _, a := range d.m.leaderActions() {
			name := overlay.Name(locale.In(lang, a.Title))
			if width := cell.Width(locale.In(lang, overlay.KeyName(a.Key)) + " " + name); width > 25 {
				t.Errorf("%s: %q is cut in the sheet", a.ID, name)
			}

			if !slices.ContainsFunc(d.m.commandItems(), func(it overlay.Item) bool { return it.Title == a.Title }) {
				t.Errorf("%s: the palette has no %q", a.ID, a.Title)
			}
		}
	}
}
