package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/docs/start"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/manualtest"
)

func TestTutorialsHaveTheSameSteps(t *testing.T) {
	for what, pattern := range map[string]string{
		"commands": `(?m)^\$ (.*?)(?: +# .*)?$`,
		"files":    "(?s)\n\n```(?:python|roboconf)?\n(.*?)```",
		"names":    "(?m)^`(.*)` ?:$",
		"links":    `\]\((\.\./.*?)\)`,
	} {
		find := regexp.MustCompile(pattern).FindAllStringSubmatch
		english := find(start.Tutorial, -1)
		french := find(start.FrenchTutorial, -1)
		if len(english) < 3 || !slices.EqualFunc(english, french, func(a, b []string) bool { return a[1] == b[1] }) {
			t.Errorf("the %s differ:\n%q\n%q", what, english, french)
		}
	}
}

func TestTutorialShowsWhatInitWrites(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "notes")
	for name, text := range manualtest.TutorialFiles(t) {
		clitest.Write(t, filepath.Join(dir, name), text)
	}

	block := func(head string) string {
		_, rest, found := strings.Cut(start.Tutorial, "```"+head+"\n")
		if !found {
			t.Fatalf("the tutorial has no block %q", head)
		}

		text, _, _ := strings.Cut(rest, "\n```")
		return text
	}

	t.Chdir(dir)
	var said strings.Builder
	run([]string{"init"}, cli.Streams{Out: &said, Err: &said})
	if err := manualtest.CheckOutput(said.String(), block("console\n$ roboconf init")); err != nil {
		t.Error(err)
	}

	graph, err := os.ReadFile("roboconf/graph/main.graph")
	for component := range strings.SplitSeq(block("roboconf"), "\n\n") {
		if !strings.Contains(string(graph), "\n"+component) {
			t.Errorf("init does not write\n%s\nbut (%v)\n%s", component, err, graph)
		}
	}
}
