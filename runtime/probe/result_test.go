package probe

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/measure"
)

// play returns the results of runs of a check. Some words stand for runs without a value.
func play(t *testing.T, section, values string, every time.Duration) (results []Result) {
	c := clock{now: time.Unix(1, 0)}
	c.Start(c.now, "/a", []Check{check(t, section)})
	for word := range strings.FieldsSeq(values) {
		all, special := map[string][]Measurement{"first": nil, "none": {NoRows()}}[word]
		if !special {
			all = []Measurement{Text("", word)}
		}
		err := map[string]error{"hangs": ErrTimeout, "fails": errors.New("refused")}[word]
		results = append(results, c.Measured(c.now, 1, all, err))
		c.now = c.now.Add(every)
	}

	return results
}

// PRB-30, PRB-31, PRB-32, PRB-33: runs every 10 s, and their events. ! is a failed check.
func TestNoValueIsNotAValue(t *testing.T) {
	const rest = "[EVENT rest e] Check http://h THAT "
	for _, c := range []struct{ section, values, want string }{
		{rest + "status != 200", "200 hangs", "- e=0"},
		{rest + "latency_ms > 10000", "hangs fails", "e=10001 !"},
		{rest + "latency_ms < 20000", "hangs", "!"},
		{"[EVENT exec e] Check x THAT exit != 0", "hangs", "e=124"},
		{rest + "n < 20", `first hangs 0,95 95% "" NaN 3`, "- ! ! ! ! ! e=3"},
		{rest + "n != 0", `NaN "" down`, "! ! e=down"},
		{rest + "n > 5 clear < 2", "9 NaN NaN 3", "e=9 ! ! -"},
		{rest + "n > 5 for 10s", "9 fails 9 9 fails 9", "- ! - e=9 ! -"},
		{"[EVENT nagios e on change]\nGET hosts\nNotify if n != 0", "2 fails 2 none", "e=2 ! - e-cleared="},
		{"[VALUE exec n] Check x", "5 many Inf hangs", "- ! ! !"},
	} {
		var got []string
		for _, r := range play(t, c.section, c.values, 10*second) {
			switch {
			case r.Raised && r.Event.Info != "":
				got = append(got, r.Event.Name+"="+r.Event.Value)
			case r.Failed && r.Report.Failure != "" && r.Report.Value == "":
				got = append(got, "!")
			default:
				got = append(got, "-")
			}
		}

		if strings.Join(got, " ") != c.want {
			t.Errorf("%s with %s: got %v, want %s", c.section, c.values, got, c.want)
		}
	}
}

// A fast check is reported once a second, and at once when its result changes.
func TestReportsAreLimited(t *testing.T) {
	got := ""
	for _, r := range play(t, "[EVENT exec e] Check x THAT output > 7", "first 1 2 3 4 5 8 9 fails fails 1", second/4) {
		if r.Report != nil {
			got += fmt.Sprint(r.Report.Value, r.Report.Failure, " ", r.Report.Holds, ", ")
		}
	}

	if got != "1 false, 5 false, 8 true, refused false, 1 false, " {
		t.Error(got)
	}
}

func TestSecretsAreMaskedBeforeTextsAreCut(t *testing.T) {
	secret := strings.Repeat("hidden", 100)
	m := Monitor{Mask: strings.NewReplacer(secret, "***").Replace}

	now := time.Unix(1, 0)
	m.Start(now, "/a", checks(t, "[EVENT exec e] Check x THAT output != ok\n[VALUE exec n] Check x"))
	for id := range uint64(2) {
		r := m.Measured(now, id+1, []Measurement{Text("", secret+strings.Repeat("x", 1000))}, nil)
		text := fmt.Sprint(r, *r.Report, m.Query(now, "/a", "e", second))
		if strings.Contains(text, "hidden") || len(r.Report.Value+r.Report.Failure) > maxFailureBytes+len("…") {
			t.Error(text)
		}
	}
}

// An agent that does not know the field Gauge raises nothing for such a check.
func TestGaugeOnOlderAgents(t *testing.T) {
	gauge := check(t, "[VALUE exec n] Check x")
	sent := measure.ForAgents([]measure.Check{gauge.Check})[0]
	if New(sent, 0) != gauge {
		t.Errorf("a new agent runs %+v", sent)
	}

	sent.Gauge = false
	w := Watch{Check: New(sent, 0)}
	for _, value := range []string{"0", "5", "+Inf", "text"} {
		if _, raised := w.Step(time.Unix(1, 0), Text("", value)); raised {
			t.Errorf("%s raises an event", value)
		}
	}
}
