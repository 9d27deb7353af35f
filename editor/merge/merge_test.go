package merge

import (
	"slices"
	"strings"
	"testing"
)

type mergeCase struct {
	file, before, own, now, want string
	conflicts                    int
}

func runCases(t *testing.T, cases map[string]mergeCase) {
	t.Helper()
	for name, test := range cases {
		got := File(test.file, test.before, test.own, test.now)
		if got.Text != test.want || len(got.Conflicts) != test.conflicts {
			t.Errorf("%s: got %q with %v, want %q", name, got.Text, got.Conflicts, test.want)
		}
	}
}

func TestMergeKeepsTheEditsOfTheUser(t *testing.T) {
	const a, b, c = "A {\n\tx: 1;\n}\n", "\nB {\n\tx: 1;\n}\n", "\nC {\n\tx: 1;\n}\n"
	const mine = "# mine\nA {\n\tx: 2;\n}\n"
	runCases(t, map[string]mergeCase{
		"untouched":       {"Dockerfile", "a", "a", "b", "b", 0},
		"new":             {"Dockerfile", "", "", "b", "b", 0},
		"gone":            {"Dockerfile", "a", "a", "", "", 0},
		"both":            {"Dockerfile", "a\n", "c\n", "b\n", "c\n", 1},
		"edited and gone": {"r.properties", "a = 1\n", "a = 2\n", "", "a = 2\n", 1},
		"added and gone":  {"r.properties", "a = 1\n", "a = 1\nb = 1\n", "", "a = 1\nb = 1\n", 1},
		"laid out, gone":  {"r.properties", "a = 1\n", "a=1\n", "", "", 0},
		"removed by user": {"r.properties", "a = 1\n", "", "a = 2\n", "", 1},
		"other keys": {
			"r.properties", "a = 1\nb = 1\nc =\n", "# hi\na=1\nb = 2\nc =", "a = 3\nb = 1\nd = 1\n",
			"# hi\na = 3\nb = 2\nd = 1\n", 0,
		},
		"the same key":     {"r.properties", "a = 1\n", "a = 2\n", "a = 3\n", "a = 2\n", 1},
		"a removed key":    {"r.properties", "a = 1\nb = 1\n", "b = 1\n", "a = 1\nb = 2\n", "b = 2\n", 0},
		"continued lines":  {"r.properties", "a = 1 2\n", "a = 1 \\\n  2\nb = 1\n", "a = 3\n", "a = 3\nb = 1\n", 0},
		"CRLF":             {"r.properties", "a = 1\n", "a = 1\r\nb = 1\r\n", "a = 2\n", "a = 2\r\nb = 1\r\n", 0},
		"other components": {"main.graph", a + b, mine + b, a + c, mine + c, 0},
		"one property":     {"main.graph", a + b, mine + b, "A {\n\tx: 3;\n}\n" + b, mine + b, 1},
		"two properties": {
			"main.graph", a, mine, "A {\n\tx: 1;\n\ty: 1;\n}\n", "# mine\nA {\n\tx: 2;\n\ty: 1;\n}\n", 0,
		},
	})
}

func TestListsAreMergedByItem(t *testing.T) {
	imports := func(list string) string { return "A {\n\timports: " + list + ";\n}\n" }
	recipe := func(line string) string { return "image = x\n" + line + "\n" }
	runCases(t, map[string]mergeCase{
		"both add": {
			"m.graph", imports("B.ip"), imports("B.ip, M.*"), imports("B.ip, C.ip"), imports("B.ip, M.*, C.ip"), 0,
		},
		"both add the first": {"m.graph", "A {\n}\n", imports("M.*"), imports("C.ip"), imports("M.*, C.ip"), 0},
		"the project removes": {
			"m.graph", imports("B.ip"), imports("B.ip, M.*"), "A {\n}\n", imports("M.*"), 0,
		},
		"the user removes": {"m.graph", imports("B.ip"), "A {\n}\n", imports("B.ip, C.ip"), imports("C.ip"), 0},
		"the same import": {
			"m.graph", "A {\n}\n", imports("B.ip (optional)"), imports("B.ip"), imports("B.ip (optional)"), 1,
		},
		"other volumes": {
			"r.properties", recipe("volumes = a:/a"), recipe("volumes = a:/a, m:/m"), recipe("volumes = b:/a"),
			recipe("volumes = m:/m, b:/a"), 0,
		},
		"the same folder": {
			"r.properties", "image = x\n", recipe("volumes = m:/a:ro"), recipe("volumes = b:/a"),
			recipe("volumes = m:/a:ro"), 1,
		},
		"the same port": {
			"r.properties", recipe("ports = 1:80"), recipe("ports = 2:80"), recipe("ports = 3:80"),
			recipe("ports = 2:80"), 1,
		},
	})
}

func machine(name string, lines ...string) string {
	return "\ninstance of M {\n\tname: " + name + ";\n" + strings.Join(lines, "") +
		"\n\tinstance of Web {\n\t\tname: web;\n\t}\n}\n"
}

func TestReplicas(t *testing.T) {
	const file, db = "main.instances", "\ninstance of D {\n\tname: db;\n}\n"
	const two, three, port, own = "\tcount: 2;\n", "\tcount: 3;\n", "\tdata.port: 1;\n", "\tdata.own: 1;\n"
	web := machine("web")
	scaled := web + machine("web2")

	runCases(t, map[string]mergeCase{
		"stay beside a new service": {file, web, scaled, web + db, scaled + db, 0},
		"follow the first": {
			file, web, scaled, machine("web", port), machine("web", port) + machine("web2", port), 0,
		},
		"count stays": {
			file, machine("web", two), machine("web", three), machine("web", two, port), machine("web", three, port), 0,
		},
		"same number":           {file, web, scaled, machine("web", two), scaled, 0},
		"other number":          {file, web, scaled, machine("web", three), machine("web", three), 0},
		"back to one":           {file, machine("web", two) + db, machine("web", three) + db, web + db, web + db, 0},
		"leave with the first":  {file, db + web, db + scaled, db, db, 0},
		"edited, so they stay":  {file, db + web, db + machine("web", own), db, db + machine("web", own), 1},
		"configured one by one": {file, web, web + machine("b", own), machine("web", three), web + machine("b", own), 1},
	})

	got := File(file, web, scaled, machine("web", three)).Rescaled
	if !slices.Equal(got, []Rescaled{{"web", 2, 3}}) {
		t.Errorf("got %v", got)
	}
}

func TestConflictNamesItsLine(t *testing.T) {
	for file, texts := range map[string][3]string{
		"r.properties": {"a = 1\nb = 1\n", "a = 1\n\nb = 2\n", "a = 1\nb = 3\n"},
		"main.graph":   {"A {\n\tx: 1;\n}\n", "\nA {\n\tx: 2;\n}\n", "A {\n\tx: 3;\n}\n"},
		"Dockerfile":   {"a\nb\nc\n", "a\nb\nd\n", "a\nb\ne\n"},
	} {
		if got := File(file, texts[0], texts[1], texts[2]).Conflicts; len(got) != 1 || got[0].Line != 3 {
			t.Errorf("%s: got %v", file, got)
		}
	}
}
