package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"mvdan.cc/sh/v3/shell"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// enterProject changes to a new project with the services web and db.
func enterProject(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "shop")
	clitest.Write(t, filepath.Join(dir, "compose.yaml"), "services:\n  web:\n    image: web\n  db:\n    image: db\n")
	t.Chdir(dir)

	var said strings.Builder
	if code := run([]string{"init"}, cli.Streams{In: strings.NewReader(""), Out: &said, Err: &said}); code != 0 {
		t.Fatalf("init: exit code %d\n%s", code, &said)
	}
}

// understand returns what the program makes of a command line, without running a command: its name, the flags that it
// reads and its arguments.
func understand(line string) (string, error) {
	args, err := shell.Fields(line, nil)
	if err != nil {
		return "", err
	}

	root := rootCommand(cli.Streams{Out: io.Discard, Err: io.Discard}, newHost(nil))

	var words []string
	for _, cmd := range allCommands(root) {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if cmd == root {
				if err := checkRootArguments(root, args); err != nil {
					return err
				}
			}

			words = slices.Concat([]string{commandName(cmd)}, changedFlags(cmd), args)
			return nil
		}
	}

	root.SetArgs(prepareArguments(root, args))
	err = root.Execute()

	return strings.Join(words, " "), err
}

func changedFlags(cmd *cobra.Command) (words []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		isEnvironment := f == environmentFlag(cmd)

		switch {
		case !cli.HasOwnValue(f):
		case isEnvironment:
			words = append(words, "env="+f.Value.String())
		case f.Value.Type() == "bool":
			words = append(words, "+"+f.Name)
		default:
			words = append(words, f.Name+"="+f.Value.String())
		}
	})

	return words
}

// Each line of testdata/guesses.txt is a command from the habits of another tool, with what it means here or with the
// command that its error suggests.
func TestGuesses(t *testing.T) {
	table, err := os.ReadFile("testdata/guesses.txt")
	if err != nil {
		t.Fatal(err)
	}

	enterProject(t)
	separator := regexp.MustCompile(`  +`)

	for line := range strings.Lines(string(table)) {
		columns := separator.Split(strings.TrimSpace(line), 2)
		if len(columns) < 2 {
			continue
		}

		guess, want := columns[0], columns[1]
		got, err := understand(guess)
		hint, isHint := strings.CutPrefix(want, "hint: ")

		switch {
		case isHint && (err == nil || !strings.Contains(err.Error(), hint)):
			t.Errorf("%s: got %q, %v; want an error with %q", guess, got, err, hint)
		case !isHint && (err != nil || got != want):
			t.Errorf("%s: got %q, %v; want %q", guess, got, err, want)
		}
	}
}

func TestSuggestionsWorkWhenTyped(t *testing.T) {
	enterProject(t)

	var lines []string
	for _, usual := range commandSynonyms {
		lines = append(lines, strings.Split(strings.ReplaceAll(usual.commands, "...", ""), ", ")...)

		for word := range strings.FieldsSeq(usual.words) {
			if _, err := understand(word); err == nil {
				t.Errorf("%s is a command, and needs no suggestion", word)
			}
		}
	}

	for _, other := range flagsOfOtherCommands {
		lines = append(lines, other.instead)
	}

	for _, line := range lines {
		if _, err := understand(line); err != nil {
			t.Errorf("roboconf %s: %v", line, err)
		}
	}
}

func TestShortcutsLeadToCommandsAndHideNone(t *testing.T) {
	root := rootCommand(cli.Streams{}, newHost(nil))

	for _, s := range shortcuts {
		for _, means := range slices.DeleteFunc([]string{s.means, s.inEnvironment}, func(m string) bool { return m == "" }) {
			if cmd, err := parseCommand(means); err != nil || !cmd.HasParent() {
				t.Errorf("roboconf %s is no command: %v", means, err)
			}
		}

		for typed := range strings.SplitSeq(s.typed, ", ") {
			if cmd, rest, _ := root.Find(strings.Fields(typed)); cmd != root && len(rest) == 0 {
				t.Errorf("the shortcut %s hides a command", typed)
			}
		}
	}
}

// A bare word keeps opening the application in a folder with that name.
func TestNewWordsHideNoFolder(t *testing.T) {
	t.Chdir(t.TempDir())

	for _, word := range []string{"deploy", "restart", "scale", "rollback", "releases", "port", "build", "dev", "setup"} {
		clitest.Write(t, word+"/graph/main.graph", "")

		if got, err := understand(word); err != nil || got != "roboconf ./"+word {
			t.Errorf("%s: got %q, %v", word, got, err)
		}
	}
}
