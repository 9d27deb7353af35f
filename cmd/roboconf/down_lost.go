package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/deployment"
)

// addLost adds the flag that gives hosts up. It is one text, so that it reaches the host of a manager as typed.
func addLost(cmd *cobra.Command) {
	cmd.Flags().String("lost", "", "give up these hosts, separated by commas, if they do not answer: they are gone for good")
}

// lostHosts returns the hosts that the user gives up.
func lostHosts(cmd *cobra.Command) []string {
	text, _ := cmd.Flags().GetString("lost") // a command without the flag gives up none
	return strings.Fields(strings.ReplaceAll(text, ",", " "))
}

// adviseLost adds to an error about hosts that are away the command that gives them up.
func adviseLost(f deployment.Record, err error) error {
	var away *deployment.HostsAwayError
	if !errors.As(err, &away) {
		return err
	}
	flag := shellword.Join("--lost", strings.Join(away.Hosts, ","))
	return fmt.Errorf("%w; if it is gone for good: %s %s", err, selectorOf(f.Source, f.Environment).command("down"), flag)
}
