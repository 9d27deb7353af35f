package probe

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// LC-162: only a recent value of the present start counts.
func TestQuery(t *testing.T) {
	c := clock{now: time.Unix(1, 0)}

	list := checks(t, "[EVENT rest errors]\nCheck http://localhost/ THAT failed > 2\n")
	measure := func(n float64) { c.Measured(c.now, 1, []Measurement{Number("failed", n)}, nil) }
	fail := func() { c.Measured(c.now, 1, nil, errors.New("refused")) }
	start := func() { c.Start(c.now, "/a", list) }
	for k, step := range []struct {
		do   func()
		want Reading
	}{
		{func() { c.Start(c.now, "/a", nil) }, Reading{Reason: "it has no check for the event errors"}},
		{start, Reading{Reason: "the check has given no value yet"}},
		{fail, Reading{Reason: "the check failed: refused"}},
		{func() { measure(0) }, Reading{true, false, "failed is 0 (raised if > 2)"}},
		{start, Reading{true, false, "failed is 0 (raised if > 2)"}},
		{
			func() { c.now = c.now.Add(6 * second) },
			Reading{Reason: "the check has given no value for 5s; it runs every 20s"},
		},
		{func() {
			measure(0)
			fail()
		}, Reading{Reason: "the check failed: refused"}},
		{func() { measure(3) }, Reading{true, true, "failed is 3 (raised if > 2)"}},
		{fail, Reading{true, true, "failed is 3 (raised if > 2)"}},
		{func() {
			c.Stop("/a")
			start()
		}, Reading{Reason: "the check has given no value yet"}},
	} {
		step.do()
		if got := c.Query(c.now, "/a", "errors", 5*second); fmt.Sprint(got) != fmt.Sprint(step.want) {
			t.Errorf("step %d: got %+v, want %+v", k, got, step.want)
		}
	}
}

func TestCombine(t *testing.T) {
	none := Reading{Reason: "none"}
	good := Reading{Measured: true}
	bad := Reading{Measured: true, Holds: true}
	for want, all := range map[Reading][]Reading{none: {none}, good: {none, good, none}, bad: {good, bad, good, none}} {
		if got := Combine("e", all); got != want {
			t.Errorf("%v: got %v", all, got)
		}
	}
}
