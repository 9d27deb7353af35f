//go:build e2e

package course

import (
	"context"
	"fmt"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/course/coursetest"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/tuitest/terminal"
)

// patience is enough for the start of Storm on a busy host.
const patience = 6 * time.Minute

// student sits at a terminal of 80×24.
type student struct {
	*terminal.Terminal
	t    *testing.T
	look func(screen string)
}

func sit(t *testing.T, cmd *exec.Cmd) *student {
	term, err := terminal.Start(cmd, 80, 24)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = term.Hang() }) // it has ended, unless the test failed

	return &student{Terminal: term, t: t}
}

// solve makes the usual mistakes, then follows the text.
func (s *student) solve(number int, e *course.Exercise) {
	began := time.Now()
	awaited := sights[e.Name]

	scan := coursetest.FrenchOnly(s.t, e)
	s.look = scan
	if slices.ContainsFunc(e.Cues, func(c course.Cue) bool { return c.Pane == "logs" }) {
		s.look = func(screen string) { scan(logRows.ReplaceAllString(screen, "")) }
	}

	s.see(fmt.Sprintf("━ Exercice %d/", number))
	for _, in := range coursetest.Mistakes(e) {
		s.follow(in)
	}

	for _, in := range coursetest.Solution(e, diag.French) {
		s.follow(in)

		switch {
		case len(awaited) > 0 && awaited[0].after == in.Text:
			s.see(awaited[0].pattern)
			awaited = awaited[1:]
		case in.Text == "f5":
			s.see(`┌─ .*(Simuler|Oui|Fermer)`)
		case in.Kind == coursetest.Wait:
			s.rest()
		}
	}

	if e.Story != nil && !e.Engine {
		s.hurry()
	}

	s.see(fmt.Sprintf(`\n Résolu .* %d faits sur %[1]d `, len(e.Checks)))
	s.t.Logf("%s: %.1f s", e.Name, time.Since(began).Seconds())
}

func (s *student) follow(in coursetest.Instruction) {
	switch in.Kind {
	case coursetest.Press:
		s.press(in.Text)
	case coursetest.Type:
		s.send(in.Text)
	case coursetest.Open:
		s.press("ctrl+o")
		s.until("┌─ Aller à", true)
		s.send(in.Text + "\r")
		s.until("┌─ Aller à", false)
		s.see(regexp.QuoteMeta(path.Base(in.Text)) + `\S* +│`)
	case coursetest.Paste:
		s.press("ctrl+a")
		s.send("\x1b[200~" + in.Text + "\x1b[201~")
	case coursetest.See:
		s.see(regexp.QuoteMeta(in.Text))
	}
}

func (s *student) hurry() {
	s.until("SIM ", true)
	s.press("ctrl+k", "+", "ctrl+k", "+", "ctrl+k", "+")
}

// rest waits for the simulation at full speed. The palette shows that all keys before it were handled.
func (s *student) rest() {
	s.hurry()
	s.press("ctrl+p")
	s.send(":000")
	s.until(":000", true)
	s.press("esc")
	s.until(":000", false)
	s.see(`SIM \S+ stable`)
}

var sequences = map[string]string{
	"down": "\x1b[B", "home": "\x1b[H", "esc": "\x1b[27u", "f5": "\x1b[15~", "shift+f5": "\x1b[15;2~",
}

// release is that of a mouse button. It has no effect, but keeps fast keys from being taken for pasted text.
const release = "\x1b[<0;1;1m"

// logRows are those of the programs of the café in the pane of the logs, which are not ours to translate.
var logRows = regexp.MustCompile(`│(haproxy  |web      | {9})\S.*`)

func (s *student) press(keys ...string) {
	for _, key := range keys {
		switch letter, ctrl := strings.CutPrefix(key, "ctrl+"); {
		case ctrl:
			s.send(string(rune(letter[0] & 0x1f)))
		case len(key) == 1:
			s.send(key + release)
		case key == "enter":
			s.send("\r" + release)
		case sequences[key] == "":
			s.t.Fatalf("the key %s has no sequence", key)
		default:
			s.send(sequences[key])
		}
	}
}

func (s *student) send(text string) {
	if err := s.Type(text); err != nil {
		s.t.Fatal(err)
	}
}

// see waits until the screen matches a pattern, and checks its language once the frame is whole.
func (s *student) see(pattern string) {
	s.t.Helper()
	s.wait(pattern, regexp.MustCompile("(?s)"+pattern).MatchString)
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
	defer cancel()
	_ = s.Quiet(ctx, 10*time.Millisecond) // an animation may leave no such pause
	s.look(s.Text())
}

// until waits for a text to appear or to go. It does not check the language, because half a word may be typed.
func (s *student) until(text string, shown bool) {
	s.t.Helper()
	s.wait(text, func(screen string) bool { return strings.Contains(screen, text) == shown })
}

func (s *student) wait(what string, shown func(string) bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	if err := s.Wait(ctx, shown); err != nil {
		s.t.Fatalf("waiting for %q: %v", what, err)
	}
}

func (s *student) ends() {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	if err := s.End(ctx); err != nil {
		s.t.Fatalf("%v\n%s", err, s.Text())
	}
}
