package command

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model/diag"
)

func TestConditions(t *testing.T) {
	extension := "1:1 X_CMD_EXTENSION"
	run(t, []example{
		{"it exists", "if exists /b delete /b\nstop all /b", []string{extension, "2:10 CMD_NO_MATCHING_INSTANCE (/b)"}},
		{
			"it does not",
			"if exists /no delete /no\nif  EXISTS /no create Ghost as 2x",
			[]string{extension, "2:1 X_CMD_EXTENSION"},
		},
		{
			"at that line",
			"create Host as new\nif exists /new stop all /no",
			[]string{"2:1 X_CMD_EXTENSION", "2:25 CMD_NO_MATCHING_INSTANCE (/no)"},
		},
		{
			"a path with blanks",
			"if exists /h 1/srv stop all /no",
			[]string{extension, "1:29 CMD_NO_MATCHING_INSTANCE (/no)"},
		},
		{
			"a path with a word of the language",
			"create Host as my write box\nif exists /my write box delete /my write box",
			[]string{"2:1 X_CMD_EXTENSION"},
		},
		{"two", "if exists /b if exists /no stop all /no", []string{extension}},
		{
			"no path",
			"if exists b stop all /b",
			[]string{"1:1 CMD_INVALID_SYNTAX (if exists b stop all /b)", "1:11 X_CMD_MISSING_SLASH"},
		},
		{
			"no instruction",
			"if exists /b\nif /b stop all /b",
			[]string{"1:1 CMD_INVALID_SYNTAX (if exists /b)", "2:1 CMD_INVALID_SYNTAX (if /b stop all /b)"},
		},
		{
			"a value that it may change",
			"define v = h 1\nif exists /no define v = no\nif exists /b define v = b\nrename /$(v) as c\nstop all /c/db",
			[]string{
				"2:1 X_CMD_EXTENSION", "3:1 X_CMD_EXTENSION",
			},
		},
		{"a value that only it gives", "if exists /no define v = b\nstop all /$(v)x", []string{extension}},
	})
}

func TestRepetitions(t *testing.T) {
	extension := "1:1 X_CMD_EXTENSION"
	run(t, []example{
		{"a command", "repeat 3 times execute other", []string{extension}},
		{
			"as if written several times",
			"repeat 2 times create Host as x",
			[]string{extension, "1:31 CMD_CONFLICTING_INSTANCE_NAME"},
		},
		{
			"each finding once",
			"repeat 5 times email ops with x",
			[]string{extension, "1:22 X_CMD_INVALID_ADDRESS (ops)"},
		},
		{"while it exists", "repeat 2 times if exists /b delete /b", []string{extension}},
		{"the other way round", "if exists /b repeat 2 times delete /b", []string{extension}},
		{"too often", "repeat 101 times execute other", []string{extension, "1:8 X_CMD_INVALID_AMOUNT (101)"}},
		{"never", "repeat 0 times execute other", []string{extension, "1:8 X_CMD_INVALID_AMOUNT (0)"}},
		{"no number", "repeat times execute other", []string{"1:1 CMD_INVALID_SYNTAX (repeat times execute other)"}},
		{
			"twice",
			"repeat 2 times repeat 2 times execute other",
			[]string{"1:1 CMD_INVALID_SYNTAX (repeat 2 times repeat 2 times execute other)"},
		},
		{
			"a definition",
			"repeat 2 times define a = b",
			[]string{"1:1 CMD_INVALID_SYNTAX (repeat 2 times define a = b)"},
		},
		{"no instruction", "repeat 2 times\nrepeat stop all /b", []string{
			"1:1 CMD_INVALID_SYNTAX (repeat 2 times)", "2:1 CMD_INVALID_SYNTAX (repeat stop all /b)",
		}},
		{
			"an unknown instruction",
			"stop all /b\nrepeat 2 times exekute other",
			[]string{"2:1 CMD_UNRECOGNIZED_INSTRUCTION (repeat 2 times exekute other)"},
		},
	})

	r := Run(Parse("me", "me", "repeat 3 times execute other\nstop all /b"), shop())
	var kinds []Kind
	for _, in := range r.Instructions {
		kinds = append(kinds, in.Kind)
	}

	if want := []Kind{Execute, Execute, Execute, Bulk}; !slices.Equal(kinds, want) {
		t.Errorf("got %v", kinds)
	}
}

func TestWait(t *testing.T) {
	extension := "1:1 X_CMD_EXTENSION"
	run(t, []example{
		{"a time", "wait 30s", []string{extension}},
		{"a state", "wait until /h 1/srv is deployed and started for at most 1h 30m", []string{extension}},
		{"a state that cannot be requested", "wait until /b is unresolved for at most 5m", []string{extension}},
		{
			"a state that passes",
			"wait until /b is starting for at most 5m",
			[]string{extension, "1:18 CMD_INSTABLE_INSTANCE_STATUS"},
		},
		{
			"no state",
			"wait until /b is ready for at most 5m",
			[]string{extension, "1:18 CMD_INVALID_INSTANCE_STATUS (ready)"},
		},
		{
			"no instance",
			"wait until /no is not deployed for at most 5m",
			[]string{extension, "1:12 CMD_NO_MATCHING_INSTANCE (/no)"},
		},
		{"too long", "wait 24h1s", []string{extension, "1:6 X_CMD_INVALID_AMOUNT (24h1s)"}},
		{"no unit", "wait 30", []string{extension, "1:6 X_CMD_INVALID_AMOUNT (30)"}},
		{"no end", "wait until /b is not deployed", []string{"1:1 CMD_INVALID_SYNTAX (wait until /b is not deployed)"}},
		{"no time", "wait", []string{"1:1 CMD_INVALID_SYNTAX (wait)"}},
		{"no slash", "wait until b is not deployed for at most 5m", []string{
			"1:1 CMD_INVALID_SYNTAX (wait until b is not deployed for at most 5m)", "1:12 X_CMD_MISSING_SLASH",
		}},
	})

	in := Run(Parse("me", "me", "wait until /b is deployed and started for at most 5m"), shop()).Instructions[0]
	if in.Path.Text != "/b" || in.Status.Text != "DEPLOYED_STARTED" || in.For != 5*time.Minute {
		t.Errorf("got %q, %q, %v", in.Path.Text, in.Status.Text, in.For)
	}
}

func TestParameters(t *testing.T) {
	for text, want := range map[string]string{
		"execute other with count=2, name=x":                        "other map[count:2 name:x]",
		"execute other.commands with text = Dear all, come with me": "other map[text:Dear all, come with me]",
		"execute other with a=, b=1=2":                              "other map[a: b:1=2]",
		"define n = 2\nexecute other with count=$(n)":               "other map[count:2]",
		"execute other": "other map[]",
	} {
		r := Run(Parse("me", "me", text), shop())
		in := r.Instructions[len(r.Instructions)-1]
		if got := fmt.Sprint(in.Command.Text, " ", in.Parameters()); got != want ||
			(r.Problems != nil && r.Problems[0].Code != "X_CMD_EXTENSION") {
			t.Errorf("%s: got %s, want %s; %v", text, got, want, r.Problems)
		}
	}

	run(t, []example{
		{"no value", "execute other with count", []string{"1:9 CMD_INVALID_SYNTAX (execute other with count)"}},
		{
			"no command",
			"execute nothing with count=2",
			[]string{"1:9 CMD_INEXISTING_COMMAND (nothing)", "1:17 X_CMD_EXTENSION"},
		},
	})
}

// A command may use what each of its callers gives it.
func TestUnpassed(t *testing.T) {
	texts := map[string]string{
		"add":  "write $(count) $(EVENT_NAME) into /f",
		"all":  "execute add with count=1, EVENT_NAME=x",
		"one":  "\nrepeat 2 times execute add with count=1",
		"none": "execute add",
	}

	c := shop()
	c.Commands = slices.Sorted(maps.Keys(texts))
	var files []*File
	for _, name := range c.Commands {
		files = append(files, Parse(name, name, texts[name]))
	}

	later := KnownLater(files, []string{"add"})
	var results []*Result
	for _, f := range files {
		c.Later = later[f.Command]
		results = append(results, Run(f, c))
	}

	var got []string

	for _, r := range results {
		for _, p := range r.Problems {
			if p.Code != "X_CMD_EXTENSION" {
				t.Errorf("%s: %s", r.File.Name, p.Code)
			}
		}
	}

	for _, p := range Unpassed(results) {
		got = append(got, fmt.Sprintf("%s:%d %s", p.Place.File, p.Place.Span.Start, p.Details[0].Text))
	}

	if want := []string{"none:8 $(count)", "none:8 $(EVENT_NAME)", "one:24 $(EVENT_NAME)"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A command that only users run declares its parameters.
func TestDeclaredParameters(t *testing.T) {
	const declares = "define path = $(PARAMETER)\nwrite $(path) into /f"
	for _, tt := range []struct {
		text  string
		given map[string]string
		want  string
	}{
		{declares, nil, "[X_CMD_EXTENSION] write /fake into /f"}, // a check
		{declares, map[string]string{"path": "/a"}, "[X_CMD_EXTENSION] write /a into /f"},
		{
			declares,
			map[string]string{},
			"[X_CMD_EXTENSION CMD_UNRESOLVED_VARIABLE CMD_UNRESOLVED_VARIABLE] write $(path) into /f",
		},
		{"define PARAMETER = own\n" + declares, nil, "[] write own into /f"},
	} {
		f := Parse("me", "me", tt.text)
		c := shop()
		c.Given = tt.given

		if tt.given == nil {
			c.Later = KnownLater([]*File{f}, nil)["me"]
		}

		r := Run(f, c)
		codes := []diag.Code{}
		for _, p := range r.Problems {
			codes = append(codes, p.Code)
		}

		if got := fmt.Sprint(codes, " ", r.Instructions[len(r.Instructions)-1].Text); got != tt.want {
			t.Errorf("%q with %v: %s, want %s", tt.text, tt.given, got, tt.want)
		}
	}
}

// The instructions after an execute see what the command changes.
func TestCalls(t *testing.T) {
	c := shop()
	c.Scripts = map[string]*File{}
	for name, text := range map[string]string{
		"grow":   "define n = h $(SMART_INDEX)\nreplicate /h 1 as $(n)",
		"add":    "create Host as $(name)",
		"shrink": "delete /b",
		"bad":    "stop all /no",
		"circle": "execute circle",
		"many":   "repeat 100 times execute more",
		"more":   "repeat 100 times execute grow",
	} {
		c.Scripts[name] = Parse(name, name, text)
		c.Commands = append(c.Commands, name)
	}

	for text, want := range map[string]string{
		"repeat 2 times execute grow\nstop all /h 3/srv":                       "",
		"execute grow\ndefine n = h $(EXISTING_INDEX MAX)\nstop all /$(n)/srv": "/h 2/srv",
		"execute add with name=new\nstop all /new":                             "",
		"execute shrink\nstop all /b":                                          "CMD_NO_MATCHING_INSTANCE",
		"if exists /no execute shrink\nstop all /b":                            "",
		"execute bad\nstop all /perhaps":                                       "",
		"execute circle\nstop all /perhaps":                                    "",
		"execute many\nstop all /perhaps":                                      "",
		"execute grow\nstop all /no":                                           "CMD_NO_MATCHING_INSTANCE",
	} {
		r := Run(Parse("me", "me", text), c)
		got := r.Instructions[len(r.Instructions)-1].Path.Text
		if !strings.HasPrefix(want, "/") {
			got = ""
		}

		for _, p := range r.Problems {
			if p.Level() == diag.Severe {
				got = string(p.Code)
			}
		}

		if got != want {
			t.Errorf("%s\ngot %q, want %q", text, got, want)
		}
	}
}

// A path that could begin an instruction at each of its words is read in a moment.
func TestLongConditions(t *testing.T) {
	for _, text := range []string{
		"if exists /" + strings.Repeat(" stop", 200_000),
		strings.Repeat("if exists /a ", 20_000), strings.Repeat("repeat 2 times ", 20_000),
		"if exists /" + strings.Repeat(" repeat", 200_000),
	} {
		if Parse("me", "me", text).Lines()[0].Formed {
			t.Errorf("%.30s… is valid", text)
		}
	}
}
