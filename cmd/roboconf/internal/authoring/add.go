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
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVarP(&o.dryRun, "dry-run", "n", false, "show the change, and write nothing")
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

	s.Notify("the files are written; roboconf sim simulates them, roboconf up runs them")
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
		Long: "Copies a package into packages/, and adds its server on a new machine. Each consumer gets a binding there, with its own\n" +
			"account, in place of one on another server. It shows the change, then writes your ordinary files; it runs nothing.\n" +
			"\n" +
			"PACKAGE is a name that roboconf packages lists, a facet such as sql, a folder such as ./search, or a git tag such as\n" +
			"https://example.org/ops.git//search@v1.2.0.",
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
		"components that get a binding (default: those that import its facet and have none)")
	cmd.Flags().StringVar(&service.On, "on", "", "path of a machine for the server, instead of a new one")
	cmd.Flags().StringVar(&service.As, "as", "", "name of the new machine, also for a second server")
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
		Long: `Adds a component for each process of a program: web runs behind a balancer, release before the
others, a line of the Procfile named in --cron at its times, any other as a worker. Processes get variables such as
DATABASE_URL for their services. NAME is that of their common component, by default that of the application. Run it
again after the lines changed.

If Debian's packages are enough, the source is copied to the machines, which may be hosts. Otherwise an image is built
with the dependencies, as after roboconf init, and the drivers among them suggest the services.`,
		Example: "  roboconf add app Shop --source src --needs sql,cache,amqp --count 2\n" +
			"  roboconf add app --packages python3-django --cron 'report=0 6 * * *'",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.app.Name = strings.Join(args, "")
			if cmd.Flags().Changed("count") && o.app.Count < 1 {
				return i18n.Errorf("--count is the number of web processes, 1 or more")
			}
			return o.previewAndWrite(cmd.Context(), s, false, func(d *edit.Draft) error {
				return o.run(cmd.Context(), d)
			})
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.app.Source, "source", "", "folder of the program (default: src, or the application)")
	f.StringVar((*string)(&o.app.Form), "form", "", "source or image (default: as it is, else one that works)")
	f.StringVar(&o.app.Start, "start", "", "command of the web process of an image, if it is not found")
	f.StringVar(&o.app.Program, "app", "", "which one of several programs of the source runs")
	f.StringSliceVar(&o.needs, "needs", nil,
		"facets or packages that it gets a binding of: sql, cache, amqp, mqtt, ldap, mariadb, ..., or none")
	f.StringSliceVar(&o.app.Packages, "packages", nil, "Debian packages, besides those of an Aptfile and the language")
	f.IntVar(&o.app.Count, "count", 0, "number of web processes (default 1)")
	f.StringArrayVar(&o.cron, "cron", nil, "NAME=EXPRESSION: run this line at these times, instead of always")
	f.StringVar(&o.app.Balancer, "balancer", "",
		"haproxy, nginx or none (default: the one of the application, else haproxy)")
	f.StringVar(&o.app.Port, "port", "",
		"port of the host for the balancer, or a range (default: a free one from 8080)")
	f.StringVar(&o.app.On, "on", "", "path of a machine for all processes, instead of new ones")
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
			return i18n.Errorf("--needs none stands alone; leave it out to name services")
		}
	} else if a.Needs, err = parseRefs(o.needs, d.Dir()); err != nil {
		return err
	}

	a.Cron = map[string]string{}
	for _, item := range o.cron {
		name, times, _ := strings.Cut(item, "=")
		if strings.TrimSpace(times) == "" {
			return i18n.Errorf("--cron %s has no times; write NAME=EXPRESSION in quotes, such as 'report=0 6 * * *'",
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
