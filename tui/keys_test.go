package tui

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	uv "github.com/charmbracelet/ultraviolet"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// keyContext is a context for keys, with all actions that are possible in it.
type keyContext struct {
	title   string
	actions []pane.Action
	titles  map[string][]i18n.Text // by ID, because the title of an action can change
}

func (p *keyContext) add(actions []pane.Action) {
	for _, a := range actions {
		known := p.titles[a.ID]
		if known == nil {
			p.actions = append(p.actions, a)
		}
		if !slices.Contains(known, a.Title) {
			p.titles[a.ID] = append(known, a.Title)
		}
	}
}

// places collects the actions in all situations, in a stable order.
func places(t *testing.T) []*keyContext {
	t.Helper()

	var all []*keyContext
	at := map[string]*keyContext{}
	in := func(title string, actions []pane.Action) {
		if at[title] == nil {
			at[title] = &keyContext{title: title, titles: map[string][]i18n.Text{}}
			all = append(all, at[title])
		}
		at[title].add(actions)
	}

	for _, name := range slices.Sorted(maps.Keys(situations)) {
		d := opened(t)
		in("Everywhere", nil)
		situations[name](d)
		in("Everywhere", d.m.globalActions())
		for _, id := range paneOrder {
			in("In the pane: "+id, d.m.panes[id].Actions())
		}
	}

	in("In every pane where no text is typed, unless it has the key", opened(t).m.listActions())
	d := opened(t)
	d.m.welcomeScreen.show()
	in("On the first screen", d.m.welcomeScreen.welcomeActions())
	in("In a list to choose from", overlay.NewPalette(nil, "").Actions())
	in("In a question", overlay.NewPrompt(pane.Ask{}).Actions())
	in("On a page to read", overlay.NewPage("", nil).Actions())

	return all
}

// docs/reference/keys.md lists all actions. "make generate" updates it.
func TestFreshKeys(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Keys\n\nGenerated from the live actions by `make generate`: do not edit.\n\n" +
		"Every action is in the palette too: `^P`, then `>` and a few letters. `roboconf --plain` does it by its name.\n" +
		"An action with several titles says what it does at the moment. Any of them can have other keys: " +
		"[settings.md](settings.md) says how.\n")

	letters := map[string]string{}
	for _, l := range leaderKeys {
		letters[l.id] = "`^K` `" + overlay.KeyName(l.key).String() + "`"
	}

	for _, p := range places(t) {
		fmt.Fprintf(&b, "\n## %s\n\n| Key | After ^K | Does | En français | Name |\n| --- | --- | --- | --- | --- |\n",
			p.title)

		for _, a := range p.actions {
			titles := i18n.Strings(p.titles[a.ID])
			french := []string(nil)
			for _, title := range p.titles[a.ID] {
				french = append(french, locale.In(diag.French, title))
			}

			key := ""
			if a.Key != "" {
				key = "`" + overlay.KeyName(a.Key).String() + "`"
			}

			fmt.Fprintf(&b, "| %s | %s | %s | %s | `%s` |\n",
				key, letters[a.ID], strings.Join(titles, " / "), strings.Join(french, " / "), a.ID)
		}
	}

	golden.Equal(t, "../../docs/reference/keys.md", []byte(b.String()))
}

// Each action has a French title and a key that all terminals can send.
func TestActionsSpeakFrenchOnPlainKeys(t *testing.T) {
	sent := plainKeys()
	for _, p := range places(t) {
		for _, a := range p.actions {
			for _, title := range p.titles[a.ID] {
				if !HasFrench(title) {
					t.Errorf("%s: %s has no French title: write that of %q into internal/locale/french",
						p.title, a.ID, title)
				}
			}

			if a.Key != "" && !sent[a.Key] {
				t.Errorf("%s: %s has the key %s, which a plain terminal cannot send", p.title, a.ID, a.Key)
			}
		}
	}
}

// Each reason why an action is disabled has a French translation.
func TestReasonsSpeakFrench(t *testing.T) {
	told := map[string]bool{}
	for _, happens := range situations {
		d := opened(t)
		happens(d)
		for _, a := range d.all() {
			if a.Off != "" && !HasFrench(a.Off) && !told[a.Off.String()] {
				told[a.Off.String()] = true
				t.Errorf("the reason of %s has no French: %q", a.ID, a.Off)
			}
		}
	}
}

// plainKeys returns the keys that a terminal without extensions can send, by Bubble Tea's names for their bytes.
func plainKeys() map[string]bool {
	sequences := []string{"\x1b[Z"} // Shift+Tab
	for b := range 0x80 {
		sequences = append(sequences, string(rune(b)))
	}

	for _, end := range "ABCDHF" { // arrows, Home, End
		sequences = append(sequences, "\x1b["+string(end), "\x1b[1;2"+string(end), "\x1b[1;5"+string(end))
	}

	for _, end := range "PQRS" { // F1 to F4
		sequences = append(sequences, "\x1bO"+string(end), "\x1b[1;2"+string(end))
	}

	// Insert, Delete, PgUp, PgDown, F5 to F12
	for _, number := range []int{2, 3, 5, 6, 15, 17, 18, 19, 20, 21, 23, 24} {
		sequences = append(sequences, fmt.Sprintf("\x1b[%d~", number),
			fmt.Sprintf("\x1b[%d;2~", number), fmt.Sprintf("\x1b[%d;5~", number))
	}

	sent := map[string]bool{}
	for _, s := range sequences {
		_, event := new(uv.EventDecoder).Decode([]byte(s))
		several, ok := event.(uv.MultiEvent) // the bytes of Shift+F3 are also those of a cursor position report
		if !ok {
			several = uv.MultiEvent{event}
		}

		for _, e := range several {
			if key, ok := e.(uv.KeyPressEvent); ok {
				sent[key.String()] = true
			}
		}
	}

	sent["ctrl+/"] = sent["ctrl+_"] // both are the same byte, and the editor accepts either
	return sent
}

// The palette lists all actions, and F1 lists those with a key in the current context.
func TestEveryActionIsFound(t *testing.T) {
	each(t, func(name string, d *desk) {
		offered := map[string]bool{}
		for _, it := range d.m.commandItems() {
			offered[it.Title.String()] = true
		}

		for _, a := range d.all() {
			if !offered[a.Title.String()] {
				t.Errorf("%s: the palette does not have %s", name, a.ID)
			}
		}
	})

	for _, id := range slices.Sorted(maps.Keys(opened(t).m.panes)) {
		if !slices.Contains(paneOrder, id) {
			t.Errorf("the pane %s is not in paneOrder: nobody tells it anything, the palette does not know it", id)
		}
	}
}
