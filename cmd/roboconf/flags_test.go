package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
)

// parseCommand parses a command line as the program does, without running the command.
func parseCommand(line string) (*cobra.Command, error) {
	root := rootCommand(cli.Streams{}, newHost(nil))

	cmd, args, err := root.Find(prepareArguments(root, strings.Fields(line)))
	if err != nil {
		return cmd, err
	}

	return cmd, cmd.ParseFlags(args)
}

// Every command that has one spelling of a common flag has all of them, before and after its name, with one effect.
func TestCommonFlagsMeanTheSameEverywhere(t *testing.T) {
	for _, tt := range []struct {
		declared  []string // the flag that the command reads is the first of these that it has
		spellings []string
		want      string
		atLeast   int
	}{
		{[]string{"at", "to"}, []string{"-e x", "--env=x", "--at x", "--to x"}, "x", 45},
		{[]string{"site", "dir"}, []string{"-C x", "--dir x"}, "x", 65},
		{[]string{"plan", "dry-run"}, []string{"-n", "--dry-run"}, "true", 10},
		{[]string{"yes"}, []string{"-y", "--yes"}, "true", 15},
	} {
		count := 0
		for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil)))[1:] {
			has := func(name string) bool { return cmd.Flag(name) != nil && cli.HasOwnValue(cmd.Flag(name)) }
			at := slices.IndexFunc(tt.declared, has)
			if at < 0 || onlyGroups(cmd) {
				continue
			}

			count++
			for _, spelling := range tt.spellings {
				checkFlagValue(t, commandName(cmd)+" "+spelling, tt.declared[at], tt.want)
			}
			checkFlagValue(t, tt.spellings[0]+" "+commandName(cmd), tt.declared[at], tt.want)
		}

		if count < tt.atLeast {
			t.Errorf("only %d commands have %s", count, tt.spellings[0])
		}
	}
}

// onlyGroups reports whether a command declares its flags only for its subcommands.
func onlyGroups(cmd *cobra.Command) bool { return cmd.HasSubCommands() && cmd.HasPersistentFlags() }

func checkFlagValue(t *testing.T, line, name, want string) {
	t.Helper()

	cmd, err := parseCommand(line)
	if err != nil {
		t.Errorf("%s: %v", line, err)
		return
	}

	if f := cmd.Flag(name); f == nil || !f.Changed || f.Value.String() != want {
		t.Errorf("%s does not set --%s to %s", line, name, want)
	}
}

func TestJSONFlagSetsTheFormat(t *testing.T) {
	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		if cmd.Flag("format") != nil && commandName(cmd) != "graph" && !onlyGroups(cmd) {
			checkFlagValue(t, "--json "+commandName(cmd), "format", "json")
		}
	}
}

// The letters of the common flags have no other meaning, and the help shows no older spelling.
func TestHelpShowsOnlyTheCommonSpellings(t *testing.T) {
	letters := map[string]string{"e": "env", "C": "dir", "y": "yes", "n": "dry-run"}

	for _, cmd := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		for letter, name := range letters {
			f := cmd.Flags().ShorthandLookup(letter)
			isTail := f != nil && f.Name == "tail" // as in Docker and tail; logs has no dry run
			if f != nil && f.Name != name && f.Name != letter && !isTail {
				t.Errorf("%s: -%s is --%s", cmd.CommandPath(), letter, f.Name)
			}
		}

		for _, name := range []string{"at", "to", "site", "plan"} {
			if f := cmd.Flag(name); f != nil && !f.Hidden {
				t.Errorf("%s: the help shows --%s", cmd.CommandPath(), name)
			}
		}
	}
}

func TestYesIsNotOfferedForALossOfData(t *testing.T) {
	for _, name := range commandsThatLoseData {
		cmd, err := parseCommand(name + " -y")
		if err == nil || cmd.Flag("confirm") == nil {
			t.Errorf("%s accepts -y, or has no --confirm", name)
		}
	}
}

func TestEnvFlagAlsoSetsVariables(t *testing.T) {
	cmd := &cobra.Command{Use: "exec"}
	at := cmd.Flags().String("at", "", "")
	variables := cmd.Flags().StringArrayP("env", "e", nil, "")
	addCommonFlags(cmd)

	err := cmd.ParseFlags([]string{"-e", "A=1", "-e", "prod", "--env", "B="})
	if err != nil || *at != "prod" || !slices.Equal(*variables, []string{"A=1", "B="}) {
		t.Errorf("got the environment %q and the variables %q: %v", *at, *variables, err)
	}
}

func TestCommonFlagsMoveBehindTheCommand(t *testing.T) {
	root := rootCommand(cli.Streams{}, newHost(nil))

	for line, want := range map[string]string{
		"-C app -e prod status":         "status -C app -e prod",
		"-y config -eprod set A=1":      "config set -y -eprod A=1",
		"-e status status":              "status -e status",
		"--json -e prod stauts web":     "stauts --json -e prod web",
		"-e prod exec web -- ls -n":     "exec -e prod web -- ls -n",
		"--plain shop":                  "--plain shop",
		"-e":                            "-e",
		"__complete -y config set -":    "__complete config set -y -",
		"__complete -C app status -e x": "__complete status -C app -e x",
	} {
		if got := strings.Join(prepareArguments(root, strings.Fields(line)), " "); got != want {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

// Whichever spelling names the environment, ROBOCONF_ENV never replaces it.
func TestFlagWinsOverTheDefaultEnvironment(t *testing.T) {
	t.Setenv(appdir.EnvironmentVariable, "prod")

	for _, c := range allCommands(rootCommand(cli.Streams{}, newHost(nil))) {
		if environmentFlag(c) == nil {
			continue
		}

		for _, spelling := range []string{"-e", "--at", "--to"} {
			cmd, err := parseCommand(commandName(c) + " " + spelling + " staging")
			if err != nil {
				t.Fatal(err)
			}

			_, err = applyEnvironmentVariable(cmd, cli.Streams{Err: io.Discard}, nil)
			if got := environmentFlag(cmd).Value.String(); err != nil || got != "staging" {
				t.Errorf("%s %s staging: the environment is %q: %v", commandName(c), spelling, got, err)
			}
		}
	}
}
