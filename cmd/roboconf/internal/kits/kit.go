// Package kits implements roboconf kit, which prepares hosts without network.
package kits

import (
	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/runtime/build"
)

// Command returns roboconf kit.
func Command(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{Use: "kit", Short: "Bring programs, exercises and images to a room without network"}
	cmd.AddCommand(makeCommand(s, h), loadCommand(s, h), removeCommand(s))
	return cmd
}

// makeCommand returns the command "kit make", which writes programs, exercises and images into one file. It builds or
// pulls the missing images.
func makeCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o makeOptions
	cmd := &cobra.Command{
		Use:   "make FILE",
		Short: "Write one file with programs, exercises and images",
		Long: "Writes a kit with all that the course needs, and with the samples, packages\n" +
			"and projects that you name. It builds or pulls the images that are missing.\n" +
			"The kit is for engines with the processor of yours.",
		Example: "  roboconf kit make workshop.kit\n  roboconf kit make small.kit --without storm\n" +
			"  roboconf kit make shop.kit --course none --project shop --package redis",
		Args: cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return o.makeKit(cmd.Context(), s, h.Version, args[0]) },
	}

	f := cmd.Flags()
	f.StringVar(&o.course, "course", "", "a file or folder with your own exercises, or none")
	f.StringSliceVar(&o.without, "without", nil, "leave out the images of these exercises")
	f.StringSliceVar(&o.samples, "sample", nil, "add the images of these samples, or of all")
	f.StringSliceVar(&o.packages, "package", nil, "add the images of these packages, or of all")
	f.StringArrayVar(&o.projects, "project", nil, "add the files and the images of a project")
	f.StringArrayVar(&o.programs, "program", nil, "add the roboconf of another system, such as macOS")

	return cmd
}

// loadCommand returns the command "kit load", which imports the images of a kit into the container engine, and unpacks
// its projects and exercises.
func loadCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var into string
	cmd := &cobra.Command{
		Use:   "load FILE",
		Short: "Load the images, exercises and projects of a kit",
		Long: "Checks a kit, gives the engine the images that it lacks, and unpacks projects\n" +
			"and exercises. Files that exist are never replaced.",
		Example: "  roboconf kit load workshop.kit",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return loader{
				Streams: s,
				version: h.Version,
				destDir: into,
				connect: connectEngine,
			}.load(cmd.Context(), args[0])
		},
	}

	cmd.Flags().StringVar(&into, "into", ".", "the folder for projects and exercises")
	return cmd
}

// removeCommand returns the command "kit remove", which deletes the build steps of all kits from the container engine,
// for all its users, and then deletes the local record.
func removeCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:   "remove",
		Short: "Make builds download their dependencies again",
		Long: "Removes the build steps of all kits from the engine, for all its users.\n" +
			"Your files, your deployments and the images of machines stay.",
		Example: "  roboconf kit remove",
		Args:    cli.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			e, err := docker.Connect(cmd.Context(), docker.HostDiscovery(), "")
			if err != nil {
				return err
			}
			defer e.Close()

			n, err := e.RemoveTags(cmd.Context(), build.StepPrefix)
			s.Notify("build steps removed: %d", n)
			if err != nil {
				return err
			}

			return removeRecord()
		},
	}
}
