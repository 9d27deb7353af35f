package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/manualtest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// The commands of the guides that need no engine work as typed, in the tutorial's project.
func TestGuides(t *testing.T) {
	for _, page := range manualtest.Guides(t, manualtest.Files) {
		t.Run(page.Name, func(t *testing.T) {
			t.Parallel()

			home := t.TempDir()
			shell := manualtest.Shell{Dir: filepath.Join(home, "notes"), Env: []string{
				"PATH=" + os.Getenv("PATH"), "HOME=" + home, "DOCKER_HOST=" + noEngine, "LC_ALL=C.UTF-8", "GOGC=400",
			}, Answers: map[string]string{"the value": "sesame"}}
			for name, text := range manualtest.TutorialFiles(t) {
				clitest.Write(t, filepath.Join(shell.Dir, name), text)
			}

			setUp := manualtest.Step{Place: "set-up", Command: "roboconf init", Lines: []string{"…"}}
			page.Steps = slices.Insert(page.Steps, 0, setUp)
			shell.Type(t, page)
		})
	}
}

// Each command of a guide is run by a test, or docs/dev/guides.md says why not. All of them fit the command tree.
func TestGuidesHaveNoUntestedCommand(t *testing.T) {
	exceptions, err := os.ReadFile(testenv.Path(t, "docs", "dev", "guides.md"))
	if err != nil {
		t.Fatal(err)
	}

	counts := map[manualtest.Bed]int{}
	for _, page := range manualtest.Read(t, "guides/*.md") {
		var untested []string
		for _, step := range page.Steps {
			if step.Command == "" {
				continue
			}

			counts[step.Bed]++

			if step.Bed == manualtest.None {
				untested = append(untested, step.Place)
			}

			if err := parseLine(step.Command); err != nil {
				t.Errorf("%s: %s: %v", step.Place, step.Command, err)
			}
		}

		row := fmt.Sprintf("\n| `%s.md` |", page.Name)
		if len(untested) > 0 {
			row += fmt.Sprintf(" %d |", len(untested))
		}

		if strings.Contains(string(exceptions), row) != (len(untested) > 0) {
			t.Errorf("%s.md has %d commands that no test runs %v, and docs/dev/guides.md lists another number",
				page.Name, len(untested), untested)
		}
	}

	t.Logf("commands by bed: %v", counts)
}

func TestGuidesWithWrongCommandsAreFound(t *testing.T) {
	for _, line := range []string{
		"roboconf up --untill started", "echo | A=b roboconf stauts shop", "roboconf push --to", "roboconf token ad x",
	} {
		if parseLine(line) == nil {
			t.Errorf("%q is accepted", line)
		}
	}
}

// parseLine checks the calls of roboconf in a line of a shell, and runs nothing.
func parseLine(line string) error {
	script, err := syntax.NewParser().Parse(strings.NewReader(line), "")
	if err != nil {
		return err
	}

	for node := range syntax.Preorder(script) {
		if call, ok := node.(*syntax.CallExpr); ok && len(call.Args) > 0 && call.Args[0].Lit() == "roboconf" {
			args, err := expand.Fields(nil, call.Args[1:]...)
			if err == nil {
				err = parseArguments(args)
			}

			if err != nil {
				return err
			}
		}
	}

	return nil
}

func parseArguments(args []string) error {
	root := rootCommand(cli.Streams{}, newHost(nil))

	cmd, rest, err := root.Find(prepareArguments(root, args))
	if err != nil {
		return err
	}

	if err := cmd.ParseFlags(rest); err != nil {
		return err
	}

	// The root takes any word for a folder, so a page writes a folder as a path.
	isWord := func(arg string) bool { return !strings.ContainsAny(arg, "./") }
	if !cmd.Runnable() || (!cmd.HasParent() && slices.ContainsFunc(cmd.Flags().Args(), isWord)) {
		return fmt.Errorf("%s has no such command", cmd.CommandPath())
	}

	return cmd.ValidateArgs(cmd.Flags().Args())
}
