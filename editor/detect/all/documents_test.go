package all_test

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/internal/testing/golden"
)

var taskTitles = map[detect.Task]string{
	detect.Migrate:      "migration",
	detect.Work:         "worker",
	detect.Schedule:     "scheduler",
	detect.ServeSockets: "WebSocket server",
	detect.Seed:         "seed data",
}

// The tables in docs/reference/tools.md list the entries of the code. "make generate" updates them.
func TestFreshTools(t *testing.T) {
	var b strings.Builder
	for _, l := range all.Languages() {
		if len(l.Tools) == 0 || l.Weak {
			continue
		}

		fmt.Fprintf(&b, "\n### %s\n\n| Tool | Task | Dependency | Command |\n| --- | --- | --- | --- |\n", l.Name)
		for _, tool := range l.Tools {
			libraries := ""
			if tool.Libraries != "" {
				libraries = "`" + strings.Join(strings.Fields(tool.Libraries), "`, `") + "`"
			}

			fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", tool.Name, taskTitles[tool.Task], libraries, commandCell(t, l, tool))
		}
	}

	golden.Section(t, "../../../docs/reference/tools.md", b.String()+"\n")
}

// commandCell returns the command that an entry gives its example, or says why it has none.
func commandCell(t *testing.T, l detect.Language, tool detect.Tool) string {
	switch {
	case tool.Obstacle != "":
		return "none; `init` says what to add"
	case tool.Command == "":
		return "none; the program runs it at its start"
	}

	dir := map[string]string{"Go": "golang"}[l.Name]
	example := detecttest.Example(t, "../"+cmp.Or(dir, strings.ToLower(l.Name)), tool)

	result := detecttest.Processes([]detect.Language{l}, example, detect.Choices{})
	matches := commandLines[tool.Task].FindAllStringSubmatch(result, -1)
	if len(matches) == 0 {
		t.Fatalf("the example of %s has no command for its task:\n%s", tool.Name, result)
	}

	return "`" + strings.ReplaceAll(matches[0][1], "|", `\|`) + "`"
}

// commandLines matches the command of each task in a result of detecttest.Processes.
var commandLines = map[detect.Task]*regexp.Regexp{
	detect.Migrate:      regexp.MustCompile(`(?m)^release: (.*)`),
	detect.Work:         regexp.MustCompile(`(?m)^web: .*\n[\w-]+: (.*)`),
	detect.Schedule:     regexp.MustCompile(`(?m)^[\w-]+: (.*)\n  at most one`),
	detect.ServeSockets: regexp.MustCompile(`(?m)^[\w-]+: (.*)\n  on port`),
	detect.Seed:         regexp.MustCompile(`to load it: roboconf exec web -- (.*)`),
}
