package main

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
)

// acceptSamples wraps some commands so that they accept samples/NAME without a checkout of the repository. The argument
// stands for the user's copy of the sample, which the workbench opens too. NAME alone is enough where it cannot mean a
// deployment.
func acceptSamples(s cli.Streams, root *cobra.Command) {
	for _, line := range []string{
		"", "up", "sim", "check", "graph", "inspect", "test",
		"image build", "image save", "status", "down", "logs", "open",
	} {
		cmd, _, _ := root.Find(strings.Fields(line)) // all of these commands exist
		run := cmd.RunE
		argIndex := 0
		acceptsBareName := slices.Contains([]string{"up", "image build", "image save"}, line)

		if line == "image save" {
			argIndex = 1
		}

		cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
			if site := reach.SiteFlag(cmd); len(args) <= argIndex || (site != nil && site.Changed) {
				return run(cmd, args)
			}

			if sample, ok := userconfig.NamedSample(args[argIndex]); ok &&
				(acceptsBareName || strings.HasPrefix(args[argIndex], "samples")) {
				args[argIndex], err = userconfig.Sample(sample, s.Language(), os.Getenv)
				if err != nil {
					return err
				} else if acceptsBareName {
					s.Notify("your copy of the sample is in %s", args[argIndex])
				}
			}

			return run(cmd, args)
		}
	}
}
