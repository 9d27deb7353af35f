package command

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// hostile are values that would have a meaning in the text of a script.
var hostile = []string{
	"$(x)", "$(v)", "$(UUID)", "$(SMART_INDEX)", "$(PARAMETER)", "$(EXISTING_INDEX MAX)", "$(FORMATTED_TIME yyyy)",
	"$(", ")",
	`a\nb`, `C:\new`, "a into /etc/x", "a with b", "a under /nowhere", "a, other=1", "a = b", "a # b", " a ", "a as b",
	"",
	"x stop all /h 1", "3 times", "é\x01",
}

// lastOf runs a script with the variable v, and returns its last instruction.
func lastOf(t *testing.T, script, v string) *Instruction {
	t.Helper()
	r := Run(Parse("c", "c", script),
		Context{Commands: []string{"other"}, Given: map[string]string{"v": v}, Instances: Instances{"/h": "VM"}})
	if diag.Has(r.Problems, diag.Severe) {
		t.Fatalf("%q with %q: %v", script, v, r.Problems)
	}
	return r.Instructions[len(r.Instructions)-1]
}

// CMD-30: the value of a parameter or an event is text in every instruction, also after it went through a define.
func TestValuesStayText(t *testing.T) {
	for script, part := range map[string]func(*Instruction) string{
		"email a@b.org with $(v)": func(in *Instruction) string { return in.Message.Text },
		`email a@b.org with Subject: s\n$(v)`: func(in *Instruction) string {
			return strings.TrimPrefix(in.Message.Text, "Subject: s\n")
		},
		"write $(v) into output/f":               func(in *Instruction) string { return in.Content.Text },
		"if exists /h append $(v) into output/f": func(in *Instruction) string { return in.Content.Text },
		"repeat 2 times write x into output/$(v)": func(in *Instruction) string {
			return strings.TrimPrefix(in.File.Text, "output/")
		},
		"define w = $(v)": func(in *Instruction) string { return in.Given },
		"define w = $(v)\nwrite $(w) into output/f": func(in *Instruction) string { return in.Content.Text },
		"define w = $(v)$(SMART_INDEX)\nemail with $(w)": func(in *Instruction) string {
			return strings.TrimSuffix(in.Message.Text, "1")
		},
		"if exists /$(v)x write x into output/f": func(in *Instruction) string {
			return in.Exists[0].Text[1 : len(in.Exists[0].Text)-1]
		},
	} {
		for _, v := range hostile {
			if got := part(lastOf(t, script, v)); got != v {
				t.Errorf("%q: %q became %q", script, v, got)
			}
		}
	}

	for _, v := range hostile {
		got := lastOf(t, "execute other with a=$(v), b=2", v).Parameters()
		if !maps.Equal(got, map[string]string{"a": v, "b": "2"}) {
			t.Errorf("%q is passed as %q", v, got)
		}
	}
}

// A value chooses neither the parent of an instance nor the subject of a message. Where the script puts it, it is a
// path, a number or a list of addresses. Text of the script itself keeps its meaning in a variable.
func TestMeaningOfValues(t *testing.T) {
	f := Parse("c", "c", "create VM as $(v)")
	line, _, _ := newRunner(f, Context{Given: map[string]string{"v": "a under /h"}}).substitute(f.lines[0].mappedText)
	in, _, _ := parseInstruction(line)
	if in.Name.Text != "a under /h" || in.Under.Text != "" {
		t.Errorf("%q under %q", in.Name.Text, in.Under.Text)
	}

	for _, tt := range []struct{ script, v, want string }{
		{`email with Subject: $(v)\n$(v)`, "a\r\nb", "Subject: a b\na\r\nb"},
		{"email with $(v)", "Subject: a\nb", "Subject:\nSubject: a\nb"},
		{"email $(v) with x", "a@b.org, c@d.org", "a@b.org c@d.org x"},
		{"stop all $(v)", "/h", "/h"},
		{"define w = $(FORMATTED_TIME $(v))\nemail with $(w)", "yyyy", "2000"},
		{"define w = a\\nb\nemail with $(w)", "", "a\nb"},
	} {
		in := lastOf(t, tt.script, tt.v)
		got := ""
		for _, to := range in.To {
			got += to.Text + " "
		}

		got += in.Message.Text + in.Path.Text
		if got != tt.want {
			t.Errorf("%q: got %q, want %q", tt.script, got, tt.want)
		}
	}
}

// CMD-23: commas and semicolons separate addresses. What no server takes has a finding.
func TestAddresses(t *testing.T) {
	for list, want := range map[string]string{
		"a@example.org; b@example.org": "2 0", "a@example.org;b@example.org, Ops <c@example.org>": "3 0",
		"root@localhost":              "1 0",
		"a@example.org b@example.org": "1 1", "a@": "1 1", "@example.org": "1 1", "Ops <a@example.org": "1 1",
		"a@example.org.":       "1 1",
		"mailto:a@example.org": "1 1", `"a@example.org"`: "1 1",
	} {
		r := Run(Parse("c", "c", "email "+list+" with x"), Context{})
		if got := fmt.Sprint(len(r.Instructions[0].To), len(r.Problems)); got != want {
			t.Errorf("%s: addresses and findings: %s, want %s", list, got, want)
		}
	}
}

// CMD-63: a file outside of the two folders has a finding, as far as its name is known.
func TestForbidden(t *testing.T) {
	for file, want := range map[string]int{
		"%TMP%/a": 0, "/tmp/a/b": 0, "output/a": 0, "./output/a/../b": 0, "$(v)": 0, "output/$(v)": 0,
		"%TMP%/$(v).log": 0, "/$(v)": 0,
		"/var/log/a": 1, "a.log": 1, "output": 1, "output/../a": 1, "%TMP%": 1, "%TMP%a": 1, "%TMP%/../a": 1, "~/a": 1,
		"%tmp%/a":           1,
		"/var/log/$(v).log": 1, "Output/a": 1,
	} {
		r := Run(Parse("c", "c", "repeat 2 times append x into "+file), Context{Later: []string{"v"}})
		if got := Forbidden([]*Result{r}); len(got) != want {
			t.Errorf("%s: %v", file, got)
		}
	}
}

// CMD-64: each command whose run would be too long has a finding. The count needs no run, and ends in a cycle.
func TestOversized(t *testing.T) {
	texts := []string{
		"wait 1s\nrepeat 100 times execute c1", "repeat 100 times execute c2",
		"define n = 100\nrepeat $(n) times execute c3",
		"repeat 100 times execute c4", "repeat 100 times wait 1s", "execute c6", "execute c5",
	}

	var results []*Result
	for i, text := range texts {
		name := fmt.Sprint("c", i)
		results = append(results,
			Run(Parse(name, name, text), Context{Commands: []string{"c1", "c2", "c3", "c4", "c5", "c6"}}))
	}

	var got []string
	for _, p := range Oversized(results) {
		got = append(got, fmt.Sprint(p.Place.File, " ", p.Place.Span.Start))
	}

	if want := []string{"c0 8", "c1 0", "c2 15"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
