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
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Command returns roboconf config.
func Command(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Set the variables and secrets of your program",
		Long: `Sets environment variables for all present and future processes of your program,
or for one component: in the lab, or with --at in an environment. They win over
.env and the model. The next up or push rolls a change out.

The lab reads .env. An environment does not: set or import what it needs.`,
		Example: `  roboconf config set MODE=production --at prod
  roboconf config set --secret API_KEY --at prod
  roboconf config import .env.production --at prod
  roboconf config list --at prod`,
	}

	for _, sub := range []func(*scope) *cobra.Command{setCommand, unsetCommand, listCommand, importCommand} {
		sc := &scope{streams: s, host: h}
		sc.cmd = sub(sc)

		flags := sc.cmd.Flags()
		flags.StringVar(&sc.environment, "at", "", "the environment (default: the lab)")
		flags.StringVar(&sc.dir, "site", "", "the folder of the application (default: this folder)")
		flags.StringVarP(&sc.component, "component", "c", "", "only this component, or that of this instance")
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
}

// findApplication finds the application, and checks that it has the environment.
func (sc *scope) findApplication() error {
	for _, name := range []string{"at", "component"} { // an unset variable of a script must not choose another scope
		if flag := sc.cmd.Flags().Lookup(name); flag.Changed && flag.Value.String() == "" {
			return i18n.Errorf("the value of --%s is empty", name)
		}
	}

	if !sc.cmd.Flags().Changed("site") && sc.dir == "" {
		sc.dir = appdir.Current()
	}

	if !appdir.IsApplication(sc.dir) {
		return i18n.Errorf("%s has no application; create one with roboconf init, or name one with --site", sc.dir)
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
		sc.streams.Notify("no environment was named: this changed the lab, which does not run; for %s, add --at %[1]s",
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

// componentNamed returns the component with the given name in any letter case, or else the component of the instances
// with that name.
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

	if len(found) == 1 {
		return found[0], nil
	} else if found != nil {
		known = found
	}

	return "", i18n.Errorf("--component %s: choose one of %s", name, strings.Join(known, ", "))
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
	sc.streams.Print("saved in %s; to apply it: %s", sc.variablesFile(), sc.selector().Apply())
	sc.warnIfLabChanged()
}
