package imaging

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// Command returns roboconf image.
func Command(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "image",
		Short: "Manage container images",
		Long: "Machines that are containers (handler = docker) run images that contain the Debian packages they " +
			"need. These images are built automatically when the application starts. Use these commands to build " +
			"them in advance, or to copy them to a host that has no network access.",
		Example: "  roboconf image build\n  roboconf image list",
		Args:    cobra.NoArgs,
	}

	cmd.AddCommand(buildCommand(s), listCommand(s), saveCommand(s), loadCommand(s), pushCommand(s, h), removeCommand(s))
	return cmd
}

// withEngine connects to the container engine of this host and calls do.
func withEngine(ctx context.Context, do func(e *docker.Engine) error) error {
	e, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	if err != nil {
		return err
	}
	return errors.Join(do(e), e.Close())
}

// buildCommand returns the command "image build", which builds the images for the machines of a trusted application, or
// one image with the given Debian packages.
func buildCommand(s cli.Streams) *cobra.Command {
	var packages []string
	var clean bool
	cmd := &cobra.Command{
		Use:   "build [DIR]",
		Short: "Build the images of an application",
		Long: "Builds the images that the machines of an application need, and prints their tags. The images are " +
			"defined by docker.image and machine.packages in the targets, and by data.machine.packages in the " +
			"instances. With --packages, it builds a single image with those packages instead.\n\n" +
			"Existing images are reused. --clean rebuilds all of them, on a base image that contains nothing from " +
			"this computer.",
		Example: "  roboconf image build\n  roboconf image build --packages haproxy,tomcat10",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			images := []docker.Image{docker.MachineImage("", packages)}

			if len(args) > 0 && packages != nil {
				return i18n.Errorf("use either a folder or --packages")
			}

			if packages == nil {
				var err error
				if images, err = readMachineImages(s, appdir.Of(args)); err == nil {
					err = CheckImagesTrusted(s, appdir.Of(args))
				}

				if err != nil {
					return err
				}
			}

			return withEngine(cmd.Context(), func(e *docker.Engine) error {
				return buildImages(cmd.Context(), s, e, images, clean)
			})
		},
	}

	cmd.Flags().StringSliceVar(&packages, "packages", nil, "build one image with these Debian packages")
	cmd.Flags().BoolVar(&clean, "clean", false,
		"rebuild everything, with a base image from Debian's mirrors (needs root and mmdebstrap)")

	return cmd
}

// rebuildBaseImages builds clean base images for the Debian releases that the images use.
func rebuildBaseImages(ctx context.Context, s cli.Streams, e *docker.Engine, images []docker.Image) error {
	for _, r := range debian.Releases() {
		if !slices.ContainsFunc(images, func(i docker.Image) bool { return i.System() == r.System() }) {
			continue
		}

		if err := e.CleanBase(ctx, r, s.Report); errors.Is(err, docker.ErrNoClean) {
			s.Notify("%v: building the normal base image instead", err)
		} else if err != nil {
			return i18n.Errorf("build a clean base image: %w", err)
		}
	}

	return nil
}

// buildImages builds the images that do not exist yet, or all of them if clean is set, and prints their tags.
func buildImages(ctx context.Context, s cli.Streams, e *docker.Engine, images []docker.Image, clean bool) error {
	if clean {
		if err := rebuildBaseImages(ctx, s, e, images); err != nil {
			return err
		}
	}

	for _, i := range images {
		make := e.Prepare
		if clean && !i.IsBase() { // a base was just built
			make = e.Renew
		}

		tag, err := make(ctx, i, s.Report)
		if err != nil {
			return err
		}

		if _, err := fmt.Fprintln(s.Out, tag); err != nil {
			return err
		}
	}

	return nil
}

// readMachineImages returns the images for the machines of an application, without duplicates, sorted by tag.
func readMachineImages(s cli.Streams, dir string) ([]docker.Image, error) {
	app, err := appfiles.Read(s, dir)
	if err != nil {
		return nil, err
	}

	targets, err := template.Targets(os.DirFS(dir), app.Graph)
	if err != nil {
		return nil, err
	}

	list := container.Images(app, targets)
	if len(list) == 0 {
		return nil, i18n.Errorf("%s has no machines; use --packages", dir)
	}

	return list, nil
}

// CheckImagesTrusted returns an error if building the images would run their programs with this host's network and the
// user has not allowed that.
func CheckImagesTrusted(s cli.Streams, dir string) error {
	app, err := appfiles.Read(s, dir)
	if err != nil {
		return err
	}

	targets, err := template.Targets(os.DirFS(dir), app.Graph)
	if err != nil {
		return err
	}

	store, err := reach.TrustStore()
	if err != nil {
		return err
	}

	folder := trust.Folder(dir)
	missing, err := store.Missing(folder, platform.Uses(app, targets, container.ImageUses))
	if err == nil && len(missing) > 0 {
		err = i18n.Errorf("%w; to allow it, run roboconf trust add %s", &trust.Needed{Folder: folder, Uses: missing},
			shellword.File(dir))
	}

	return err
}

// listCommand returns the command "image list", which prints the machine images in the container engine.
func listCommand(s cli.Streams) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the images that roboconf has built",
		Example: "  roboconf image list --json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			write := map[string]func(cli.Streams, []docker.PreparedImage) error{
				"text": writeImages,
				"json": func(s cli.Streams, list []docker.PreparedImage) error {
					return cli.WriteJSON(s.Out, list, "  ")
				},
			}[format]

			return withEngine(cmd.Context(), func(e *docker.Engine) error {
				list, err := e.Images(cmd.Context())
				if err != nil {
					return err
				}
				return write(s, list)
			})
		},
	}

	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

func writeImages(s cli.Streams, list []docker.PreparedImage) error {
	var rows [][]string
	for _, i := range list {
		created := i.Created.Local().Format("2006-01-02 15:04")
		rows = append(rows, []string{i.Tag, s.Text("%d MB", i.Bytes/1e6), created, strings.Join(i.Packages, " ")})
	}
	return s.Styles().Table(s.Out, nil, rows, nil)
}

// saveCommand returns the command "image save", which exports the machine images of an application from the container
// engine into one file.
func saveCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:   "save FILE [DIR]",
		Short: "Save the images of an application to a file",
		Long: "Saves the images of an application to one compressed file, which you can load on a host that has " +
			"no network access.",
		Example: "  roboconf image save lamp.tar.gz",
		Args:    cli.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			images, err := readMachineImages(s, appdir.Of(args[1:]))
			if err != nil {
				return err
			}

			return withEngine(cmd.Context(), func(e *docker.Engine) error {
				var tags []string
				for _, i := range images {
					tag, err := e.FindExistingTag(cmd.Context(), i)
					if err != nil {
						return err
					} else if tag != "" && tag != i.Tag {
						s.Notify("%s is saved instead of %s, and only works on hosts with the same operating system "+
							"as this one",
							tag, i.Tag)
					}
					tags = append(tags, cmp.Or(tag, i.Tag))
				}

				return cli.WriteFileAtomically(args[0],
					func(to io.Writer) error {
						return e.Save(cmd.Context(), to, tags, s.Report)
					})
			})
		},
	}
}

// loadCommand returns the command "image load", which imports the images of a file into the container engine, and
// prints their tags.
func loadCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:     "load FILE",
		Short:   "Load images from a file created by image save",
		Example: "  roboconf image load lamp.tar.gz",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := os.Open(args[0])
			if err != nil {
				return err
			}
			defer f.Close()

			return withEngine(cmd.Context(), func(e *docker.Engine) error {
				tags, err := e.Load(cmd.Context(), f, s.Report)
				if err != nil {
					return i18n.Errorf("%s: %w", args[0], err)
				}

				_, err = fmt.Fprintln(s.Out, strings.Join(tags, "\n"))
				return err
			})
		},
	}
}

// removeCommand returns the command "image remove", which deletes machine images from the container engine. It stops at
// the first error.
func removeCommand(s cli.Streams) *cobra.Command {
	return &cobra.Command{
		Use:     "remove TAG...",
		Short:   "Remove images that roboconf has built",
		Example: "  roboconf image remove roboconf/machine:haproxy_tomcat10",
		Args:    cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withEngine(cmd.Context(), func(e *docker.Engine) error {
				for _, tag := range args {
					if err := e.RemoveOwnImage(cmd.Context(), tag); err != nil {
						return err
					}
					s.Notify("removed %s", tag)
				}
				return nil
			})
		},
	}
}
