package classview

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
)

type source struct{ room class.Room }

func (s *source) Room() (class.Room, error) { return s.room, nil }
func (s *source) Remove(id string) error {
	s.room.Remove(id)
	return nil
}

// thirty returns a class of 30 students.
func thirty(exercises int, lang diag.Language) Config {
	now := time.Date(2030, 1, 1, 10, 0, 0, 0, time.UTC)
	s := &source{class.Room{Code: class.Code{Address: netip.MustParseAddrPort("192.168.1.20:17460"), Secret: 1234567}}}

	cfg := Config{Source: s, Language: lang, Now: func() time.Time { return now }}
	cfg.Getenv = func(name string) string { return map[string]string{"NO_COLOR": "1", "LANG": "C.UTF-8"}[name] }
	for i := range exercises {
		s.room.Exercises = append(s.room.Exercises, fmt.Sprint("e", i+1))
		cfg.Titles = append(cfg.Titles, fmt.Sprint("T", i+1))
	}

	names := []string{"Ann", "Marie-Charlotte de La Tour", "山田太郎山田太郎山田太郎", "=1+1;@A1", "\x1b[2J\u202eEve", "Zoé"}
	for i := range 30 {
		var r class.Record
		r.Key = fmt.Sprint(i)
		r.Name = names[i%len(names)]
		r.Code = s.room.Code

		at := i * 7 % exercises
		for n, e := range s.room.Exercises[:at+1] {
			r.Note(class.Result{Exercise: e, Solved: n < at && n != 17, Skipped: n == 17, Hints: max((i+n)%9-5, 0)})
		}

		r.Move(class.Position{Exercise: s.room.Exercises[at], Step: 1 + i%4, Steps: 4})
		r.Spent = 20 * time.Minute / time.Duration(i+1)
		s.room.Receive(now.Add(-time.Duration(i/28)*time.Hour), r.Request(s.room.Exercises))
	}

	return cfg
}

func sized(cfg Config, w, h int) *Model {
	m := New(cfg)
	m.Update(tea.WindowSizeMsg{Width: w, Height: h})
	return m
}

func (m *Model) after(keys ...rune) string {
	for _, key := range keys {
		if _, cmd := m.Update(tea.KeyPressMsg{Code: key}); cmd != nil {
			m.Update(cmd())
		}
	}
	return m.Draw().Plain()
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in\n%s", part, text)
		}
	}
}

func TestScreens(t *testing.T) {
	golden.Equal(t, "80.txt", []byte(sized(thirty(22, diag.English), 80, 24).after()))
	golden.Equal(t, "80-french-end.txt", []byte(sized(thirty(22, diag.French), 80, 24).after(tea.KeyEnd)))
	golden.Equal(t, "160.txt", []byte(sized(thirty(22, diag.English), 160, 50).after()))
}

func TestEveryExerciseCanBeReached(t *testing.T) {
	for _, exercises := range []int{1, 26, 61} {
		cfg := thirty(exercises, diag.English)
		for _, w := range []int{0, 20, 60, 80, 133} {
			m := sized(cfg, w, w/4)
			for range 13 {
				m.after(tea.KeyRight)
			}

			if m.left+m.computeLayout().shownExercises < exercises {
				t.Errorf("%d exercises:\n%s", exercises, m.after())
			}
		}
	}
}

func TestRemovalHitsWhoWasNamed(t *testing.T) {
	cfg := thirty(22, diag.English)
	m := sized(cfg, 80, 24)
	s := cfg.Source.(*source)
	contains(t, m.after('x', tea.KeyEnter, tea.KeyHome, 'x'), "Remove Ann?", "30 students")
	s.room.Students[0].Seconds = 0 // her row moves down
	m.Update(m.loadSnapshot())
	contains(t, m.after('y'), "29 students")
	if s.room.Students[0].Label == "Ann" {
		t.Error("another student was removed")
	}
}

func TestPlainLines(t *testing.T) {
	said := ""
	RunPlain(t.Context(), thirty(22, diag.English), strings.NewReader("remove ann (2)\nremove Max\nlist\nquit\n"),
		func(line i18n.Text) { said += line.String() + "\n" })
	contains(t, said, "Ann (2) is no longer in the class", `no student is called "Max"`, "away for 60 min",
		"29 students\nAnn: stuck, exercise 1, step 1 of 4 for 20 min, 0 of 22 solved, 0 hints used\n")
}

func TestStudentWhoHasSolvedTheExerciseIsNotIdle(t *testing.T) {
	results := []class.Result{{Solved: true}, {Skipped: true}, {}}
	for number, want := range []string{"idle", "solved", "idle"} {
		if got := stateText(class.Row{State: class.Idle, Number: number, Results: results}).String(); got != want {
			t.Errorf("with exercise %d open, the student is %q, want %q", number, got, want)
		}
	}
}

func TestCSVHasNoFormulas(t *testing.T) {
	cfg := thirty(2, diag.English)
	room, _ := cfg.Source.Room()
	var out strings.Builder
	if err := Export(room, cfg.Now()).WriteCSV(&out); err != nil {
		t.Fatal(err)
	}

	contains(t, out.String(), "seconds,solved,hints,e1,e2\n'=1+1;'@A1,stuck,e2,4,4,300,1,0,solved,current\n")
}
