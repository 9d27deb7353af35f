package tui_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

// copied returns the text that a key copies in the Commands pane.
func (p *driver) copied(key string) string {
	p.t.Helper()
	p.Keys("ctrl+k", "k", key)
	return strings.ReplaceAll(p.Clipboard, p.dir, "DIR")
}

// The command of a simulation reproduces it: the same operations at the same times, and the same trace.
func TestCommandsTellTheSameStory(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("f5")
	p.WaitRest()
	p.choose("/back/mysql")
	p.Keys("t")
	p.WaitRest()
	p.choose("/app1")
	p.Keys("!", "k")
	p.WaitRest()

	line := p.copied("enter")
	told, ok := strings.CutPrefix(line, `printf '%s\n' `)
	told, _, also := strings.Cut(told, " | roboconf sim --seed 1 --scenario - DIR")
	if !ok || !also {
		t.Fatalf("copied %q", line)
	}

	var lines []string
	for _, quoted := range regexp.MustCompile(`'[^']*'|\S+`).FindAllString(told, -1) {
		lines = append(lines, strings.Trim(quoted, "'"))
	}

	story, err := scenario.Parse("", strings.Join(lines, "\n"))
	if err != nil {
		t.Fatal(err)
	}

	report := simulator.Run(p.ws.Snapshot().Result.App, simulator.Options{Seed: 1, Scenario: story})
	had := p.entries()
	for i := range had.Len() {
		if i >= report.Trace.Len() || report.Trace.At(i) != had.At(i) {
			t.Fatalf("%s\nentry %d differs", strings.Join(lines, "\n"), i)
		}
	}
}

// Each action in a lab has a command. The tests of the program run the commands in testdata/commands.txt.
func TestCommandsOfALab(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.Keys("f5", "l")
	p.WaitRest()
	p.choose("/back/mysql")
	p.Keys("t")
	p.hear()
	p.Keys("w", "esc")
	p.Keys("o", "esc", "esc")
	p.choose("/back")
	p.Keys("!", "k")
	p.hear()
	p.Keys("x")
	p.Keys("shift+f5", "y")
	p.Keys("ctrl+k", "k")
	p.See("undeployed the lab", "roboconf down ")
	p.frame("commands")
	golden.Equal(t, "commands.txt", []byte(p.copied("a")))
}
