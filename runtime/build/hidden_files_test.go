package build

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/model/image"
)

const (
	copyAll   = "FROM scratch\nWORKDIR /app\nCOPY . .\n"
	mountsAll = "build = .\nvolumes = .:/app\n"
)

// appendLine changes a file of the project, or creates it.
func (f *fixture) appendLine(name string) {
	f.t.Helper()

	file := filepath.Join(f.Project, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		f.t.Fatal(err)
	}

	text, _ := os.ReadFile(file) // it may be new
	if err := os.WriteFile(file, append(text, "# more\n"...), 0o644); err != nil {
		f.t.Fatal(err)
	}
}

// buildsAgain reports whether the next Run asks the builder.
func (f *fixture) buildsAgain() bool {
	before := len(f.engine.builds)
	f.lock()

	return len(f.engine.builds) > before
}

func TestFilesThatAMountHidesNeedNoNewImage(t *testing.T) {
	const reloads = mountsAll + "command = uvicorn app:app --reload"
	for name, c := range map[string]struct {
		recipes     texts
		steps, file string
		want        bool
	}{
		"a log":                        {file: "run.log"},
		"a log before an unknown step": {file: "log/development.log", steps: "RUN make\n"},
		"compiled Python":              {file: "__pycache__/app.cpython-313.pyc", steps: "RUN make\n"},
		"a database":                   {file: "db.sqlite3", steps: "RUN make\n"},
		"an upload":                    {file: "media/cat.png", steps: "RUN make\n"},
		"another written file":         {file: "state.json"},
		"the Compose file":             {file: "compose.yaml"},
		"a README":                     {file: "README.md"},
		"code that is reloaded":        {file: "app.py", recipes: texts{"web": reloads}},
		"a log, with a worker":         {file: "run.log", recipes: texts{"web": mountsAll, "worker": "build = ."}},

		"code that needs a restart": {file: "app.py", want: true},
		"the Dockerfile":            {file: "Dockerfile", want: true},
		"a manifest":                {file: "requirements.txt", steps: "RUN pip install -r requirements.txt\n", want: true},
		"a file that a step reads":  {file: "deps.txt", steps: "RUN cp deps.txt /opt/\n", want: true},
		"a second copy":             {file: "site.txt", steps: "COPY site.txt /etc/\n", want: true},
		"code of a worker without the mount": {
			file: "app.py", recipes: texts{"web": reloads, "worker": "build = ."}, want: true,
		},
		"a file outside of the mount": {
			file: "state.json", recipes: texts{"web": "build = .\nvolumes = ./src:/app/src"}, want: true,
		},
		"a file below a volume": {
			file: "vendor/a.txt", recipes: texts{"web": "build = .\nvolumes = .:/app, /app/vendor"}, want: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if c.recipes == nil {
				c.recipes = texts{"web": mountsAll}
			}

			f := newFixture(t, c.recipes, texts{"Dockerfile": copyAll + c.steps})
			first := f.lock()
			f.appendLine(c.file)

			same(t, "builds again", f.buildsAgain(), c.want)
			same(t, "lock", f.lock(), first) // the fake engine always builds the same image
		})
	}
}

func TestGitTellsSourceFromOutput(t *testing.T) {
	f := newFixture(t, texts{"web": mountsAll}, texts{"Dockerfile": copyAll, ".gitignore": "out/\n", "config.json": "{}"})
	for _, args := range [][]string{{"init", "-q"}, {"add", "config.json"}} {
		if out, err := exec.Command("git", append([]string{"-C", f.Project}, args...)...).CombinedOutput(); err != nil {
			t.Fatal(string(out), err)
		}
	}

	f.lock()

	f.appendLine("out/chunks/main.js")
	f.appendLine(".git/ORIG_HEAD")
	same(t, "builds after ignored code has changed", f.buildsAgain(), false)

	f.appendLine("config.json")
	same(t, "builds after a tracked file has changed", f.buildsAgain(), true)
}

func TestThePreviousImageIsNotKeptAtAnyPrice(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"it was removed": func(f *fixture) { clear(f.engine.images) },
		"an environment": func(f *fixture) { f.Environment = "prod" },
		"a new base":     func(f *fixture) { f.engine.images["base"] = "newer" },
		"an argument":    func(f *fixture) { f.shell["A"] = "1" },
		"roboconf build": func(f *fixture) {
			if _, err := Rebuild(f.t.Context(), f.engine, f.Request, Renewal{Components: []string{"web"}}); err != nil {
				f.t.Fatal(err)
			}
		},
		"the engine gets copies": func(f *fixture) {
			f.SeesFiles = func(context.Context, string, string) (bool, error) { return false, nil }
			f.lock()
			f.appendLine("run.log")
			f.SeesFiles = nil
		},
	} {
		f := newFixture(t, texts{"web": mountsAll + "build.pass = A"}, texts{"Dockerfile": "FROM base\nCOPY . /app\n"})
		f.engine.images["base"] = "old"
		f.lock()

		change(f)
		same(t, name, f.buildsAgain(), true)
	}
}

func TestTestsLeaveTheImageOfTheLabAlone(t *testing.T) {
	f := newFixture(t, texts{"web": mountsAll}, texts{"Dockerfile": copyAll})
	f.lock()

	f.Mode = image.Test
	same(t, "builds for tests", f.buildsAgain(), true)

	f.Mode = image.Production
	f.appendLine("run.log")
	same(t, "builds after tests", f.buildsAgain(), false)
}
