package probe

import (
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/measure"
)

// PRB-20 to PRB-23 and the extensions: what a valid section asks for.
func TestMeasures(t *testing.T) {
	second := time.Second
	for _, c := range []struct {
		text string
		want Measure
	}{
		{
			"[EVENT file e every 5s timeout 2s]\n/a b",
			Measure{Source: "/a b", Condition: Condition{Name: measure.Exists}, Every: 5 * second, Timeout: 2 * second},
		},
		{
			"[EVENT file e on change]\ndelete if exists /tmp/x",
			Measure{Source: "/tmp/x", Delete: true, Condition: Condition{Name: measure.Exists}, OnChange: true},
		},
		{
			"[EVENT file e]\nNotify if not exists x",
			Measure{Source: "x", Condition: Condition{Name: measure.Exists, Comparison: isFalsy}},
		},
		{
			"[EVENT docker e for 1m]",
			Measure{Condition: Condition{Name: measure.Running, Comparison: isFalsy, For: time.Minute}},
		},
		{"[EVENT rest e]\nCheck https://h/x insecure THAT a[0].b >= 5 for 30s every 5s", Measure{
			Source: "https://h/x", Insecure: true, Every: 5 * second,
			Condition: Condition{Name: "a[0].b", Comparison: Comparison{Operator: ">=", Value: "5"}, For: 30 * second},
		}},
		{"[EVENT rest e for 9s]\nCheck http://h THAT a = \"waiting for 10s\"", Measure{
			Source: "http://h",
			Condition: Condition{
				Name:       "a",
				Comparison: Comparison{Operator: "=", Value: "waiting for 10s"},
				For:        9 * second,
			},
		}},
		{"[EVENT rest e]\nCheck http://h THAT sessions > 200 clear < 150", Measure{
			Source: "http://h",
			Condition: Condition{
				Name:       "sessions",
				Comparison: Comparison{Operator: ">", Value: "200"},
				Clear:      Comparison{Operator: "<", Value: "150"},
			},
		}},
		{
			"[EVENT nagios e]\nGET hosts\nColumns: name",
			Measure{
				Source:    "localhost:50000",
				Query:     "GET hosts\nColumns: name\n",
				Condition: Condition{Name: measure.Answers},
			},
		},
		{"[EVENT nagios e]\nNagios configuration at tcp://h\nGET hosts\nNotify if state > 1", Measure{
			Source:    "h:50000",
			Query:     "GET hosts\n",
			Condition: Condition{Name: "state", Comparison: Comparison{Operator: ">", Value: "1"}},
		}},
		{"[EVENT log e]\nCheck /var/log/x THAT \"status = 5..\" >= 3 within 1m", Measure{
			Source: "/var/log/x",
			Condition: Condition{
				Name:       "status = 5..",
				Comparison: Comparison{Operator: ">=", Value: "3"},
				Within:     time.Minute,
			},
		}},
		{
			"[EVENT log e]\nCheck x THAT connection refused FOR 1m",
			Measure{Source: "x", Condition: Condition{Name: "connection refused", For: time.Minute}},
		},
		{
			"[EVENT tcp e]\nCheck [::1]:80 THAT refuses",
			Measure{Source: "[::1]:80", Condition: Condition{Name: "refuses"}},
		},
		{
			"[EVENT system e]\nCheck disk /var THAT value > 90",
			Measure{
				Source:    "disk /var",
				Condition: Condition{Name: "value", Comparison: Comparison{Operator: ">", Value: "90"}},
			},
		},
	} {
		f := Parse("App.measures", c.text, nil)
		if s := f.Sections[0]; !s.Valid || s.Measure != c.want {
			t.Errorf("%s\ngot  %+v, valid: %v\nwant %+v", c.text, s.Measure, s.Valid, c.want)
		}
	}
}

// What could never be measured, or would raise and end an event at once, is a mistake.
func TestConditionsThatCannotHold(t *testing.T) {
	for _, content := range []string{
		"[EVENT tcp e]\nCheck h:1 THAT answers", "[EVENT tcp e]\nCheck h THAT connects",
		"[EVENT process e]\nCheck java THAT cpu > much",
		"[EVENT system e]\nCheck weather THAT value > 1",
		"[EVENT log e]\nCheck x THAT a( > 1", "[EVENT exec e]\nCheck x THAT exit >",
		"[EVENT exec e]\nCheck x THAT exit > 5 within 1m",
		"[EVENT exec e]\nCheck x THAT for 10s", "[EVENT prometheus e]\nCheck page THAT a > 1",
		"[EVENT rest e]\nCheck http://h THAT a > 5 clear < 6", "[EVENT rest e]\nCheck http://h THAT a > 5 clear > 4",
		"[EVENT rest e]\nCheck http://h THAT a >= 5 clear <= 5",
		"[EVENT rest e]\nCheck http://h THAT a = 5 clear < 5", "[EVENT rest e]\nCheck http://h THAT a.",
		"[EVENT rest e]\nCheck http://h:/x THAT a > 1", "[EVENT prometheus e]\nCheck http://:80/x THAT a > 1",
	} {
		if s := Parse("App.measures", content, nil).Sections[0]; s.Valid {
			t.Errorf("%s is valid: %+v", content, s.Measure)
		}
	}
}

func TestEventsOfASection(t *testing.T) {
	f := Parse("App.measures", "[EVENT docker down on change]\n[EVENT docker gone]", nil)
	if got := fmt.Sprint(f.Sections[0].Events(), f.Sections[1].Events()); got != "[down down-cleared] [gone]" {
		t.Error(got)
	}
}
