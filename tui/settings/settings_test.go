package settings

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	s, problems := Read("# mine\n\ntheme = dark\nmouse=off\nthem = light\nmotion = fast\nkey.run.start = ^B\n" +
		"key.run.start = F3\nleader.run.why = y\ntheme = light\n")
	if s.Value("theme") != "light" || s.Value("mouse") != "off" ||
		s.Value("motion") != "all" || s.Value("nothing") != "" {
		t.Errorf("read %v", s.Values)
	}

	if len(s.Keys) != 2 || s.Keys[0] != (KeyBinding{Line: 8, ID: "run.start", Key: "f3"}) ||
		s.Keys[1] != (KeyBinding{Line: 9, ID: "run.why", Key: "y", Leader: true}) {
		t.Errorf("keys: %+v", s.Keys)
	}

	want := []string{
		`settings:5: unknown setting "them"; did you mean theme?`,
		`settings:6: motion cannot be "fast": use one of all, less`,
		"settings:8: key.run.start is already set in line 7; the last line is used",
		"settings:10: theme is already set in line 3; the last line is used",
	}

	if got := told(problems); got != strings.Join(want, "\n") {
		t.Errorf("told:\n%s", got)
	}
}

func told(problems []Problem) string {
	lines := make([]string, len(problems))
	for i, p := range problems {
		lines[i] = p.Error()
	}
	return strings.Join(lines, "\n")
}

// Set changes only the line of its setting. Other lines, including comments, stay as the user wrote them.
func TestSet(t *testing.T) {
	for _, tt := range []struct{ text, name, value, want string }{
		{"", "theme", "dark", "theme = dark\n"},
		{"# mine\ntheme=light\n# and so on", "theme", "dark", "# mine\ntheme = dark\n# and so on\n"},
		{"theme = light\nmouse = off\n", "motion", "less", "theme = light\nmouse = off\nmotion = less\n"},
		{"theme = light\nmouse = off\n", "theme", "", "mouse = off\n"},
		{"mouse = off\n", "mouse", "", ""},
		{"", "mouse", "", ""},
	} {
		if got := Set(tt.text, tt.name, tt.value); got != tt.want {
			t.Errorf("%s = %s in %q gives %q, want %q", tt.name, tt.value, tt.text, got, tt.want)
		}
	}
}

func TestKeys(t *testing.T) {
	for written, want := range map[string]string{
		"^P":          "ctrl+p",
		"Ctrl+P":      "ctrl+p",
		"F5":          "f5",
		"Shift+F5":    "shift+f5",
		"s":           "s",
		"S":           "S",
		"shift+s":     "S",
		"none":        "",
		"Enter":       "enter",
		"Return":      "enter",
		"PgUp":        "pgup",
		"Ctrl+PageUp": "ctrl+pgup",
		"^":           "^",
		"Del":         "delete",
		"^Space":      "ctrl+space",
		"?":           "?",
	} {
		if got := ReadKey(written); got != want {
			t.Errorf("%q is %q, want %q", written, got, want)
		}
	}

	for key, sent := range map[string]bool{
		"f5":           true,
		"shift+f12":    true,
		"ctrl+b":       true,
		"ctrl+space":   true,
		"ctrl+pgdown":  true,
		"shift+left":   true,
		"é":            true,
		"shift+tab":    true,
		"f10":          false,
		"f11":          false,
		"f13":          false,
		"ctrl+i":       false,
		"ctrl+m":       false,
		"ctrl+h":       false,
		"ctrl+1":       false,
		"alt+x":        false,
		"foo":          false,
		"ctrl+shift+p": false,
		"shift+enter":  false,
		"ctrl+enter":   false,
		"ctrl+tab":     false,
		"":             false,
		"ctrl+f5":      false,
	} {
		if reason := UnusableKeyReason(key); (reason == "") != sent {
			t.Errorf("%q is sent: %t (%s)", key, !sent, reason)
		}
	}
}

// bench contains the actions of a small program: two panes and global ones. A pane and the global actions share
// ctrl+s by default, which is allowed without settings.
var bench = []Action{
	{ID: "app.save", Key: "ctrl+s", Leader: "s", Typing: true},
	{ID: "run.start", Key: "f5", Leader: "r", Typing: true},
	{ID: "app.theme", Leader: "c", Typing: true},
	{ID: "text.save", Key: "ctrl+s", Place: "text", Typing: true},
	{ID: "text.find", Key: "ctrl+f", Place: "text", Typing: true},
	{ID: "tree.start", Key: "s", Place: "tree"},
	{ID: "tree.stop", Key: "t", Place: "tree"},
}

func TestBind(t *testing.T) {
	for _, tt := range []struct{ file, keys, problems string }{
		{"key.run.start = f3", "run.start=f3", ""},
		{
			"key.run.start = ctrl+s\nkey.app.save = f5",
			"run.start=f5 app.save=f5",
			"settings:1: ctrl+s cannot be the key of run.start: it is already the key of text.save",
		},
		{"key.tree.start = t\nkey.tree.stop = s", "tree.start=t tree.stop=s", ""}, // two actions that swap their keys
		{
			"key.tree.start = t",
			"tree.start=s",
			"settings:1: t cannot be the key of tree.start: it is already the key of tree.stop",
		},
		{"key.tree.start = ctrl+f", "tree.start=ctrl+f", ""}, // the key belongs to another pane
		{"key.app.theme = x", "app.theme=", "settings:1: x cannot be the key of app.theme: it types text"},
		{
			"key.app.theme = alt+x",
			"app.theme=",
			"settings:1: alt+x cannot be the key of app.theme: many terminals use Alt",
		},
		{"key.run.stat = f3", "run.start=f5", `settings:1: unknown action "run.stat"; did you mean run.start`},
		{"key.run.start = none", "run.start=", ""},
		{"key.run.start = esc", "run.start=f5", "settings:1: esc always goes back"},
	} {
		s, _ := Read(tt.file)
		k, problems := Bind(bench, s.Keys)
		if got := told(problems); !strings.HasPrefix(got, tt.problems) || (tt.problems == "" && got != "") {
			t.Errorf("%s: told %q", tt.file, got)
		}

		for _, pair := range strings.Fields(tt.keys) {
			id, want, _ := strings.Cut(pair, "=")
			for _, a := range bench {
				if got := k.Of(id, a.Key); a.ID == id && got != want && !strings.Contains(tt.file, "app.save") {
					t.Errorf("%s: the key of %s is %q, want %q", tt.file, id, got, want)
				}
			}
		}
	}
}

// For any settings, no key has two actions in one place. A rejected setting is reported, and its action keeps the
// default key.
func TestBindKeepsKeysApart(t *testing.T) {
	keys := []string{"ctrl+s", "f5", "ctrl+f", "s", "t", "f3", "x", "", "alt+x", "esc", "r", "c"}
	for seed := range uint64(3000) {
		chance := rand.New(rand.NewPCG(seed, 1))
		var requests []KeyBinding
		seen := map[string]bool{}
		for line := range chance.IntN(6) {
			binding := KeyBinding{
				Line:   line + 1,
				ID:     bench[chance.IntN(len(bench))].ID,
				Key:    keys[chance.IntN(len(keys))],
				Leader: chance.IntN(3) == 0,
			}

			// as in the result of Read, where only the last line of each setting counts
			if name := fmt.Sprint(binding.ID, binding.Leader); !seen[name] {
				seen[name] = true
				requests = append(requests, binding)
			}
		}

		k, problems := Bind(bench, requests)
		if accepted := len(k.direct) + len(k.leader); accepted+len(problems) != len(requests) {
			t.Fatalf("seed %d: %d wishes, %d count, %d are told: %v",
				seed, len(requests), accepted, len(problems), problems)
		}

		for i, a := range bench {
			for _, b := range bench[:i] {
				for _, leader := range []bool{false, true} {
					if k.haveSameKey(a, b, leader) && !(Keys{}).haveSameKey(a, b, leader) {
						t.Fatalf("seed %d: %s and %s have one key with %+v", seed, a.ID, b.ID, requests)
					}
				}
			}
		}
	}
}

func TestRenamed(t *testing.T) {
	s, _ := Read("key.run.start = f3\nkey.app.save = f5")
	k, _ := Bind(bench[:3], s.Keys)
	if got := k.Renamed("F5 runs it, ^S saves; press F5, or F55.", bench,
		strings.NewReplacer("ctrl+s", "^S", "f", "F").Replace); got != "F3 runs it, F5 saves; press F3, or F55." {
		t.Error(got)
	}
}

// A file of a later version is read as far as its settings are known, and its version is reported.
func TestNewerSettings(t *testing.T) {
	for text, newer := range map[string]bool{
		"wrap = on\n":            false,
		Header + "\nwrap = on\n": false,
		"# roboconf settings 2\nwrap = on\ntilt = 3\n": true,
		"\ufeff# roboconf settings 12\r\nwrap = on":    true,
	} {
		s, problems := Read(text)
		if IsNewer(text) != newer || s.Value("wrap") != "on" || newer != (len(problems) > 0 && problems[0].Line == 1) {
			t.Errorf("%q: %+v, %v", text, s, problems)
		}
	}
}

func TestValuesInAnyLetterCase(t *testing.T) {
	s, problems := Read("theme = Light\nmouse = False\nwrap = TRUE\n")
	if len(problems) > 0 || s.Value("theme") != "light" || s.Value("mouse") != "off" || s.Value("wrap") != "on" {
		t.Errorf("got %v, %v", s.Values, problems)
	}
}

// Live reload is on by default, and the former setting counts without the new one.
func TestLiveReload(t *testing.T) {
	for text, want := range map[string]bool{
		"": true, "apply = saved": true, "apply = asked": false, "live-reload = false": false,
		"apply = asked\nlive-reload = on": true,
	} {
		if s, problems := Read(text); len(problems) > 0 || LiveReload(s.Values) != want {
			t.Errorf("%q gives %v, %v", text, s.Values, problems)
		}
	}
}
