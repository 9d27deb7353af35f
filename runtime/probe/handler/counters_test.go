package handler

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/measure"
)

// PRB-26: pages that follow each other after 20 s, and their values. - is no value yet, ! a failure.
func TestCounters(t *testing.T) {
	for _, c := range []struct{ quantity, pages, want string }{
		{"rate(n)", "n 900|n 940|n 940|n 20", "- 2 0 1"},
		{"rate(n[40s])", "n 0|n 40|n 40|n 40", "- 2 1 0"},
		{"rate(n)", "n 900|n NaN|other 1|n 960", "- ! ! 1"},
		{"increase(n[1m])", "n 5|n 6|n 8|n 8|n 8", "- - - 3 2"},
		{"increase(n[1m]) > 2", "n 5|n 6|n 8", "- 1 3"},
		{"increase(n[10s])", "n 0|n 8", "- 4"},
		{`increase(n{c="5"})`, `# TYPE n counter|n{c="2"} 9|n{c="5"} 3`, "- 0 3"},
		{`rate(n{typo="5"})`, `n{c="5"} 3`, "!"},
		{"sum(rate(n))", `n{c="2"} 100;n{c="5"} 100|n{c="2"} 200;n{c="5"} 20`, "- 6"},
		{`rate(n{c="5"}[1m])`, `n{c="5"} 900|n{c="5"} 900|n{c="2"} 1|n{c="5"} 960`, "- 0 0 1"},
		{"n", `n{c="2"} 1|n{c="2"} 1;n{c="5"} 1|n +Inf`, "1 ! !"},
	} {
		kind := "VALUE"
		if strings.Contains(c.quantity, ">") {
			kind = "EVENT"
		}

		s := check(t, Instance{}, "[%s prometheus e] Check http://h THAT %s", kind, c.quantity)
		wanted, _, _ := measure.ParseMetric(s.Check.Name)
		m := metric{Metric: wanted, check: &s.Check, counters: counters{window: wanted.Window}}
		var got []string
		for i, page := range strings.Split(strings.ReplaceAll(c.pages, ";", "\n"), "|") {
			switch value, ok, err := s.Check.Select(m.measure(time.Unix(int64(20*i), 0), strings.NewReader(page))); {
			case err != nil:
				got = append(got, "!")
			case !ok:
				got = append(got, "-")
			default:
				got = append(got, value.Value())
			}
		}

		if strings.Join(got, " ") != c.want {
			t.Errorf("%s of %s: got %v, want %s", c.quantity, c.pages, got, c.want)
		}
	}
}

func TestLongWindowKeepsFewPeriods(t *testing.T) {
	c := counters{window: 10 * time.Minute}
	for i := range int64(1500) {
		growth, took := c.add(time.Unix(i, 0), map[string]float64{"": float64(i)})
		if growth[""] != took.Seconds() || took > c.window || len(c.periods) > maxPeriods {
			t.Fatalf("%v in %v, %d periods", growth, took, len(c.periods))
		}
	}
}

// No answer of a server makes an agent panic.
func FuzzAnswers(f *testing.F) {
	f.Add("200           9\n[[1,[2]]]", "1")
	f.Add(`[{"a.b": {"c": null}}]`, "[0].a.b.c")
	f.Add("# TYPE n counter\nn{a=\"\\n\"} 1\n", `sum(rate(n{a!~"b"}[1m]))`)

	f.Fuzz(func(_ *testing.T, text, name string) {
		_, _ = findValue(text, name)
		rows, _ := livestatusRows(text)
		_, _ = columnValues(name, nil, rows)
		m, _, _ := measure.ParseMetric(name)
		_, _, _ = readSamples(strings.NewReader(text), m.Name)
	})
}
