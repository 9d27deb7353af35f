package rule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

const (
	scaleWeb = "scale Web between 2 and 6 to keep sessions at 150\n"
	office   = "at least 4 from 08:00 to 18:00 on Mon-Fri in Europe/Paris\n"
	complete = scaleWeb + office + "shrink after 2m\n"
)

// describe returns what a scale rule means, without positions.
func describe(s *Scale) string {
	if s == nil {
		return ""
	}

	text := fmt.Sprintln(s.Component.Text, s.Min, s.Max, s.Quantity.Text, s.Target, s.ShrinkAfter)
	for _, m := range s.Minimums {
		text += fmt.Sprintln(m.Count, m.From, m.To, m.Days, m.Zone)
	}

	return text
}

func TestScaleForms(t *testing.T) {
	const want = "Web 2 6 sessions 150 2m0s\n4 480 1080 [false true true true true true false] Europe/Paris\n"
	for _, text := range []string{
		complete,
		"rule \"web\"\n" + complete + "end\n",
		"RULE \"web\" " + strings.TrimSpace(complete) + " END",
		"\uFEFF# why\r\n" + strings.ReplaceAll(complete, "\n", " // note\r\n\r\n"),
		strings.ReplaceAll(complete, " ", "\u00a0"),
		strings.ReplaceAll(complete, "\n", "\r"),
		strings.NewReplacer(" to keep", " # why\n\tto keep", " on", "\non").Replace(complete),
		"Shrink After 2 min\nAT LEAST 4 FROM 8:00 TO 18:00 ON monday - WED, thu,Fri IN Europe/Paris\n" +
			"\tSCALE  Web /* a */ BETWEEN 2 AND 6 TO KEEP sessions AT 1.5e2",
	} {
		f := Parse("rules.autonomic/web.drl", text)
		if got := describe(f.Rule.Scale); got != want || len(f.Problems) > 0 || f.Rule.Name.Text != "web" {
			t.Errorf("%q: rule %q is %s%v", text, f.Rule.Name.Text, got, f.Problems)
		}
		law(t, text)
	}

	if f := Parse("r.drl", "rule \"scale\"\nwhen\nscale\nthen\nscale\nend"); f.Rule.Scale != nil || !f.Loadable() {
		t.Errorf("an event and a command may be called scale: %+v", f)
	}
}

// slip is a mistake: a replacement in a valid text, the words that its finding marks, and its fix if it has one.
type slip struct{ right, wrong, marked, reason, fix string }

func (c slip) test(t *testing.T, valid string) {
	t.Helper()

	text := strings.Replace(valid, c.right, c.wrong, 1)
	law(t, text)

	found := withoutHints(text)
	if len(found) != 1 {
		t.Errorf("%q: got %v", c.wrong, found)
		return
	}

	p := found[0]
	fix := ""
	for _, f := range p.Fixes {
		fix = f.Edits[0].With
		if left := withoutHints(source.Apply(text, f.Edits)); len(left) > 0 {
			t.Errorf("%q: the fix leaves %v", c.wrong, left)
		}
	}

	if marked := p.Place.Span.Of(text); marked != c.marked ||
		fix != c.fix || !strings.Contains(p.Reason.String(), c.reason) {
		t.Errorf("%q: marks %q, says %q, proposes %q", c.wrong, marked, p.Reason, fix)
	}
}

var scaleSlips = []slip{
	{"scale", "scael", "scael", `expected "scale"`, "scale"},
	{"Web ", "", "between", "component is missing", ""},
	{"Web", `"Web"`, `"Web"`, "without quotes", "Web"},
	{"between 2 and 6", "from 2 to 6", "from 2 to 6", "expected", "between 2 and 6"},
	{"2 and 6", "2-6", "between 2-6", "expected", "between 2 and 6"},
	{"between", "betwen", "betwen", `expected "between"`, "between"},
	{"2 and 6", "6 and 2", "6 and 2", "minimum 6 is above the maximum 2", "2 and 6"},
	{"2 and", "0 and", "0", "1 or more", "1"},
	{"2 and", "two and", "two", "whole number", ""},
	{"and 6", "and 99999999999", "99999999999", "whole number", ""},
	{"sessions ", "", "at", "value is missing", ""},
	{"at 150", "below 150", "below", `expected "at"`, "at"},
	{" 150", "", "at", "ends too early", ""},
	{"150", "80%", "80%", "unit of the probe", "80"},
	{"150", "80 %", "80 %", "unit of the probe", "80"},
	{"150", "0,8", "0,8", "comma", "0.8"},
	{"150", "1,500", "1,500", "comma", ""},
	{"150", "1 500", "500", "not expected", ""},
	{"150", "200ms", "200ms", "without a unit", ""},
	{"150", "NaN", "NaN", "expected a number", ""},
	{"150", "0", "0", "above 0", ""},
	{"150", "-1", "-1", "above 0", ""},
	{"least 4", "least 7", "7", "above the maximum 6", ""},
	{"least 4", "least 1", "1", "can only raise", ""},
	{"least 4", "least 4 Web", "Web from", `expected "from"`, "from"},
	{"08:00", "8h", "8h", "time of day", "08:00"},
	{"08:00", "8h30", "8h30", "time of day", "08:30"},
	{"08:00", "8am", "8am", "time of day", "08:00"},
	{"08:00", "12am", "12am", "time of day", "00:00"},
	{"18:00", "6:00 PM", "6:00 PM", "time of day", "18:00"},
	{"18:00", "6", "6", "time of day", ""},
	{"18:00", "18", "18", "time of day", "18:00"},
	{"00 to ", "00-", "08:00-18:00", "expected", "08:00 to 18:00"},
	{"sessions", "mean sessions", "mean sessions", "expected", "sessions"},
	{"18:00", "24:01", "24:01", "time of day", ""},
	{"18:00", "18:60", "18:60", "time of day", ""},
	{"Mon-Fri", "Lun-Ven", "Lun-Ven", `not "Lun"`, ""},
	{"Mon-Fri", "Mon-Firday", "Mon-Firday", `not "Firday"`, "Mon-Friday"},
	{"Mon-Fri", "weekdays", "weekdays", "days such as", "Mon-Fri"},
	{"Mon-Fri", "Mon to Fri", "Mon to Fri", "days such as", "Mon-Fri"},
	{"Europe/Paris", "paris", "paris", "not a time zone", "Europe/Paris"},
	{"Europe/Paris", "Mars/Base", "Mars/Base", "not a time zone", ""},
	{"2m", "2", "2", "needs a unit", ""},
	{"2m", "0s", "0s", "above 0", ""},
	{"shrink after 2m", "scale Db", "scale Db", "its own file", ""},
	{"shrink after 2m", "sleep period is 2m", "sleep period is 2m", `"shrink after"`, ""},
	{"shrink after 2m", "when\nbusy\nthen\ngrow", "when", "no events", ""},
	{"scale", "rule \"r\"\nscale", "2m", `"end" must follow`, ""},
}

func TestScaleSlips(t *testing.T) {
	for _, c := range scaleSlips {
		c.test(t, complete)
	}
}

// In Paris, the clock goes from 2:00 to 3:00 on 28 March 2027, and from 3:00 back to 2:00 on 31 October. In New York,
// it goes forward on 14 March and back, from 2:00 to 1:00, on 7 November. All times of the table are in UTC.
func TestMinimumsByTimeOfDay(t *testing.T) {
	const paris, newYork = " in Europe/Paris", " in America/New_York"
	for _, c := range []struct{ lines, start, want string }{
		{"08:00 to 18:00 on Mon-Fri" + paris, "01-01", "01-01 07:00=4, 01-01 17:00=2, 01-04 07:00=4"},
		{"22:00 to 06:00 on Fri", "01-02", "01-02 06:00=2, 01-08 22:00=4, 01-09 06:00=2"},
		{"00:00 to 24:00 on Sat-Mon", "01-01", "01-02 00:00=4, 01-05 00:00=2"},
		{"08:00 to 18:00\nat least 6 from 12:00 to 20:00", "01-01", "01-01 08:00=4, 01-01 12:00=6, 01-01 20:00=2"},
		{"22:00 to 06:00 on Sat" + paris, "03-27", "03-27 21:00=4, 03-28 04:00=2"},
		{"22:00 to 06:00 on Sat" + paris, "10-30", "10-30 20:00=4, 10-31 05:00=2"},
		{"02:30 to 05:00" + paris, "03-28", "03-28 01:30=4, 03-28 03:00=2, 03-29 00:30=4"},
		{"02:30 to 05:00" + newYork, "03-14", "03-14 07:30=4, 03-14 09:00=2, 03-15 06:30=4"},
		{"02:30 to 05:00" + paris, "10-31", "10-31 00:30=4, 10-31 04:00=2, 11-01 01:30=4"},
		{"01:30 to 05:00" + newYork, "11-07", "11-07 05:30=4, 11-07 10:00=2, 11-08 06:30=4"},
	} {
		s := Parse("r.drl", scaleWeb+"at least 4 from "+c.lines).Rule.Scale
		now, _ := time.Parse(time.DateOnly, "2027-"+c.start)
		var got []string
		for len(got) <= strings.Count(c.want, ",") {
			minimum := s.Least(now)

			next := s.NextChange(now)
			if !next.After(now) {
				t.Fatalf("%s: after %s comes %s", c.lines, now, next)
			}

			for ; now.Before(next); now = now.Add(15 * time.Minute) {
				if s.Least(now) != minimum {
					t.Fatalf("%s: the minimum changes at %s, before %s", c.lines, now, next)
				}
			}

			if s.Least(next) != minimum {
				got = append(got, fmt.Sprint(next.Format("01-02 15:04="), s.Least(next)))
			}
		}

		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.lines, got, c.want)
		}
	}
}

func TestMinimumWithoutZoneHasThatOfTheCaller(t *testing.T) {
	s := Parse("r.drl", scaleWeb+"at least 4 from 08:00 to 09:00").Rule.Scale
	now := time.Date(2027, 1, 1, 8, 30, 0, 0, time.FixedZone("here", -3*3600))
	if s.Least(now) != 4 || s.Least(now.UTC()) != 2 {
		t.Errorf("got %d here and %d in UTC", s.Least(now), s.Least(now.UTC()))
	}

	if next := Parse("r.drl", scaleWeb).Rule.Scale.NextChange(now); !next.IsZero() {
		t.Errorf("a rule without minimums changes at %s", next)
	}
}

// RUL-9.
func TestParameters(t *testing.T) {
	for commands, want := range map[string]string{
		"a; b WITH n = 1, to=x, y; c":                `["a" "b" "c"] [map[] map[n:1 to:x, y] map[]]`,
		"start with care":                            `["start with care"] []`,
		"start with care with n=1 # why":             `["start with care"] [map[n:1]]`,
		"a with url=http://h/#top, f=/log/* // why":  `["a"] [map[f:/log/* url:http://h/#top]]`,
		`a with room=the \#ops room;b//why with n=1`: `["a" "b"] [map[room:the #ops room] map[]]`,
		"a with at=the end":                          `["a"] [map[at:the end]]`,
	} {
		text := "rule \"r\" when e then\n" + commands + "\nend"
		f := Parse("r.drl", text)
		if got := fmt.Sprintf("%q %v", wordTexts(f.Rule.Commands), f.Rule.Parameters); got != want || !f.Loadable() {
			t.Errorf("%s: got %s, %v", commands, got, f.Problems)
		}
		law(t, text)
	}
}

func TestConditionAndParameterSlips(t *testing.T) {
	const event = "mean sessions of Web > 200"
	for _, c := range []slip{
		{"mean", "average", "average", `expected "mean"`, "mean"},
		{"mean ", "", "sessions", `"mean", "max" or "min"`, ""},
		{"of Web ", "", ">", `expected "of"`, ""},
		{"Web ", "", ">", "component is missing", ""},
		{" > ", ">=", "Web>=200", "blanks around >=", "Web >= 200"},
		{">", "=>", "=>", "expected >", ">="},
		{">", "==", "==", "expected >", ""},
		{" > 200", "", "Web", "ends too early", ""},
		{"200", "80%", "80%", "unit of the probe", "80"},
		{"200", "200 for 5m", "for 5m", "not expected", ""},
		{event, "all @problem", "@problem", "event of a probe", ""},
		{event, "all Web idle", "idle", `"all idle"`, ""},
		{event, "every idle", "every", `expected "all"`, "all"},
		{"grow", "@repair with n=1", "n=1", "takes none", ""},
		{"grow", "grow with n=1, n=2", "n", "twice", ""},
		{"grow", "grow with n=$(EVENT_INSTANC)", "$(EVENT_INSTANC)", "no value here", "$(EVENT_INSTANCE)"},
	} {
		c.test(t, "rule \"r\"\nsleep period is 1\nwhen\n"+event+"\nthen\ngrow\nend\n")
	}
}

// withoutHints returns the warnings and severe findings of a text.
func withoutHints(text string) []diag.Problem {
	return slices.DeleteFunc(Parse("r.drl", text).Problems, func(p diag.Problem) bool { return p.Level() == diag.Hint })
}

// addScaleSeeds adds scale rules, conditions and parameters to the seeds of a fuzz target.
func addScaleSeeds(f *testing.F) {
	for _, c := range scaleSlips {
		f.Add(strings.Replace(complete, c.right, c.wrong, 1))
	}

	f.Add(complete + "/* a")
	f.Add("rule \"r\" " + complete + "end # a")
	f.Add("rule \"r\" when all idle or max n of A >= 1 then c with a=http://b/*, d=$(EVENT_NAME) /* e */; f end")
}
