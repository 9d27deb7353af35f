package main

import (
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/api"
)

// versionInfo is the JSON of roboconf version.
type versionInfo struct {
	Version string `json:"version"`
	API     int    `json:"api"`
	Go      string `json:"go"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
}

func versionCommand(s cli.Streams) *cobra.Command {
	asJSON := false
	short := false
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Show the version",
		Example: "  roboconf version --json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if asJSON {
				info := versionInfo{version, api.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH}
				return cli.WriteJSON(s.Out, info, "")
			}

			line := versionLine()
			if short {
				line = version + "\n"
			}

			_, err := fmt.Fprint(s.Out, line)
			return err
		},
	}

	cli.JSONFlag(cmd, &asJSON)
	cmd.Flags().BoolVar(&short, "short", false, "print only the version number")

	return cmd
}

// versionLine returns the line that the version command and the flag --version print.
func versionLine() string {
	return fmt.Sprintf("roboconf %s (%s, %s/%s)\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
