package authoring

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

// changeOptions are the options of all commands that change the packages of an application.
type changeOptions struct {
	site        string
	yes, dryRun bool
}

func (o *changeOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.site, "site", "", "folder of the application (default: this folder)")
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&o.dryRun, "dry-run", "n", false, "show the changes without writing them")
}

func (o changeOptions) openDraft() (*edit.Draft, error) {
	if o.site == "" {
		return edit.Open(appdir.Current())
	}

	if err := appdir.CheckFolder(o.site); err != nil {
		return nil, err
	}

	return edit.Open(o.site)
}

// previewAndWrite applies do to a draft of the application, prints the diff, and writes the files. It asks for
// confirmation first if ask is set or if the change has cautions.
func (o changeOptions) previewAndWrite(ctx context.Context, s cli.Streams, ask bool, do func(*edit.Draft) error) error {
	d, err := o.openDraft()
	if err != nil {
		return err
	}

	if err := do(d); err != nil {
		return err
	}

	c, err := d.Finish()
	if err != nil {
		return err
	}

	c.Translate(s.Language())

	if _, err := io.WriteString(s.Out, paintDiff(s, c.Diff())); err != nil {
		return err
	}

	for _, note := range c.Notes {
		s.Notify("%s", note)
	}

	for _, caution := range c.Cautions {
		s.Notify("%s", s.ErrStyles().Sign(theme.Severe, s.Text("! %s", caution)))
	}

	needsConfirmation := ask || len(c.Cautions) > 0
	switch {
	case len(c.Files) == 0:
		s.Notify("nothing to change")
		return nil
	case o.dryRun:
		s.Notify("dry run: nothing was written")
		return nil
	case !o.yes && needsConfirmation:
		if err := cli.Confirm(ctx, s, "Write these changes?"); errors.Is(err, cli.ErrRefused) {
			return err
		} else if err != nil {
			return i18n.Errorf("nothing was written: %w", err)
		}
	}

	if err := c.Write(ctx); err != nil {
		return err
	}

	s.Notify("the files are updated; run roboconf up to start the application, or roboconf sim to simulate it")
	return nil
}

// paintDiff returns a unified diff in colour, with each line made safe for a terminal. It prints nothing.
func paintDiff(s cli.Streams, diff string) string {
	var out strings.Builder
	roles := map[byte]theme.Role{'+': theme.Good, '-': theme.Severe, '@': theme.Muted}
	for line := range strings.Lines(diff) {
		role, marked := roles[line[0]]
		if strings.HasPrefix(line, "+++ ") || strings.HasPrefix(line, "--- ") {
			role = theme.Strong
		}

		line = strings.ReplaceAll(cli.Streams{}.Clean(strings.TrimSuffix(line, "\n")), "\r", " ")
		if marked {
			line = s.Styles().Paint(role, line)
		}

		out.WriteString(line + "\n")
	}

	return out.String()
}

// parseRefs parses the package references that a user typed, for the application in dir.
func parseRefs(words []string, dir string) (refs []catalogue.Ref, err error) {
	for _, word := range words {
		ref, err := catalogue.ParseRef(strings.TrimSpace(word))
		if err != nil {
			return nil, err
		}
		refs = append(refs, ref.From(dir))
	}

	return refs, nil
}

// completePackages completes the names of built-in packages.
func completePackages(s cli.Streams) cobra.CompletionFunc {
	return func(*cobra.Command, []string, string) (names []string, _ cobra.ShellCompDirective) {
		for _, p := range catalogue.Builtin() {
			names = append(names, p.Name+"\t"+s.Text(p.Summary()))
		}
		return names, cobra.ShellCompDirectiveDefault
	}
}

// AddCommand returns the command roboconf add.
func AddCommand(s cli.Streams) *cobra.Command {
	var o changeOptions
	var service edit.Service
	cmd := &cobra.Command{
		Use:   "add PACKAGE... [--for COMPONENT]",
		Short: "Add a database, a cache, a queue, or your own program",
		Long: "Adds a ready-made service to the application. The package is copied into packages/, and its server is " +
			"added on a new machine. Each component that uses the service gets a binding to it, with its own " +
			"account. This replaces any binding that it had to another server.\n\n" +
			"The command shows the changes, then writes them to your files. It does not start anything.\n\n" +
			"PACKAGE is a name from roboconf packages, a facet such as sql, a folder such as ./search, or a git tag " +
			"such as https://example.org/ops.git//search@v1.2.0.",
		Example: "  roboconf add postgresql --for Shop\n  roboconf add redis --for ShopWeb --on /back\n" +
			"  roboconf add app Shop --needs sql,cache",
		Args:              cli.MinimumNArgs(1),
		ValidArgsFunction: completePackages(s),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.previewAndWrite(cmd.Context(), s, false, func(d *edit.Draft) error {
				refs, err := parseRefs(args, d.Dir())
				for _, service.Ref = range refs {
					if err == nil {
						err = d.Add(cmd.Context(), service)
					}
				}
				return err
			})
		},
	}

	cmd.Flags().StringSliceVar(&service.For, "for", nil,
		"components to bind to the service (default: those that import its facet and have no binding yet)")
	cmd.Flags().StringVar(&service.On, "on", "",
		"put the server on the machine with this path, instead of a new machine")
	cmd.Flags().StringVar(&service.As, "as", "", "name of the new machine; use it to add a second server")
	o.addFlags(cmd)
	cmd.AddCommand(addAppCommand(s))

	return cmd
}

type addAppOptions struct {
	changeOptions
	app         edit.App
	needs, cron []string
}

// addAppCommand returns the command "add app", which previews and writes the components for the processes of the user's
// own program.
func addAppCommand(s cli.Streams) *cobra.Command {
	var o addAppOptions
	cmd := &cobra.Command{
		Use:   "app [NAME] [--source DIR] [--needs FACET,...]",
		Short: "Add your own program",
		Long: "Adds one component for each process of your program. The web process runs behind a load balancer, and " +
			"release runs before the others. A line of the Procfile that is named in --cron runs on a schedule, and " +
			"every other line runs as a worker. The processes reach their services through variables such as " +
			"DATABASE_URL.\n\n" +
			"NAME is the name of the component that they share, and defaults to the name of the application. Run the " +
			"command again after you change the Procfile.\n\n" +
			"If the program only needs Debian packages, its source is copied to the machines, which can be " +
			"containers or servers. Otherwise, an image is built with its dependencies, as with roboconf init, and " +
			"services are suggested from the drivers among those dependencies.",
		Example: "  roboconf add app Shop --source src --needs sql,cache,amqp --count 2\n" +
			"  roboconf add app --packages python3-django --cron 'report=0 6 * * *'",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.app.Name = strings.Join(args, "")
			if cmd.Flags().Changed("count") && o.app.Count < 1 {
				return i18n.Errorf("--count is the number of web replicas, and must be at least 1")
			}
			return o.previewAndWrite(cmd.Context(), s, false, func(d *edit.Draft) error {
				return o.run(cmd.Context(), d)
			})
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.app.Source, "source", "", "folder of the program (default: src, or the application)")
	f.StringVar((*string)(&o.app.Form), "form", "",
		"source or image (default: the current form, or else one that works)")
	f.StringVar(&o.app.Start, "start", "", "command that starts the web process of an image, if it is not detected")
	f.StringVar(&o.app.Program, "app", "", "program to run, if the source contains several")
	f.StringSliceVar(&o.needs, "needs", nil,
		"facets or packages that the program needs: sql, cache, amqp, mqtt, ldap, mariadb, ..., or none")
	f.StringSliceVar(&o.app.Packages, "packages", nil,
		"Debian packages to install, in addition to those of the Aptfile and the language")
	f.IntVar(&o.app.Count, "count", 0, "number of web replicas (default 1)")
	f.StringArrayVar(&o.cron, "cron", nil,
		"NAME=EXPRESSION: run this line of the Procfile on a cron schedule, instead of continuously")
	f.StringVar(&o.app.Balancer, "balancer", "",
		"haproxy, nginx or none (default: the one that the application already has, or haproxy)")
	f.StringVar(&o.app.Port, "port", "",
		"host port or port range of the load balancer (default: a free port from 8080 up)")
	f.StringVar(&o.app.On, "on", "", "put all processes on the machine with this path, instead of new machines")
	cli.CompleteWords(cmd, "needs", "sql", "cache", "amqp", "mqtt", "ldap", "none")
	cli.CompleteWords(cmd, "form", string(edit.SourceForm), string(edit.ImageForm))
	cli.CompleteWords(cmd, "balancer", "haproxy", "nginx", edit.NoBalancer)
	o.addFlags(cmd)

	return cmd
}

// run parses the flags --needs, --cron and --source, and adds the program to the draft. It leaves the writing of the
// draft to the caller.
func (o addAppOptions) run(ctx context.Context, d *edit.Draft) (err error) {
	a := o.app
	if slices.Contains(o.needs, "none") {
		a.Needs = []catalogue.Ref{}
		if len(o.needs) > 1 {
			return i18n.Errorf("--needs none cannot be combined with other services")
		}
	} else if a.Needs, err = parseRefs(o.needs, d.Dir()); err != nil {
		return err
	}

	a.Cron = map[string]string{}
	for _, item := range o.cron {
		name, times, _ := strings.Cut(item, "=")
		if strings.TrimSpace(times) == "" {
			return i18n.Errorf("--cron %s has no schedule; write NAME=EXPRESSION in quotes, such as 'report=0 6 * * *'",
				item)
		}
		a.Cron[strings.TrimSpace(name)] = strings.TrimSpace(times)
	}

	if _, statErr := os.Stat(a.Source); statErr == nil { // otherwise it may be a folder of the application
		a.Source, err = filepath.Abs(a.Source)
		if err != nil {
			return err
		}
	}

	return d.AddApp(ctx, a)
}
