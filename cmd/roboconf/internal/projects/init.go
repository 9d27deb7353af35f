// Package projects has the commands that create a model: init, new.
package projects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/tui"
)

type initOptions struct {
	scaffold.InitOptions
	dryRun bool
	yes    bool // ask no questions
}

const initLong = "Prepares your project for Roboconf. It reads your Compose file or Dockerfile, and writes a " +
	"model of your services into the folder roboconf/. Commit that folder. Your own files are not changed.\n\n" +
	"If the project has neither, init detects Python, Node, Go, Java, Ruby, PHP or a static site, and generates a " +
	"Dockerfile. It finds all parts of a repository, such as a front end, an API and workers, and puts them behind " +
	"one address. Each line of a Procfile becomes a service, and a database, cache or queue is added for each driver " +
	"in your dependencies. Anything that is not supported is listed with its file and line.\n\n" +
	"You only need to run init once: up and deploy pick up later changes to your files, and keep your edits of the " +
	"model. Run it again to change one of its options, which are remembered until --reset."

// InitCommand returns roboconf init.
func InitCommand(s cli.Streams) *cobra.Command {
	var o initOptions
	cmd := &cobra.Command{
		Use:   "init [--from FILE]... [--needs SERVICE,...] [--start COMMAND] [DIR]",
		Short: "Create the model of a project from its files",
		Long:  initLong,
		Example: "  roboconf init\n  roboconf init --needs postgresql,redis --start 'gunicorn shop.wsgi'\n" +
			"  roboconf init --from compose.yaml --from compose.dev.yaml\n  roboconf init --from Dockerfile --port 3000",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("port") && o.Port == 0 {
				return i18n.Errorf("--port 0: use a port from 1 to 65535")
			}

			if slices.ContainsFunc(o.Apps, func(name string) bool { return strings.TrimSpace(name) == "" }) {
				return i18n.Errorf("--%s cannot be empty; to clear the saved value, use --reset", "app")
			}

			for _, flag := range []string{"start", "balancer"} {
				if cmd.Flags().Changed(flag) && strings.TrimSpace(cmd.Flag(flag).Value.String()) == "" {
					return i18n.Errorf("--%s cannot be empty; to clear the saved value, use --reset", flag)
				}
			}

			return o.run(cmd.Context(), s, chooseRoot(cmd.Context(), s, args))
		},
	}

	f := cmd.Flags()
	f.StringArrayVarP(&o.From, "from", "f", nil,
		"file to read: a Compose file (repeat to merge several), a Dockerfile, or a manifest such as package.json")
	f.StringArrayVar(&o.Profiles, "profile", nil, "Compose profile to enable in every environment")
	f.StringArrayVar(&o.EnvFiles, "env-file", nil, "file of variables to read instead of .env")
	f.StringSliceVar(&o.Needs, "needs", nil,
		"services to add instead of the detected ones: postgresql, mariadb, mongodb, redis, memcached, rabbitmq, none")
	f.StringVar(&o.Start, "start", "", "command that serves HTTP on $PORT (without a Dockerfile)")
	f.StringArrayVar(&o.Apps, "app", nil, "folder or program to run instead of all parts; repeat it for several")
	f.StringArrayVar(&o.Keep, "keep", nil, "file or folder to keep in a volume (without a Dockerfile)")
	f.StringVar(&o.Balancer, "balancer", "", "load balancer for updates without downtime: haproxy, nginx, none")
	f.BoolVar(&o.Reset, "reset", false, "clear the options saved by earlier runs")
	f.Uint16Var(&o.Port, "port", 0, "port that the program listens on")
	f.BoolVarP(&o.yes, "yes", "y", false, "ask no questions, as in a script")
	f.BoolVar(&o.dryRun, "dry-run", false, "show what would be written, and change nothing")

	cli.CompleteWords(cmd, "balancer", "haproxy", "nginx", "none")
	cli.CompleteWords(cmd, "needs", "postgresql", "mariadb", "mongodb", "redis", "memcached", "rabbitmq", "none")

	return cmd
}

// projectFolder returns the root of the project that the user has named, or of the project around the current folder.
func projectFolder(args []string) string {
	dir := "."
	if len(args) > 0 {
		dir = args[0]
	} else if scaffold.Find(dir) == "" {
		dir = appdir.Current()
	}

	if root := workspace.RootOf(dir); root != "" {
		return root
	}

	if len(args) == 0 {
		above, _ := appdir.SourcesAbove()
		return above
	}

	return dir
}

// chooseRoot is like projectFolder, but knows the parts of a repository. In a part, it prefers the repository if that has
// a model, and otherwise tells the user about it.
func chooseRoot(ctx context.Context, s cli.Streams, args []string) string {
	root := projectFolder(args)
	if len(args) > 0 || root != "." {
		return root
	}

	switch whole := repositoryAbove(ctx); {
	case whole == "":
	case hasModel(whole):
		return whole
	default:
		s.Notify("this folder is only one part of its repository; to run all parts together, use: roboconf init %s", whole)
	}

	return root
}

// repositoryAbove returns the relative path of the project of which the current folder is one of several parts. It
// returns "" if there is none in the same git repository, or if the current folder has a model of its own.
func repositoryAbove(ctx context.Context) string {
	dir, err := os.Getwd()
	if err != nil || hasModel(".") {
		return ""
	}

	top := gitfiles.WorkTree(dir)
	up, folder := ".", "."
	for dir != top && dir != filepath.Dir(dir) {
		folder = filepath.Join(filepath.Base(dir), folder)
		dir = filepath.Dir(dir)
		up = filepath.Join(up, "..")

		if scaffold.IsPart(ctx, dir, folder) {
			return up
		}
	}

	return ""
}

func (o initOptions) run(ctx context.Context, s cli.Streams, root string) error {
	if err := o.writeModel(ctx, s, root); err != nil || o.dryRun {
		return err
	}

	up := "roboconf up"
	if filepath.Clean(root) != projectFolder(nil) {
		up += " -C " + shellword.File(root)
	}

	_, err := fmt.Fprintln(s.Cleaned().Out, s.Text("Next: %s -d, or %[1]s --watch to apply each save", up))
	return err
}

// writeModel creates or updates the model of a project, and prints what it did.
func (o initOptions) writeModel(ctx context.Context, s cli.Streams, root string) error {
	p, err := o.planModel(ctx, s, root)
	if err != nil {
		return err
	}

	if !o.dryRun {
		if err := p.Apply(ctx); err != nil {
			return err
		}
	}

	lines := append(p.Report(), p.Outcome(!o.dryRun))
	if p.New && !o.dryRun {
		lines = append(lines, p.CommitAdvice())

		if note := p.PackagesNote(); note != "" {
			lines = append(lines, note)
		}
	}

	_, err = fmt.Fprintln(s.Cleaned().Out, strings.Join(s.Texts(lines...), "\n"))
	return err
}

// planModel returns what would be written. In a terminal, it asks the user for information that the files do not
// provide.
func (o initOptions) planModel(ctx context.Context, s cli.Streams, root string) (p *scaffold.Plan, err error) {
	o.Language = s.Language()
	o.LookupEnv = os.LookupEnv

	failed, err := cli.Interruptible(ctx, func() (err error) {
		p, err = scaffold.PlanInit(ctx, root, o.InitOptions)
		return err
	})
	if err != nil || o.yes || !cli.CanAsk(s) {
		return p, errors.Join(err, failed)
	}

	unknown, lacksStart := errors.AsType[*detect.NoStartError](failed)
	switch {
	case lacksStart:
		fmt.Fprint(s.Cleaned().Err, s.Text("%v.\nCommand that serves HTTP on $PORT: ", unknown))
		answer, err := cli.ReadLine(ctx, s.In, nil)
		o.Start = strings.TrimSpace(answer)
		if err != nil || o.Start == "" {
			return nil, cmp.Or(err, failed)
		}
	case failed == nil && p.New && len(o.Apps) == 0 && len(p.App.Apps) > 1:
		app, err := askApp(ctx, s, p.App.Apps)
		if err != nil {
			return nil, err
		}
		o.Apps = []string{app}
	case failed == nil && p.New && p.App.BalancerSuits != "" && !o.dryRun && cli.IsTerminal(s.Out):
		o.Balancer, err = askBalancer(ctx, s, p.App.BalancerSuits)
		if err != nil {
			return nil, err
		}
	default:
		return p, failed
	}

	return o.planModel(ctx, s, root)
}

// askBalancer asks whether a service should get a load balancer, and returns the answer as a value of --balancer. Only
// the user knows whether the service speaks HTTP.
func askBalancer(ctx context.Context, s cli.Streams, service string) (string, error) {
	fmt.Fprint(s.Cleaned().Err, s.Text(
		"If %s serves plain HTTP, a load balancer lets you update it without downtime. Add one? [Y/n] ", service))

	answer, err := cli.ReadLine(ctx, s.In, nil)
	if strings.TrimSpace(answer) == "" || cli.IsYes(answer) {
		return string(compose.HAProxy), err
	}

	return "none", err
}

// askApp asks the user to choose one of several programs, by its number or its name.
func askApp(ctx context.Context, s cli.Streams, apps []string) (string, error) {
	for n, app := range apps {
		fmt.Fprintf(s.Cleaned().Err, "  %d  %s\n", n+1, app)
	}

	for {
		fmt.Fprint(s.Err, s.Text("Which of these programs should run? [1] "))

		answer, err := cli.ReadLine(ctx, s.In, nil)
		answer = cmp.Or(strings.TrimSpace(answer), "1")
		if n, _ := strconv.Atoi(answer); n >= 1 && n <= len(apps) {
			answer = apps[n-1]
		}

		if err != nil || slices.Contains(apps, answer) {
			return answer, err
		}
	}
}

// FindModelSource returns the file from which a project can get a model. It returns "" if the project has a model, or
// has no such file.
func FindModelSource(dir string) string {
	if hasModel(dir) {
		return ""
	}
	return scaffold.Find(dir)
}

func hasModel(dir string) bool {
	described := func(dir string) bool {
		return appdir.IsRegular(filepath.Join(dir, "descriptor", "application.properties"))
	}
	return described(workspace.ModelOf(dir)) || described(filepath.Join(dir, "src/main/model")) ||
		appdir.HasGraphFile(dir)
}

// projectsBelow returns the names of the subfolders that contain a project. It returns nil if the folder itself has a
// model.
func projectsBelow(dir string) (names []string) {
	if hasModel(dir) {
		return nil
	}

	entries, _ := os.ReadDir(dir) // the command reports a folder that cannot be read
	for _, e := range entries {
		if e.IsDir() && scaffold.Find(filepath.Join(dir, e.Name())) != "" {
			names = append(names, shellword.File(e.Name()))
		}
	}

	return names
}

// OfferInit returns the folder of the application. For a project without a model, it asks whether to create one.
// Without a terminal, it returns an error that names the command instead.
func OfferInit(ctx context.Context, s cli.Streams, dir string) (string, error) {
	file := FindModelSource(dir)
	if file == "" {
		if below := projectsBelow(dir); below != nil {
			return "", i18n.Errorf("this folder has no model, but projects are below it; go to one of: %s",
				strings.Join(below, ", "))
		}

		if hasModel(dir) {
			return dir, nil
		}

		if dir == "." {
			dir, _ = appdir.SourcesAbove()
		}

		file = cmp.Or(FindModelSource(dir), scaffold.FindSource(dir))
		if file == "" {
			return dir, nil
		}
	}

	missing := i18n.Errorf("%s", notInitialized(dir, file))

	question := i18n.Textf("This project has no model yet. Create it in %s from %s",
		filepath.Join(dir, workspace.ModelFolder), file)
	if done, err := askInit(ctx, s, dir, question); err != nil || !done {
		return "", cmp.Or(err, missing)
	}

	return workspace.ModelOf(dir), nil
}

// askInit runs init for a project if there is a terminal, and its user agrees.
func askInit(ctx context.Context, s cli.Streams, root string, question i18n.Text) (done bool, err error) {
	if !cli.CanAsk(s) {
		return false, nil
	}

	fmt.Fprint(s.Err, s.Text("%s, as roboconf init does? [Y/n] ", question))

	answer, err := cli.ReadLine(ctx, s.In, nil)
	if err != nil || (strings.TrimSpace(answer) != "" && !cli.IsYes(answer)) {
		return false, err
	}

	s.Out = s.Err // the output of up may be JSON
	return true, initOptions{}.writeModel(ctx, s, root)
}

// initCommandLine returns the command line that creates or updates the model of a project.
func initCommandLine(root string) string {
	if filepath.Clean(root) == projectFolder(nil) {
		return "roboconf init"
	}
	return "roboconf init " + shellword.File(root)
}

// WarnIfOutdated tells the user if a project has no model, or has changes that are not in its model yet. It writes
// nothing.
func WarnIfOutdated(ctx context.Context, s cli.Streams, model string) {
	if file := FindModelSource(model); file != "" {
		s.Notify("%s", notInitialized(model, file))
		return
	}

	pending, err := scaffold.Refresh(ctx, model, scaffold.RefreshOptions{LookupEnv: os.LookupEnv, DryRun: true})
	if err != nil {
		s.Notify("the model cannot be updated from your files: %s", err)
		return
	}

	if len(pending.Changed) > 0 {
		s.Notify("the model does not have your changes to %s yet; the next roboconf up or deploy updates it",
			strings.Join(pending.Changed, ", "))
	}

	for _, warning := range pending.Warnings {
		s.Notify("%s", warning)
	}
}

// notInitialized returns the advice for a project that has the given file, but no model.
func notInitialized(root, file string) i18n.Text {
	return i18n.Textf("this project has no model yet; create it from its %s with: %s", file, initCommandLine(root))
}

// ForTerminal returns the functions with which the workbench runs init. offered is a project without a model that the
// user has opened, or "".
func ForTerminal(s cli.Streams, offered string) *tui.Projects {
	plan := func(ctx context.Context, dir string, chosen tui.InitChoices) (tui.InitPlan, error) {
		root, err := filepath.Abs(projectFolder([]string{dir}))
		if err != nil {
			return tui.InitPlan{}, err
		}

		p, err := scaffold.PlanInit(ctx, root, scaffold.InitOptions{
			Apps:      chosen.Apps(),
			Start:     chosen.Start,
			LookupEnv: os.LookupEnv,
			Language:  s.Language(),
		})
		if err != nil {
			_, unknown := errors.AsType[*detect.NoStartError](err)
			return tui.InitPlan{LacksStart: unknown}, err
		}

		return tui.InitPlan{
			Root:    root,
			New:     p.New,
			Changed: p.Changed(),
			Apps:    p.App.Apps,
			Report:  p.Report(),
			Apply:   func() error { return p.Apply(ctx) },
		}, nil
	}

	lacks := func(dir string) bool { return FindModelSource(dir) != "" }
	return &tui.Projects{Offered: offered, Plan: plan, LacksModel: lacks}
}

// TranslateCreated translates a new application into the language of the user. err is the result of creating it, and is
// returned unchanged if it is not nil.
func TranslateCreated(s cli.Streams, dir string, err error) error {
	if err != nil {
		return err
	}
	return scaffold.Translate(dir, s.Language())
}
