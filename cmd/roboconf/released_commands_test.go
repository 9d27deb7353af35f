package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/agentd/launch"
)

// Scripts of users find each command and flag again, and each setting of the agent.
func TestReleasedCommands(t *testing.T) { eachRelease(t, testReleasedCommands) }

func testReleasedCommands(t *testing.T, released string) {
	text, err := os.ReadFile(filepath.Join(released, "commands.txt"))
	if err != nil {
		t.Fatal(err)
	}

	root := rootCommand(cli.Streams{In: strings.NewReader(""), Out: io.Discard, Err: io.Discard}, newHost(nil))
	var help bytes.Buffer
	(&launch.Program{Args: []string{"--help"}, Out: &help, Err: io.Discard}).Run(t.Context())
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if words[0] == "roboconf-agent" {
			if !regexp.MustCompile(`(?m)^  (--)?` + strings.TrimPrefix(words[1], "--") + ` `).
				MatchString(help.String()) {
				t.Errorf("gone: %s", line)
			}
		} else if err := findCommand(root, words[1:]); err != nil {
			t.Errorf("%s: %v", strings.TrimSpace(line), err)
		}
	}
}

// findCommand looks for a command and the flag after it, if there is one: "up --beat VALUE", "up -v".
func findCommand(root *cobra.Command, words []string) error {
	at := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "-") })
	if at < 0 {
		at = len(words)
	}

	cmd, rest, err := root.Find(words[:at])
	if err != nil || len(rest) > 0 {
		return errors.Join(errors.New("no such command"), err)
	}

	if at == len(words) {
		return nil
	}

	cmd.InitDefaultHelpFlag()
	name := strings.TrimLeft(words[at], "-")
	flag := cmd.Flag(name)

	if !strings.HasPrefix(words[at], "--") {
		if cmd.Flags().ShorthandLookup(name) == nil && cmd.InheritedFlags().ShorthandLookup(name) == nil {
			return errors.New("no such flag")
		}
		return nil
	}

	if flag == nil {
		return errors.New("no such flag")
	}

	needed := flag.NoOptDefVal == ""
	had := at < len(words)-1
	if needed != had {
		return fmt.Errorf("it needs a value: %t, was %t", needed, had)
	}

	return nil
}
