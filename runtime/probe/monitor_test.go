package probe

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/probe"
)

// checks returns the checks of a probe file.
func checks(t testing.TB, text string) (list []Check) {
	t.Helper()
	for _, c := range probe.Parse("App.measures", text, nil).Checks() {
		list = append(list, New(c, 0))
	}
	return list
}

// clock is a monitor with its time.
type clock struct {
	Monitor
	now time.Time
}

// due says which events have a check to run now, and when the next ones follow.
func (c *clock) due() string {
	runs, next := c.Due(c.now)
	var names []string
	for _, r := range runs {
		names = append(names, fmt.Sprint(r.Instance, " ", r.Check.Event, " ", r.ID))
	}

	if next.IsZero() {
		return strings.Join(names, ", ")
	}

	return strings.Join(names, ", ") + " | " + next.Sub(c.now).String()
}

func (c *clock) wants(t *testing.T, after time.Duration, want string) {
	t.Helper()
	c.now = c.now.Add(after)
	if got := c.due(); got != want {
		t.Errorf("at %v: %q, want %q", c.now.Unix(), got, want)
	}
}

const second = time.Second

// AU-4: checks run in their periods. One that has not returned is left out, and the others go on.
func TestDue(t *testing.T) {
	c := clock{now: time.Unix(0, 0)}
	c.wants(t, 0, "")
	c.Start(c.now, "/vm", checks(t, "[EVENT file a every 10s]\n/x\n[EVENT file b every 3s]\n/x"))
	c.wants(t, 0, "/vm a 1, /vm b 2 | 3s")
	c.Returned(2)
	c.wants(t, 3*second, "/vm b 2 | 3s")
	c.wants(t, 3*second, " | 3s") // b has not returned
	c.Returned(2)
	c.wants(t, 3*second, "/vm b 2 | 1s")
	c.Returned(1)
	c.wants(t, second, "/vm a 1 | 2s")
	c.Returned(1)
	c.Returned(2)
	c.wants(t, 100*second, "/vm a 1, /vm b 2 | 3s") // the machine slept: there is one run, not many
}

// Checks run only while their instance is started. One that has not changed continues.
func TestStartAndStop(t *testing.T) {
	c := clock{now: time.Unix(0, 0)}
	c.Start(c.now, "/vm", checks(t, "[EVENT file a]\n/x"))
	c.Start(c.now, "/vm/s", checks(t, "[EVENT file b on change]\n/x\n[EVENT file c]\n/x"))
	c.wants(t, 0, "/vm a 1, /vm/s b 2, /vm/s c 3 | 20s")
	if r := c.Measured(c.now, 2, []Measurement{Number("", 1)}, nil); !r.Raised {
		t.Error("b is not raised")
	}

	c.Stop("/vm/s")
	if r := c.Measured(c.now, 3, []Measurement{Number("", 1)}, nil); r.Raised || r.Note != "" || c.Runs(3) {
		t.Errorf("a stopped check: %+v", r)
	}

	c.wants(t, 20*second, " | 20s") // a has not returned
	c.Returned(1)
	c.Start(c.now, "/vm/s", checks(t, "[EVENT file b on change]\n/x\n[EVENT file d]\n/x"))
	c.wants(t, second, "/vm/s b 4, /vm/s d 5 | 19s")
	if r := c.Measured(c.now, 4, []Measurement{Number("", 0)}, nil); r.Event.Name != "b-cleared" {
		t.Errorf("b was raised before the instance stopped, and is not cleared: %+v", r)
	}

	c.Start(c.now, "/vm/s", checks(t, "[EVENT file d]\n/x"))
	if !c.Runs(5) || c.Runs(4) {
		t.Error("a change of one section concerns another")
	}

	c.Start(c.now, "/vm", nil)
	c.Start(c.now, "/vm/s", nil)
	c.wants(t, 100*second, "")
}

// Users are told what is new about a check: a failure once, another result, and from time to time another value.
func TestNotes(t *testing.T) {
	c := clock{now: time.Unix(0, 0)}
	c.Start(c.now, "/vm", checks(t, "[EVENT rest busy]\nCheck http://h THAT load > 5 for 20s"))

	broken := errors.New("refused")
	for _, step := range []struct {
		value any
		want  string
	}{
		{broken, "rest busy: the check failed: refused"},
		{broken, ""},
		{errors.New("timeout"), "rest busy: the check failed: timeout"},
		{3, "rest busy: load is 3, no event (raised if > 5 for 20s)"},
		{4, ""},
		{7, "rest busy: load is 7, no event yet (raised if > 5 for 20s)"},
		{8, ""},
		{9, "rest busy: load is 9, event raised"},
		{9, ""},
		{nil, "rest busy: no value yet"},
		{1, "rest busy: load is 1, no event (raised if > 5 for 20s)"},
	} {
		c.now = c.now.Add(10 * second)
		var all []Measurement
		err, _ := step.value.(error)

		if n, ok := step.value.(int); ok {
			all = []Measurement{Number("", float64(n))}
		}

		if r := c.Measured(c.now, 1, all, err); r.Note != step.want || r.Failed != (err != nil) {
			t.Errorf("%v: %+v, want %q", step.value, r, step.want)
		}
	}

	later := c.now.Add(noteInterval)
	if r := c.Measured(later, 1, []Measurement{Text("", "2")}, nil); !strings.Contains(r.Note, "load is 2,") {
		t.Errorf("another value: %+v", r)
	}

	r := c.Measured(later, 1, []Measurement{Text("", "2\nmore")}, nil)
	if !strings.Contains(r.Note, "load is not a number: 2…") {
		t.Errorf("later: %+v", r)
	}
}
