package probe

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/probe"
)

// check returns the check of the only section of a text.
func check(t testing.TB, text string) Check {
	t.Helper()
	f := probe.Parse("App.measures", text, nil)
	if len(f.Checks()) != 1 {
		t.Fatalf("%s: %+v", text, f.Problems)
	}
	return New(f.Checks()[0], 0)
}

// AU-4: periods and timeouts, of the agent and of the section.
func TestDefaults(t *testing.T) {
	f := probe.Parse("App.measures", "[EVENT docker a]\n[EVENT docker b every 5s timeout 2s]", nil)
	for _, c := range []struct {
		every time.Duration
		want  string
	}{{0, "20s 10s, 5s 2s"}, {time.Minute, "1m0s 10s, 5s 2s"}} {
		a := New(f.Checks()[0], c.every)
		b := New(f.Checks()[1], c.every)
		if got := fmt.Sprintf("%s %s, %s %s", a.Every, a.Timeout, b.Every, b.Timeout); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

// A load curve with one value every 10 s, and the events that it raises.
func TestSteps(t *testing.T) {
	for _, c := range []struct{ name, header, condition, values, want string }{
		{"AU-4 at each polling", "", "n > 200", "100 250 250 150 250", "- busy busy - busy"},
		{"the threshold itself", "", "n >= 200", "199.9 200", "- busy"},
		{"for a duration", "", "n > 200 for 20s", "250 250 100 250 250 250 250", "- - - - - busy busy"},
		{"clear has its own threshold", "", "n > 200 clear < 150", "160 250 160 150 149 160", "- busy busy busy - -"},
		{
			"for below the threshold starts again",
			"",
			"n > 200 clear < 150 for 10s",
			"250 160 250 250 160",
			"- - - busy busy",
		},
		{"on change", " on change", "n > 200", "100 250 250 150 150 250", "- busy - busy-cleared - busy"},
		{
			"on change, both thresholds, a duration",
			" on change",
			"n > 200 clear < 150 for 10s",
			"250 250 160 100 250 100",
			"- busy - busy-cleared - -",
		},
		{"texts are equal or different", "", "n = up", `up "up" down 5`, "busy busy - -"},
		{"texts have no size", "", "n > 5", "many 6", "- busy"},
		{"numbers are equal", "", "n == 200", "200.0 2e2 201", "busy busy -"},
		{"different", "", "n != 200", "200.0 201 down", "- busy busy"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := Watch{Check: check(t, "[EVENT rest busy"+c.header+"]\nCheck http://h THAT "+c.condition)}
			now := time.Unix(1000, 0)
			var got []string
			for v := range strings.FieldsSeq(c.values) {
				e, raised := w.Step(now, Text("n", v))
				if !raised {
					e.Name = "-"
				} else if e.Value != strings.Trim(v, `"`) {
					t.Errorf("the value is %s, want %s", e.Value, v)
				}

				got = append(got, e.Name)
				now = now.Add(10 * time.Second)
			}

			if s := strings.Join(got, " "); s != c.want {
				t.Errorf("%s\ngot  %s\nwant %s", c.values, s, c.want)
			}
		})
	}
}

// The simulator has a name and a number, and no network.
func TestNumbersOfLoadCurves(t *testing.T) {
	w := Watch{Check: check(t, "[EVENT rest busy]\nCheck http://h THAT sessions > 200")}
	if _, raised := w.Step(time.Time{}, Number("requests", 250)); raised {
		t.Error("another quantity raised the event")
	}

	if e, raised := w.Step(time.Time{}, Number("sessions", 250)); !raised || e != (Event{Name: "busy", Value: "250"}) {
		t.Errorf("got %+v, %v", e, raised)
	}

	for text, n := range map[string]float64{
		"[EVENT file e]\n/x":                      1,
		"[EVENT file e]\nNotify if not exists /x": 0,
		"[EVENT docker e]":                        0,
		"[EVENT nagios e]\nGET hosts":             1,
		"[EVENT tcp e]\nCheck h:1 THAT refuses":   1,
		"[EVENT log e]\nCheck x THAT ERROR":       3,
	} {
		w := Watch{Check: check(t, text)}
		if _, raised := w.Step(time.Time{}, Number(w.Check.Name, 1-min(n, 1))); raised {
			t.Errorf("%s: raised", text)
		}

		if _, raised := w.Step(time.Time{}, Number(w.Check.Name, n)); !raised {
			t.Errorf("%s: not raised", text)
		}
	}
}

// A changed section starts anew; the same one continues (AU-4: files are read again at each run).
func TestUse(t *testing.T) {
	one := check(t, "[EVENT rest e on change]\nCheck http://h THAT n > 1")
	other := check(t, "[EVENT rest e on change]\nCheck http://h THAT n > 2")
	w := Watch{Check: one}
	w.Step(time.Unix(1, 0), Number("n", 5))
	w.Use(one)
	if !w.Raised {
		t.Error("the same check lost its state")
	}

	w.Pause()
	if !w.Raised || !w.Since.IsZero() {
		t.Errorf("after a pause: %+v", w)
	}

	w.Use(other)
	if w.Raised || w.Check != other {
		t.Errorf("the new check has a state: %+v", w)
	}
}

func TestForemost(t *testing.T) {
	for condition, want := range map[string]string{
		"n > 5":  "9",
		"n <= 5": "1",
		"n = 3":  "3",
		"n != 1": "9",
		"n = 4":  "1",
	} {
		c := check(t, "[EVENT nagios e]\nGET hosts\nNotify if "+condition)
		all := []Measurement{Text("", "1"), Text("", "9"), Text("", "x"), Text("", "3")}
		if m, ok := c.Foremost(all); !ok || m.Value() != want {
			t.Errorf("%s: got %s, want %s", condition, m.Value(), want)
		}
	}

	if _, ok := new(Check).Foremost(nil); ok {
		t.Error("found a measurement among none")
	}
}

func BenchmarkStep(b *testing.B) {
	w := Watch{Check: check(b, "[EVENT rest busy]\nCheck http://h THAT sessions > 200 clear < 150 for 30s")}
	b.ReportAllocs()

	now := time.Unix(0, 0)
	for b.Loop() {
		now = now.Add(time.Second)
		w.Step(now, Number("sessions", 100))
	}
}

// PRB-24: a healthy instance raises no event because its exit code differs from a text.
func TestANumberIsNotComparedWithAText(t *testing.T) {
	for text, want := range map[string]bool{"exit != {{ good }}": false, "exit != 1": true, "output != OK": true} {
		w := Watch{Check: check(t, "[EVENT exec sick]\nCheck true THAT "+text)}
		if _, raised := w.Step(time.Unix(1, 0), Number("", 0)); raised != want {
			t.Errorf("%s: raised is %v", text, raised)
		}
	}
}
