// Package variables provides roboconf config.
package variables

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Command returns roboconf config.
func Command(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Manage environment variables and secrets",
		Long: "Manages the environment variables of your program, on this computer or, with -e, in an " +
			"environment. They apply to all of its services unless you choose one with --service, and they " +
			"override .env and the model. Changes take effect with the next up or deploy.\n\n" +
			"On this computer, .env is read too. An environment does not read it, so set or import the variables " +
			"that it needs.",
		Example: `  roboconf config set MODE=production -e prod
  roboconf config set --secret API_KEY -e prod
  roboconf config import .env.production -e prod
  roboconf config list -e prod`,
	}

	for _, sub := range []func(*scope) *cobra.Command{listCommand, getCommand, setCommand, unsetCommand, importCommand} {
		sc := &scope{streams: s, host: h}
		sc.cmd = sub(sc)

		flags := sc.cmd.Flags()
		flags.StringVar(&sc.environment, "at", "", "environment to use (default: $ROBOCONF_ENV)")
		flags.StringVar(&sc.dir, "site", "", appdir.FolderUsage)
		flags.StringVarP(&sc.component, "service", "s", "", "only for this service, or this component of the model")
		cli.AddSpelling(sc.cmd, flags.Lookup("service"), cli.Spelling{Name: "component", Shorthand: "c", Hidden: true})
		_ = sc.cmd.RegisterFlagCompletionFunc("service", names.Complete(h)) // the flag was just defined
		appdir.CompleteEnvironments(sc.cmd, "at")
		cmd.AddCommand(sc.cmd)
	}

	return cmd
}

// scope is the application, the environment and the component on which a command acts.
type scope struct {
	streams                     cli.Streams
	host                        *reach.Host
	cmd                         *cobra.Command
	dir, environment, component string
	template                    *template.Template // set by load
	services                    []api.Service      // set by serviceNames
}

// findApplication finds the application, and checks that it has the environment.
func (sc *scope) findApplication() error {
	// An unset variable of a script must not choose another scope.
	switch flags := sc.cmd.Flags(); {
	case flags.Changed("at") && sc.environment == "":
		return i18n.Errorf("-e is empty: name an environment, or leave the flag out")
	case flags.Changed("service") && sc.component == "":
		return i18n.Errorf("--service is empty: name a service, or leave the flag out")
	}

	if !sc.cmd.Flags().Changed("site") && sc.dir == "" {
		sc.dir = appdir.Current()
	}

	if !appdir.IsApplication(sc.dir) {
		return i18n.Errorf("%s has no application; create one with roboconf init, or name one with -C", sc.dir)
	}
	if sc.environment != "" && !slices.Contains(environment.List(sc.dir), sc.environment) {
		return i18n.Errorf("the application has no environment %s; %s", sc.environment, appdir.EnvironmentsOf(sc.dir))
	}

	return nil
}

// isNamed reports whether the user has named the application or the environment.
func (sc *scope) isNamed() bool {
	return sc.cmd.Flags().Changed("site") || sc.cmd.Flags().Changed("at")
}

// chooseToRead sets the scope to the deployment that other commands would read, unless the user has named one.
func (sc *scope) chooseToRead() error {
	if sc.isNamed() {
		return nil
	}

	reference, err := sc.host.ChooseReference("")
	sc.dir, sc.environment = deployment.SplitReference(reference)

	return err
}

// warnIfLabChanged tells the user that a change was made to the lab, if config list would show an environment instead.
func (sc *scope) warnIfLabChanged() {
	if sc.isNamed() {
		return
	}

	current, _ := sc.host.CurrentScope() // the files were changed either way
	if f, found := current.Default(); found && f.Environment != "" {
		sc.streams.Notify("This changed the variables for this computer only; for %s, add -e %[1]s.",
			f.Environment)
	}
}

// load calls findApplication, reads the model, and resolves the name of the component.
func (sc *scope) load() (err error) {
	if err = sc.findApplication(); err == nil {
		sc.template, err = template.Read(sc.dir)
	}

	if err == nil && sc.component != "" {
		sc.component, err = componentNamed(sc.template.App, sc.component)
	}

	return err
}

// loadToRead is like load, for a command that only reads.
func (sc *scope) loadToRead() error {
	if err := sc.chooseToRead(); err != nil {
		return err
	}

	return sc.load()
}

// componentNamed returns the component with the given name in any letter case, or else the component of the instances
// with that name, or else that of the service.
func componentNamed(app *model.Application, name string) (string, error) {
	var known, found []string
	for _, c := range app.Graph.Components() {
		if !app.Graph.IsMachine(c) {
			known = append(known, c.Name)
		}
	}

	if slices.Contains(known, name) {
		return name, nil
	}

	if at := slices.IndexFunc(known, func(c string) bool { return strings.EqualFold(c, name) }); at >= 0 {
		return known[at], nil
	}

	for _, i := range model.Walk(app.Instances) {
		if i.Name == name && slices.Contains(known, i.Component) && !slices.Contains(found, i.Component) {
			found = append(found, i.Component)
		}
	}

	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return "", i18n.Errorf("%s is ambiguous; use one of: %s", name, strings.Join(found, ", "))
	}

	services, err := names.Services(names.FromModel(app), []string{name})
	if err != nil {
		return "", err
	}

	return services[0].Replicas[0].Component, nil
}

// serviceNames returns the names under which users know components: that of a service that runs the component, or else
// its own.
func (sc *scope) serviceNames(components []string) []string {
	if sc.services == nil {
		sc.services = names.FromModel(sc.template.App).Services()
	}

	var list []string
	for _, component := range components {
		runsIt := func(s api.Service) bool { return s.Replicas[0].Component == component }
		if at := slices.IndexFunc(sc.services, runsIt); at >= 0 {
			component = sc.services[at].Name
		}
		list = append(list, component)
	}

	return list
}

// variablesFile returns the path of the file with the variables of the lab or the environment.
func (sc *scope) variablesFile() string {
	return filepath.Join(sc.dir, filepath.FromSlash(config.VariablesFile(sc.environment)))
}

func (sc *scope) selector() appdir.Selector { return appdir.SelectorOf(sc.dir, sc.environment) }

func (sc *scope) variable(name string) config.Variable {
	return config.Variable{Component: sc.component, Name: name}
}

// readFile returns the text and the encoding of the variables file. For a missing file, it returns a header comment.
func (sc *scope) readFile() (string, textfile.Form, error) {
	text, form, err := textfile.ReadFile(sc.variablesFile())
	if errors.Is(err, fs.ErrNotExist) {
		return locale.File(sc.streams.Language(),
			"# The variables of the lab, see roboconf config.\n"), textfile.Form{}, nil
	}

	if err = cmp.Or(err, form.Err()); err != nil {
		return "", form, i18n.Errorf("read %s: %w", sc.variablesFile(), cli.Cause(err))
	}

	return text, form, nil
}

// readVariables returns the variables in the file.
func (sc *scope) readVariables() (config.Variables, error) {
	text, _, err := sc.readFile()
	return config.VariablesIn(properties.Parse(text)), err
}

// editFile applies change to the text of the variables file, and keeps the encoding and the mode of the file.
func (sc *scope) editFile(change func(text string) string) error {
	text, form, err := sc.readFile()
	if err != nil {
		return err
	}

	file := sc.variablesFile()
	mode := fs.FileMode(0o644)
	if info, err := os.Stat(file); err == nil {
		mode = info.Mode().Perm()
	}

	data, _ := form.Encode(change(text))
	if err := cmp.Or(os.MkdirAll(filepath.Dir(file), 0o755), atomicfile.Write(file, data, mode)); err != nil {
		return i18n.Errorf("write %s: %w", file, cli.Cause(err))
	}

	return nil
}

func (sc *scope) printHowToApply() {
	sc.streams.Print("Saved in %s. To apply it, run: %s", sc.variablesFile(), sc.selector().Apply())
	sc.warnIfLabChanged()
}
