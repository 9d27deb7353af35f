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
	cmd := &cobra.Command{Use: "kit", Short: "Prepare a classroom that has no network access"}
	cmd.AddCommand(makeCommand(s, h), loadCommand(s, h), removeCommand(s))
	return cmd
}

// makeCommand returns the command "kit make", which writes programs, exercises and images into one file. It builds or
// pulls the missing images.
func makeCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o makeOptions
	cmd := &cobra.Command{
		Use:   "make FILE",
		Short: "Bundle programs, exercises and images into one file",
		Long: "Creates a kit: one file with everything that the course needs, plus the samples, packages and " +
			"projects that you name. Missing images are built or pulled first.\n\n" +
			"The kit only works with container engines that have the same CPU architecture as yours.",
		Example: "  roboconf kit make workshop.kit\n  roboconf kit make small.kit --without storm\n" +
			"  roboconf kit make shop.kit --course none --project shop --package redis",
		Args: cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return o.makeKit(cmd.Context(), s, h.Version, args[0]) },
	}

	f := cmd.Flags()
	f.StringVar(&o.course, "course", "", "a file or folder with your own exercises, or none")
	f.StringSliceVar(&o.without, "without", nil, "leave out the images of these exercises")
	f.StringSliceVar(&o.samples, "sample", nil, "include the images of these samples, or all")
	f.StringSliceVar(&o.packages, "package", nil, "include the images of these packages, or all")
	f.StringArrayVar(&o.projects, "project", nil, "include the files and images of this project")
	f.StringArrayVar(&o.programs, "program", nil, "include the roboconf executable for another system, such as macOS")

	return cmd
}

// loadCommand returns the command "kit load", which imports the images of a kit into the container engine, and unpacks
// its projects and exercises.
func loadCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var into string
	cmd := &cobra.Command{
		Use:   "load FILE",
		Short: "Load the images, exercises and projects of a kit",
		Long: "Verifies a kit, loads the missing images into the container engine, and unpacks the projects and " +
			"exercises. Existing files are never overwritten.",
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

	cmd.Flags().StringVar(&into, "into", ".", "folder to unpack the projects and exercises into")
	return cmd
}

// removeCommand returns the command "kit remove", which deletes the build steps of all kits from the container engine,
// for all its users, and then deletes the local record.
func removeCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:   "remove",
		Short: "Remove the cached build steps of all kits",
		Long: "Removes the cached build steps of all kits from the container engine, so that builds download their " +
			"dependencies again. This affects all users of the engine. Your files, your deployments and the images " +
			"of machines are kept.",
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
