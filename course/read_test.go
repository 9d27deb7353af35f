package course

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// sound returns a valid exercise.
func sound() Project {
	text := "# A title\n\nA task.\n## Hint\n1\n## Hint\n2\n## Hint\n3\n## Solved\nWell.\n"
	return Project{
		"exercise": "from hello\nat least 2 Server\n",
		"en.md":    text,
		"fr.md":    text,
		"solution/instances/model.instances": `instance of VM {
	name: vm;
	count: 2;

	instance of Server {
		name: server;
	}
}
`,
	}
}

// Each mistake in an exercise is reported with a message, the file and the line.
func TestMistakesOfTrainers(t *testing.T) {
	c, err := Read("mine", sound())
	if err != nil || len(c.Exercises) != 1 || c.Exercises[0].Name != "mine" ||
		c.Exercises[0].Prove(diag.English) != nil {
		t.Fatalf("the sound one: %v, %v", err, c.Exercises[0].Prove(diag.English))
	}

	for _, tt := range []struct{ file, from, to, want string }{
		{"en.md", "# A title", "A title", "en.md:1: begin with the title"},
		{"en.md", "A task.\n", "", "en.md: describe the task below the title"},
		{"fr.md", "## Hint\n3\n", "", `fr.md: there are 2 hints instead of 3`},
		{"fr.md", "## Solved", "## Hint\n4\n## Solved", "fr.md:10: too many hints"},
		{"fr.md", "## Solved", "## Résolu", `fr.md:10: the only headings are "## Hint" and "## Solved"`},
		{"fr.md", "## Solved", "", `fr.md: add a last part with the heading "## Solved"`},
		{
			"exercise",
			"from hello",
			"from nobody",
			`exercise:1: no previous exercise has this name, and unknown sample "nobody"`,
		},
		{"exercise", "from hello", "", "start: the project is missing"},
		{"exercise", "at least", "at most", `exercise:2: "at most 2 Server" is not a check`},
		{"exercise", "at least 2 Server", "# nothing", "exercise: there are no checks"},
		{
			"exercise",
			"from hello",
			"from hello\nstep 1: all started",
			":2: the list of the task in en.md has no item 1",
		},
		{"exercise", "from hello", "from hello\nstep one: all started", `:2: "step one: all started" is not a step`},
		{"exercise", "at least 2 Server", "runs in a lab", `add the line "needs an engine"`},
		{"exercise", "at least 2 Server", `page contains " "`, "the text is empty"},
		{"exercise", "at least 2 Server", "page at menu", "is not the path of a page"},
		{"exercise", "at least 2 Server", "cursor at graph/main.graph", "is not a place in a file"},
		{"exercise", "at least 2 Server", "start adds nothing", "no package nothing"},
		{"exercise", "at least 2 Server", "step 1 shows logs", "has no item 1"},
		{"en.md", "", "gone", "en.md: this file is missing"},
		{"solution.story", "", "dance", `solution.story:1:1: "dance" is not a step`},
	} {
		files := sound()
		switch {
		case tt.to == "gone":
			delete(files, tt.file)
		case tt.from == "":
			files[tt.file] = tt.to
		default:
			files[tt.file] = strings.Replace(files[tt.file], tt.from, tt.to, 1)
		}

		if _, err := Read("mine", files); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %s", tt.file, err, tt.want)
		}
	}

	if _, err := Read("mine", Project{"readme": ""}); err == nil ||
		!strings.Contains(err.Error(), "no exercise found") {
		t.Errorf("an empty course: %v", err)
	}
}

// An exercise is rejected if its solution fails the checks, or if the initial project passes them.
func TestProveSaysWhatToChange(t *testing.T) {
	for _, tt := range []struct{ file, text, want string }{
		{"exercise", "from hello\nat least 1 Server\n", "the start already passes all checks"},
		{"exercise", "from hello\nat least 3 Server\n", `the solution does not pass "at least 3 Server"`},
		{"exercise", "from hello\nall started\n", `"all started": this check needs a simulation; add a solution.story`},
		{"exercise", "from hello\nneeds an engine\nruns in practice\n", "names practice, which the solution lacks"},
		{"exercise", "from hello\nneeds an engine\nloss of wbe noticed\n", "names wbe"},
		{"exercise", "from hello\nwbe is no weak point\n", "the solution does not pass"},
		{"solution/graph/main.graph", "VM {\n", "the solution does not pass"},
		{"solution.story", "crash /nobody\n", "nobody"},
	} {
		files := sound()
		files[tt.file] = tt.text
		c, err := Read("mine", files)
		if err != nil {
			t.Fatal(err)
		}

		if err := c.Exercises[0].Prove(diag.English); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %s", tt.text, err, tt.want)
		}
	}
}
