package rollout_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
)

const everyLine = `at least 2 Web
at most 150% Web
never old Worker with new Worker
never new Web without Schema
roll Web by 25%
surge Web by 1
canary Web at 0%, 5%, 3, 4
watch Web for 1h30m unless errors
watch Web for 10s
blue-green Shop
never Old with New
`

// meaning returns the valid lines of a text.
func meaning(text string) string {
	var b strings.Builder
	for _, l := range rollout.Of([]model.Script{{Name: model.RolloutFile, Text: text}}) {
		fmt.Fprintln(&b, l)
	}
	return b.String()
}

func TestSpellingsMeanTheSame(t *testing.T) {
	for _, pair := range [][2]string{
		{"", ""},
		{"\n", "\r\n"},
		{"\n", " # why\r"},
		{"\n", "#\n\n\t"},
		{" ", " \t"},
		{" ", "\u00a0"},
		{"%", "\u202f%"},
		{", ", ","},
		{"at least", "\uFEFFAt LEAST"},
		{"Web", "W\u200beb\u200b"},
		{"1h30m", "1 hour 30 minutes"},
	} {
		text := strings.ReplaceAll(everyLine, pair[0], pair[1])
		got := meaning(text)
		found := rollout.Parse("f", text).Problems
		if got != everyLine || found != nil {
			t.Errorf("%q: %v\n%s", pair, found, got)
		}
	}
}

var mistakes = []struct{ text, at, reason, fixed string }{
	{"atleast 2 Web", "atleast", "a line starts", "at least 2 Web"},
	{"max: 2 Web", "max:", "a line starts", "at most 2 Web"},
	{"blue green Web", "blue", "a line starts", "blue-green Web"},
	{"blue–green Web", "blue–green", "a line starts", "blue-green Web"},
	{"cannary Web at 5% # why", "cannary", "a line starts", "canary Web at 5% # why"},
	{"// why", "//", "a line starts", "# // why"},
	{"roll Web by 1 // why", "//", "end of the line", "roll Web by 1 # why"},
	{"at leats 2 Web", "leats", `"least" or "most"`, "at least 2 Web"},
	{"at least 2 Web;", "Web;", "name of a component", "at least 2 Web"},
	{"at least 2 “Web”", "“Web”", "name of a component", "at least 2 Web"},
	{"at least 2 instances of Web", "of", "end of the line", "at least 2 Web"},
	{"at least Web 50%", "Web", "whole number", "at least 50% Web"},
	{"at least 2", "2", "name of a component", ""},
	{"at least 2 /vm/web", "/vm/web", "name of a component", ""},
	{"at least 2 new Web", "new", "can only follow", ""},
	{"at least -1 Web", "-1", "from 0 to 100000", ""},
	{"at most 99999999999999999999 Web", "99999999999999999999", "from 0 to 100000", ""},
	{"never A and B", "and", `"with" or "without"`, ""},
	{"never A with new", "new", "name of a component", ""},
	{"surge Web 1", "1", `"by"`, "surge Web by 1"},
	{"roll Web by 0", "0", "from 1 to", ""},
	{"canary Web at 5% 20% then 50%", "20", `","`, "canary Web at 5%, 20%, 50%"},
	{"canary Web at 0.5%", "0.5", "whole number", ""},
	{"canary Web at 2,5%", "2", "whole number", ""},
	{"canary Web at 50%, 5%", "5", "5% comes after 50%", ""},
	{"canary Web at 100%, 3", "3", "must rise", ""},
	{"canary Web at 1, 0%", "0", "must rise", ""},
	{"canary Web at 101%", "101", "from 0 to 100", ""},
	{"canary Web at 1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21", "21", "at most 20 stages", ""},
	{"watch Web for 30", "30", "with a unit", ""},
	{"watch Web for 8d", "8d", "7 days", ""},
	{"watch Web for 2m until slow", "until", `"unless"`, "watch Web for 2m unless slow"},
	{"watch Web for 2m unless a or b", "or", "a line of its own", ""},
	{"watch Web for 2m unless @problem", "@problem", "event of a probe", ""},
}

func TestMistakes(t *testing.T) {
	for _, c := range mistakes {
		found := rollout.Parse("f", c.text).Problems
		if len(found) != 1 || meaning(c.text) != "" {
			t.Errorf("%s: %v", c.text, found)
			continue
		}

		p := found[0]
		fixed := ""
		if p.Fixes != nil {
			fixed = source.Apply(c.text, p.Fixes[0].Edits)
		}

		if at := p.Place.Span.Of(c.text); at != c.at ||
			!strings.Contains(p.Reason.String(), c.reason) || fixed != c.fixed {
			t.Errorf("%s: at %q: %s; fixed: %q", c.text, at, p.Reason, fixed)
		}
	}
}

func TestLimitOfLines(t *testing.T) {
	for lines, want := range map[int]int{rollout.MaxLines: 0, rollout.MaxLines + 1: 1, 100_000: 1} {
		f := rollout.Parse("f", strings.Repeat("# why\nat least 1 Web\n", lines))
		if len(f.Problems) != want || len(f.Statements) != rollout.MaxLines || f.Statements[1].Number != 4 {
			t.Errorf("%d lines: %v", lines, f.Problems)
		}
	}
}

func TestFormat(t *testing.T) {
	const text = "\uFEFF  CANARY\tWeb AT 5 % ,50%# why \r\n\n\n wrong   line\nwatch Web for 90s"
	const want = "canary Web at 5%, 50% # why\r\n\r\nwrong   line\r\nwatch Web for 90s\r\n"
	if got := rollout.Format(text); got != want {
		t.Errorf("%q", got)
	}
}

func TestUseReplacesTheFile(t *testing.T) {
	first := model.Application{Scripts: []model.Script{{Name: "probes/stray.rollout", Text: everyLine}}}
	rollout.Use(&first, model.RolloutFile, "at least 2 Web")

	second := first
	rollout.Use(&second, "prod.rollout", rollout.Starter)
	if len(rollout.Of(first.Scripts)) != 1 || len(second.Scripts) != 1 || !second.Rollout {
		t.Errorf("%v, then %v", first.Scripts, second.Scripts)
	}
}

func TestStarterShowsEveryKind(t *testing.T) {
	var kinds []rollout.Kind
	for _, s := range rollout.Parse("f", strings.ReplaceAll(rollout.Starter, "\n# ", "\n")).Statements {
		if s.Valid {
			kinds = append(kinds, s.Kind)
		}
	}

	if len(slices.Compact(kinds)) != int(rollout.BlueGreen) || rollout.Format(rollout.Starter) != rollout.Starter {
		t.Error(kinds)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(everyLine)
	f.Add("canary Web at " + strings.Repeat("1% , ", 100))

	for _, c := range mistakes {
		f.Add(c.text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		lines := meaning(text)
		formatted := rollout.Format(text)
		found := rollout.Parse("f", text).Problems
		if meaning(lines) != lines || meaning(formatted) != lines {
			t.Errorf("%q is not read back, or differs from %q", lines, formatted)
		}

		if again := rollout.Format(formatted); again != formatted {
			t.Errorf("formatted as %q, then as %q", formatted, again)
		}

		for _, p := range found {
			if s := p.Place.Span; s.Len() <= 0 || s.End > len(text) {
				t.Errorf("%v is at %v", p, s)
			}

			for _, fix := range p.Fixes {
				fixed := source.Apply(text, fix.Edits)
				if f := rollout.Parse("f", fixed); len(f.Problems) >= len(found) &&
					len(f.Statements) < rollout.MaxLines {
					t.Errorf("the fix gives %q", fixed)
				}
			}
		}

		rollout.Tokens(text)
		rollout.Next(text)
	})
}
