package authoring

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
)

// PackagesCommand returns the command roboconf packages.
func PackagesCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o changeOptions
	var format string
	cmd := &cobra.Command{
		Use:   "packages",
		Short: "List, show, upgrade, remove and test packages",
		Long: "Lists the packages that the application uses, followed by the other built-in packages. The " +
			"application keeps its own copy of each package in packages/, so installing a new version of roboconf " +
			"does not change them. To get newer versions, use roboconf packages upgrade.",
		Example: "  roboconf packages\n  roboconf packages show postgresql",
		Args:    cli.UnknownSubcommand,
		RunE: func(*cobra.Command, []string) error {
			d, err := o.openDraftIfAny()
			if err != nil {
				return err
			}
			return listPackages(s, edit.List(d), format)
		},
	}

	cmd.Flags().StringVar(&o.site, "site", "", "folder of the application (default: this folder)")
	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	cmd.AddCommand(showPackageCommand(s), upgradeCommand(s), restoreCommand(s), removePackageCommand(s),
		testPackagesCommand(s, h))

	return cmd
}

// openDraftIfAny is like openDraft, but returns a nil draft outside of an application.
func (o changeOptions) openDraftIfAny() (*edit.Draft, error) {
	info, err := os.Stat(appdir.Current() + "/descriptor")
	inApplication := err == nil && info.IsDir()
	if o.site == "" && !inApplication {
		return nil, nil
	}

	return o.openDraft()
}

// listPackages prints the given packages as JSON, or as a table that says which packages are added, edited or have a
// newer version.
func listPackages(s cli.Streams, list []edit.Entry, format string) error {
	if format == "json" {
		return cli.WriteJSON(s.Out, list, "  ")
	}

	var rows [][]string
	for _, e := range list {
		var state []string
		if e.Added {
			state = append(state, s.Text("[[package]]added"))
		}

		if e.Added && e.Source != packages.Builtin {
			state[0] = s.Text("from %s", cmp.Or(i18n.Raw(e.Source), "this application"))
		}
		if e.Edited {
			state = append(state, s.Text("[[package]]edited"))
		}
		if e.Newer != "" {
			state = append(state, s.Text("%s is available", e.Newer))
		}

		row := []string{
			e.Name, e.Version.String(), strings.Join(e.Provides, ", "),
			strings.Join(state, ", "), s.Text(e.Description),
		}

		for i := range row {
			row[i] = cli.Streams{}.Clean(row[i])
		}

		rows = append(rows, row)
	}

	return s.Styles().Table(s.Out, s.Texts("PACKAGE", "VERSION", "PROVIDES", "STATE", "DESCRIPTION"), rows, nil)
}

// showPackageCommand returns the command "packages show", which prints the page of a package. It uses the application's
// copy of the package if there is one, and fetches the package otherwise.
func showPackageCommand(s cli.Streams) *cobra.Command {
	var o changeOptions
	cmd := &cobra.Command{
		Use:   "show PACKAGE",
		Short: "Show the documentation of a package",
		Long: "Shows what a package provides, with its variables and its limits. If the application has " +
			"its own copy of the package, that copy is used.",
		Example:           "  roboconf packages show postgresql",
		Args:              cli.ExactArgs(1),
		ValidArgsFunction: completePackages(s),
		RunE: func(cmd *cobra.Command, args []string) error {
			ref, err := catalogue.ParseRef(args[0])
			if err != nil {
				return err
			}

			// An application that cannot be opened is only an error if the user has named it.
			d, err := o.openDraftIfAny()
			if err != nil && o.site != "" {
				return err
			}

			// Prefer the application's copy of the package to the one in the catalogue.
			var p *catalogue.Package
			if d != nil && ref.Tag == "" && d.Model().Package(args[0]) != nil {
				p, err = d.Package(args[0])
			} else {
				p, err = catalogue.Fetch(cmd.Context(), ref, ".")
			}

			if err != nil {
				return err
			}

			page := s.Text(p.Page())
			_, err = io.WriteString(s.Cleaned().Out,
				strings.ReplaceAll(fmt.Sprintf("%s %s\n\n%s", p.Name, p.Version, page), "\r\n", "\n"))

			return err
		},
	}

	cmd.Flags().StringVar(&o.site, "site", "", "folder of the application (default: this folder)")
	return cmd
}

// upgradeCommand returns the command "packages upgrade", which shows what newer versions of packages change, and writes
// them into the application after a confirmation.
func upgradeCommand(s cli.Streams) *cobra.Command {
	var o changeOptions
	cmd := &cobra.Command{
		Use:   "upgrade [PACKAGE[@VERSION]...]",
		Short: "Upgrade packages to newer versions",
		Long: "Finds the newest compatible version of each package at its source, shows what would change, and asks " +
			"for confirmation. You see the files and variables that change, the files that you have overridden, and " +
			"the instances that will restart.\n\n" +
			"To change the source of a package, give a folder or a git tag instead of a name.",
		Example: "  roboconf packages upgrade\n  roboconf packages upgrade search@2.0.0",
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.previewAndWrite(cmd.Context(), s, true, func(d *edit.Draft) error {
				refs, err := parseRefs(args, d.Dir())
				if err != nil {
					return err
				}
				return d.Upgrade(cmd.Context(), refs)
			})
		},
	}

	o.addFlags(cmd)
	return cmd
}

func restoreCommand(s cli.Streams) *cobra.Command {
	var o changeOptions
	cmd := &cobra.Command{
		Use:   "restore PACKAGE...",
		Short: "Discard your changes to a package",
		Long: "Fetches the version that is recorded in packages.lock, shows how your copy differs from it, and " +
			"asks before replacing your copy.",
		Example: "  roboconf packages restore redis",
		Args:    cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			restore := func(d *edit.Draft, name string) error { return d.Restore(cmd.Context(), name) }
			return o.previewAndWrite(cmd.Context(), s, true, forEachPackage(args, restore))
		},
	}

	o.addFlags(cmd)
	return cmd
}

func removePackageCommand(s cli.Streams) *cobra.Command {
	var o changeOptions
	cmd := &cobra.Command{
		Use:   "remove PACKAGE...",
		Short: "Remove a package and its instances",
		Long: "Removes a package from your files, along with its instances, machines and commands. It shows the " +
			"changes and asks for confirmation first.\n\n" +
			"Anything that is running is removed by the next up or deploy. Volumes are kept until you delete them " +
			"with roboconf volume remove.",
		Example: "  roboconf packages remove redis",
		Args:    cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.previewAndWrite(cmd.Context(), s, true, forEachPackage(args, (*edit.Draft).Remove))
		},
	}

	o.addFlags(cmd)
	return cmd
}

// forEachPackage returns a change that calls do once for each name, in the given order.
func forEachPackage(names []string, do func(*edit.Draft, string) error) func(*edit.Draft) error {
	return func(d *edit.Draft) error {
		seen := map[string]bool{}
		for _, name := range names {
			name = strings.ToLower(name)
			if seen[name] {
				continue
			}

			seen[name] = true
			if err := do(d, name); err != nil {
				return err
			}
		}
		return nil
	}
}
