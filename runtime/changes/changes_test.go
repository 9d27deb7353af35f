package changes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/runtime/api"
)

func fileOf(text string) File {
	return File{ID: "#" + text, Size: int64(len(text)), Read: func() ([]byte, error) { return []byte(text), nil }}
}

func TestKindsOfChanges(t *testing.T) {
	program := fileOf("x\n")
	program.Executable = true
	old := Tree{"a": fileOf("1\n2\n"), "gone": fileOf("x\n"), "run": fileOf("x\n"), "same": fileOf("x\n")}

	next := Tree{
		"a": fileOf("1\n3\n"), "big": {ID: "b", Size: MaxFile + 1}, "logo": fileOf("\x00"), "lost": {ID: "l"},
		"run": program, "same": fileOf("x\n"),
	}

	const want = "[{a changed 1 1 @@ -1,2 +1,2 @@\n 1\n-2\n+3\n } {big added 0 0  large} " +
		"{gone removed 0 1 @@ -1 +0,0 @@\n-x\n } {logo added 0 0  binary} {lost added 0 0  unavailable} {run mode 0 0  }]"
	if got := fmt.Sprint(Compare(old, next)); got != want {
		t.Errorf("%q", got)
	}
}

func TestSecretsAreNotShown(t *testing.T) {
	for name, text := range map[string]string{
		".env.prod":        "A=hunter",
		"db/password.txt":  "hunter",
		"deploy":           "-----BEGIN RSA PRIVATE KEY-----\nhunter",
		"e.properties":     "export./w1/worker.Worker.password = hunter",
		"main.graph":       "exports: port = 1, db_pass = hunter;",
		"Dockerfile":       "ENV API_TOKEN hunter",
		"start.sh":         "run --api-key \\\nhunter",
		"a.yml":            "password: |\n  a\n  b\n  c\n  d\n  hunter",
		"pod.yml":          "  name: DB_PASSWORD\n  value: hunter",
		"a.json":           `{"clientSecret": "hunter"}`,
		"settings.py":      `SECRET_KEY = os.environ.get("SECRET_KEY", "hunter")`,
		"config.py":        `app.config['SECRET_KEY'] = 'hunter'`,
		"long.py":          "TOKEN = \"\"\"\nhunter\n\"\"\"",
		"db.js":            `connect("host=a password=hunter")`,
		"db.go":            `sql.Open("mysql", "me:hunter@tcp(db)/x")`,
		"url.js":           `connect("postgres://me:hunter@db/x")`,
		"compose.yml":      "X: ${DB_PASSWORD:-hunter}",
		"other.properties": "x = ${sealed:k:hunter}",
	} {
		list := Compare(Tree{name: fileOf(text)}, Tree{name: fileOf(strings.ReplaceAll(text, "hunter", "hunter2"))})
		if len(list) != 1 || strings.Contains(list[0].Hunks, "hunter") {
			t.Errorf("%s: %+v", name, list)
		}
	}
}

func TestOrdinaryLinesAreShown(t *testing.T) {
	for name, text := range map[string]string{
		"a.properties": "password = ${secret:db}\nport = 80",
		"main.graph":   "exports: random[secret] password;",
		"app.py":       "token = make(user)\nreturn \"Hello\"",
	} {
		if got := strings.Join(maskedLines(name, text), "\n"); got != text {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func FuzzCompare(f *testing.F) {
	f.Add("a\r\npassword = \"x\n b", "a\n\nb\n")
	f.Fuzz(func(t *testing.T, a, b string) {
		if list := Compare(Tree{"a.py": fileOf(a)}, Tree{"a.py": fileOf(b)}); (len(list) == 0) != (a == b) {
			t.Errorf("%+v", list)
		}
	})
}

// The source of a recipe has the paths of the project, also when it is so large that it is sent in packs.
func TestPathsOfTheProject(t *testing.T) {
	project := func(text string, more int) string {
		files := fstest.MapFS{}
		for name, text := range map[string]string{
			"app.py": text, "roboconf/.roboconf/targets/a.properties": text,
			"roboconf/.roboconf/environments/a.properties": text, "roboconf/.roboconf/environments/b.properties": text,
			"roboconf/descriptor/application.properties": "name = a\nversion = 1\ngraph-entry-point = main.graph\n",
			"roboconf/graph/main.graph":                  "Web {\n installer: script;\n}\n",
			"roboconf/graph/Web/recipe.properties":       "source = ..\nrun = true\n",
		} {
			files[name] = &fstest.MapFile{Data: []byte(text)}
		}

		for n := range more {
			files[fmt.Sprint("lib/", n)] = &fstest.MapFile{}
		}

		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}

		return filepath.Join(dir, "roboconf")
	}

	for _, more := range []int{0, 2000} {
		list, err := Application(t.Context(), project("# 1\n", more), project("# 2\n", more), "a", "roboconf")

		want := api.FileDiff{
			Path:    "app.py",
			Change:  api.ChangeContent,
			Added:   1,
			Removed: 1,
			Hunks:   "@@ -1 +1 @@\n-# 1\n+# 2\n",
		}

		if err != nil || len(list) != 2 || list[0] != want ||
			list[1].Path != "roboconf/.roboconf/environments/a.properties" {
			t.Errorf("%v: %+v", err, list)
		}
	}
}
