package all_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/editor/detect/detecttest"
)

// Each project in testdata/processes begins with a paragraph that names its case, followed by the expected result. A
// line "choice: NAME" in that paragraph is the user's choice.
func TestProcesses(t *testing.T) {
	files, _ := filepath.Glob("testdata/processes/*.txtar")
	if len(files) == 0 {
		t.Fatal("testdata has no project")
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			archive, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			comment, _, _ := strings.Cut(string(archive), "\n-- ")
			title, want, _ := strings.Cut(comment+"\n", "\n\n")

			choices := detect.Choices{EarlierModel: strings.Contains(title, "choice: earlier model")}
			if strings.Contains(title, "choice: no services") {
				choices.Needs = []detect.Service{}
			}

			if got := detecttest.Processes(all.Languages(), string(archive), choices); got != want {
				t.Errorf("%s\ngot:\n%swant:\n%s", title, got, want)
			}
		})
	}
}

// No Dockerfile makes the detection panic.
func FuzzOwnDockerfile(f *testing.F) {
	f.Add("FROM node AS a\nWORKDIR /a\nCOPY . .\nRUN npm ci\nFROM node\nCOPY --from=a /a/d* /a ./\nENTRYPOINT [\"start.sh\"]")

	f.Fuzz(func(t *testing.T, dockerfile string) {
		const project = `-- package.json --
{"scripts": {"worker": "node worker.js"}, "dependencies": {"pg": "*", "db-migrate": "*"}}
-- worker.js --
-- migrations/1.js --
-- start.sh --
./start.sh "$@"
-- Dockerfile --
`
		detecttest.Processes(all.Languages(), project+dockerfile, detect.Choices{})
	})
}
