package main

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

var manualDir = flag.String("manual", "", "keep the manual pages in this directory; make dist does")

// The manual pages are generated from the help of the commands. This is a test so that the generator stays out of the
// program.
func TestManualPages(t *testing.T) {
	dir := *manualDir
	if dir == "" {
		dir = t.TempDir()
	}

	root := rootCommand(cli.Streams{}, newHost(nil))
	root.DisableAutoGenTag = true
	if err := doc.GenManTree(root, &doc.GenManHeader{
		Source: "Roboconf Workbench",
		Manual: "User Commands",
	}, dir); err != nil {
		t.Fatal(err)
	}

	testManualPage(t, dir, root)
}

var optionName = regexp.MustCompile(`--[a-z-]+`)

// testManualPage checks the pages of cmd and of all commands below it: name, summary and every option are there.
func testManualPage(t *testing.T, dir string, cmd *cobra.Command) {
	name := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
	text, err := os.ReadFile(filepath.Join(dir, name+".1"))
	if err != nil {
		t.Error(err)
		return
	}

	page := strings.ReplaceAll(string(text), `\-`, "-")
	if want := name + " - " + cmd.Short; !strings.Contains(page, want) {
		t.Errorf("%s.1 lacks its summary %q, which apropos looks for", name, want)
	}

	for _, option := range optionName.FindAllString(cmd.NonInheritedFlags().FlagUsages(), -1) {
		if !strings.Contains(page, option) {
			t.Errorf("%s.1 lacks %s", name, option)
		}
	}

	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			testManualPage(t, dir, sub)
		}
	}
}
