package command

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// AU-25: a run has the values of its parameters before the first line.
func TestGiven(t *testing.T) {
	c := shop()
	c.Given = map[string]string{"EVENT_INSTANCE": "/h 1/srv", "EVENT_SCOPE": "/h 1", "vm": "h 1"}

	text := "change status of $(EVENT_INSTANCE) to deployed stopped\nreplicate $(EVENT_SCOPE) as spare\ndefine vm = b\nstop all /$(vm)"
	r := Run(Parse("me", "me", text), c)
	if got := shown(text, r.Problems); !slices.Equal(got, []string{"3:8 X_CMD_REDEFINED_VARIABLE (vm)"}) {
		t.Errorf("findings %q", got)
	}

	var paths []string
	for _, in := range r.Instructions {
		paths = append(paths, in.Path.Text)
	}

	if want := []string{"/h 1/srv", "/h 1", "", "/b"}; !slices.Equal(paths, want) {
		t.Errorf("got %q, want %q", paths, want)
	}
}

// Without a run, only the form of an instruction is checked whose values are known later. What it may have changed is
// not held against those below.
func TestLater(t *testing.T) {
	for _, e := range []example{
		{"any path", "delete $(EVENT_INSTANCE)\nchange status of $(EVENT_SCOPE) to deployed started", nil},
		{"any value", "create $(kind) as $(kind) under /no\nassociate /no with $(kind)", nil},
		{"the form counts", "rename $(EVENT_INSTANCE)", []string{"1:1 CMD_INVALID_SYNTAX (rename /fake)"}},
		{"by another variable", "define v = x$(EVENT_VALUE)\nstop all /$(v)", nil},
		{
			"the others are checked",
			"write $(EVENT_INFO) into /f\nstop all /no",
			[]string{"2:10 CMD_NO_MATCHING_INSTANCE (/no)"},
		},
		{"what it may have made", "replicate $(EVENT_SCOPE) as spare\nstop all /spare/srv", nil},
		{"what it may have removed", "delete $(EVENT_SCOPE)\ncreate Host as b", nil},
		{"a name that nothing gives", "stop all /$(EVENT)", []string{"1:11 CMD_UNRESOLVED_VARIABLE ($(EVENT))"}},
		{"a definition of its own", "define EVENT_SCOPE = no\nstop all /$(EVENT_SCOPE)", []string{
			"1:8 X_CMD_REDEFINED_VARIABLE (EVENT_SCOPE)", "2:10 CMD_NO_MATCHING_INSTANCE (/no)",
		}},
	} {
		t.Run(e.name, func(t *testing.T) {
			c := shop()
			c.Later = append(slices.Clone(EventVariables), "kind")
			if got := shown(e.text, Run(Parse("me", "me", e.text), c).Problems); !slices.Equal(got, e.want) {
				t.Errorf("%s\ngot  %q\nwant %q", e.text, got, e.want)
			}
		})
	}
}

// A state carries what is known later to the instruction that completion tries.
func TestAllowsWhatIsKnownLater(t *testing.T) {
	c := shop()
	c.Later = EventVariables

	f := Parse("me", "me", "replicate $(EVENT_SCOPE) as spare\n\n")
	s := Before(f, c, len(f.Text()))
	for instruction, want := range map[string][]diag.Code{
		"stop all /spare": nil, "stop all $(EVENT_INSTANCE)": nil, "stop all /$(no)": {diag.CmdUnresolvedVariable},
	} {
		if got := s.Allows(f, c, instruction); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", instruction, got, want)
		}
	}
}
