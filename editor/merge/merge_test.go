package merge

import "testing"

func TestMergeKeepsTheEditsOfTheUser(t *testing.T) {
	const a, b, c = "A {\n\tx: 1;\n}\n", "\nB {\n\tx: 1;\n}\n", "\nC {\n\tx: 1;\n}\n"
	const mine = "# mine\nA {\n\tx: 2;\n}\n"
	for name, test := range map[string]struct {
		file, before, own, now, want string
		conflicts                    int
	}{
		"untouched":       {"Dockerfile", "a", "a", "b", "b", 0},
		"new":             {"Dockerfile", "", "", "b", "b", 0},
		"gone":            {"Dockerfile", "a", "a", "", "", 0},
		"both":            {"Dockerfile", "a", "c", "b", "c", 1},
		"edited and gone": {"r.properties", "a = 1\n", "a = 2\n", "", "a = 2\n", 1},
		"removed by user": {"r.properties", "a = 1\n", "", "a = 2\n", "", 1},
		"other keys": {
			"r.properties", "a = 1\nb = 1\nc =\n", "# hi\na=1\nb = 2\nc =", "a = 3\nb = 1\nd = 1\n",
			"# hi\na = 3\nb = 2\nd = 1\n", 0,
		},
		"the same key":     {"r.properties", "a = 1\n", "a = 2\n", "a = 3\n", "a = 2\n", 1},
		"a removed key":    {"r.properties", "a = 1\nb = 1\n", "b = 1\n", "a = 1\nb = 2\n", "b = 2\n", 0},
		"continued lines":  {"r.properties", "a = 1 2\n", "a = 1 \\\n  2\nb = 1\n", "a = 3\n", "a = 3\nb = 1\n", 0},
		"other components": {"main.graph", a + b, mine + b, a + c, mine + c, 0},
		"one component":    {"main.graph", a + b, mine + b, "A {\n\tx: 3;\n}\n" + b, mine + b, 1},
	} {
		got, conflicts := File(test.file, test.before, test.own, test.now)
		if got != test.want || len(conflicts) != test.conflicts {
			t.Errorf("%s: got %q with %v, want %q", name, got, conflicts, test.want)
		}
	}
}
