package tui_test

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/settings"
	"github.com/roboconf/workbench/tui/tuitest"
)

// home contains the stored settings and sessions of a user, in memory.
type home struct {
	text string
	desk map[string]string
	m    *tui.Model
}

// sit starts a new program with a folder.
func (h *home) sit(t testing.TB, dir string, size [2]int) *tuitest.Driver {
	t.Helper()

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	if h.desk == nil {
		h.desk = map[string]string{}
	}

	return drive(t, size[0], size[1], tui.Config{
		Workspace: ws, Group: group, Seed: 1, Getenv: getenv("EDITOR=micro -x"), Settings: h.file(),
		SavePreference: func(name, value string) error {
			h.text = settings.Set(h.text, name, value)
			return nil
		},
		LoadSession: func(dir string) []byte { return []byte(h.desk[dir]) },
		SaveSession: func(dir string, desk []byte) error {
			h.desk[dir] = string(desk)
			return nil
		},
	}, &h.m)
}

func (h *home) file() tui.Settings { return tui.Settings{File: "/home/me/settings", Text: h.text} }

func lamp(t testing.TB) string {
	dir := filepath.Join(t.TempDir(), "lamp")
	copySample(t, "lamp", dir)
	return dir
}

// Changed keys take effect immediately and are shown everywhere. The default keys no longer work.
func TestOtherKeys(t *testing.T) {
	for _, size := range sizes {
		h := &home{text: "key.run.start = ^B\nkey.instances.why = y\nleader.app.settings = ,\n"}
		d := h.sit(t, lamp(t), size)
		d.See("^B simulate or run")
		d.Keys("f5")
		d.Miss("SIM")
		d.Keys("ctrl+b")
		d.See("SIM")
		d.Keys("ctrl+k", "i", "w")
		d.See("Explain its state is on y by your settings")
		d.Keys("y")
		d.See("Why is /front in this state?")
		d.Keys("esc", "f1")
		d.See("y  ")
		d.Keys("esc", "ctrl+p")
		d.Type(">apply changes")
		d.See("^B")
		d.Keys("esc", "ctrl+k", ",")
		d.See("Settings", "key.run.start = ctrl+b", "theme = auto")
	}
}

// A settings file that changes while the program runs is applied immediately. Its problems are shown with their
// lines.
func TestSettingsAreReadAgain(t *testing.T) {
	h := &home{text: "theme = drak\n"}
	d := h.sit(t, lamp(t), sizes[1])
	d.See(`settings:1: theme cannot be "drak": use one of auto, dark`)
	h.text = "theme = plain\nkey.run.start = f3\n"
	d.Send(h.file())
	d.See("settings:2: f3 cannot be the key of run.start: it is already the key of editor.find-next")
	if strings.Contains(d.Styles(), "fg=") {
		t.Error("the plain theme has colours")
	}

	h.text = "key.run.start = f3\nkey.editor.find-next = none\n"
	d.Send(h.file())
	d.See("the settings were read again", "F3 simulate or run")
	d.Send(tui.Settings{File: "/home/me/settings", Err: errors.New("read the settings: no permission")})
	d.See("no permission")
}

// Settings that are changed in the program are written to the file. The other lines do not change.
func TestSettingsAreChosen(t *testing.T) {
	h := &home{text: "# mine\nkey.run.start = ctrl+b\n"}
	d := h.sit(t, lamp(t), sizes[0])
	d.Keys("ctrl+p")
	d.Type(">settings")
	d.Keys("enter")
	d.Type("theme")
	d.Keys("enter")
	d.See("contrast: high contrast")
	d.Keys("4")
	d.See("theme = contrast")
	d.Keys("ctrl+k", "m")
	if want := "# mine\nkey.run.start = ctrl+b\ntheme = contrast\nmouse = off\n"; h.text != want {
		t.Errorf("the file is %q, want %q", h.text, want)
	}

	d.Keys("ctrl+p")
	d.Type(">edit the file of")
	d.Keys("enter")
	if len(d.Executed) != 1 || d.Executed[0] != "micro -x /home/me/settings" {
		t.Errorf("executed %v", d.Executed)
	}
}

// A project is opened with the same files, cursor, selection and sizes as when it was closed.
func TestSessionComesBack(t *testing.T) {
	h := &home{}
	dir := lamp(t)
	d := h.sit(t, dir, sizes[1])
	d.Keys("ctrl+p")
	d.Type(instances)
	d.Keys("enter", "ctrl+home", "down", "shift+down", "shift+right", "ctrl+k", "right")
	d.See("Ln 3 Col 2")
	left := d.Screen()
	h.m.Shutdown()
	d = h.sit(t, dir, sizes[1])
	if got := d.Screen(); got != left {
		t.Errorf("left:\n%s\nfound:\n%s", left, got)
	}
	d.Keys("ctrl+pgup")
	d.See("# A web application in three tiers")

	h.text = "session = fresh\n"
	d = h.sit(t, dir, sizes[1])
	d.See("a add")
	d.Miss("# A web application in three tiers")

	h.text = "session = fresh\nopen = text\n"
	d = h.sit(t, dir, sizes[1])
	d.See("Ln 1 Col 1", "# A web application in three tiers")
}

// The session of a newer version is neither restored nor replaced.
func TestSessionOfANewerVersion(t *testing.T) {
	h := &home{}
	dir := lamp(t)
	h.sit(t, dir, sizes[1])
	h.m.Shutdown()

	for name, desk := range h.desk {
		h.desk[name] = strings.Replace(desk, `"format":1`, `"format":2`, 1)
	}

	want := maps.Clone(h.desk)
	d := h.sit(t, dir, sizes[1])
	d.See("saved by a newer version")
	h.m.Shutdown()
	if len(want) != 1 || !maps.Equal(h.desk, want) ||
		!strings.Contains(h.desk[slices.Collect(maps.Keys(want))[0]], `"format":2`) {
		t.Errorf("%v became %v", want, h.desk)
	}
}

// Borders can be moved with the mouse and with keys, until a pane has its minimum size.
func TestPanesGetOtherSizes(t *testing.T) {
	for _, size := range sizes {
		d := (&home{text: "open = text\n"}).sit(t, lamp(t), size)
		_, before, _ := d.Find("─ Problems")
		d.Keys("ctrl+k", "down")

		_, after, _ := d.Find("─ Problems")
		if after != before-2 {
			t.Errorf("%v: the list below begins in line %d, then %d", size, before, after)
		}

		w, _ := d.Grid().Size()
		d.Drag(w-3, after, w-3, after-3)
		if _, y, _ := d.Find("─ Problems"); y != after-3 {
			t.Errorf("%v: dragged from line %d to %d, it stands in %d", size, after, after-3, y)
		}

		for range 50 {
			d.Keys("ctrl+k", "down")
		}

		d.Keys("ctrl+k", "up")
		if _, y, _ := d.Find("─ Problems"); y < 3 {
			t.Errorf("%v: no room is left above\n%s", size, d.Screen())
		}
	}
}
