package variables

import (
	"maps"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/plugin/environ"
)

// assignment is a variable to be set.
type assignment struct {
	name, value string
	secret      bool
}

// setCommand returns the command "config set", which writes variables into the file of an environment or of the lab.
// With --secret, it reads the value from a prompt or the standard input, and stores it encrypted.
func setCommand(sc *scope) *cobra.Command {
	secret := false
	inline := false
	cmd := &cobra.Command{
		Use:   "set NAME=VALUE... | --secret NAME",
		Short: "Set variables, or a secret",
		Long: "Saves variables for this computer, or with -e for an environment. With --secret, the value is " +
			"read from a prompt or from the standard input and stored encrypted, so it never appears in the " +
			"files of your project.",
		Example: "  roboconf config set MODE=production WORKERS=4 -e prod\n" +
			"  roboconf config set --secret TLS_KEY --service web -e prod < key.pem",
		Args: cli.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if inline {
				return sc.setInlineSecrets(args)
			}

			return sc.set(args, secret)
		},
	}

	cmd.Flags().BoolVar(&secret, "secret", false, "read the value from a prompt or the standard input, and encrypt it")
	cmd.Flags().BoolVar(&inline, InlineSecretsFlag, false, "")
	cmd.Flag(InlineSecretsFlag).Hidden = true

	return cmd
}

// InlineSecretsFlag makes "config set" store NAME=VALUE as a secret. It is what "roboconf secrets set" stands for.
const InlineSecretsFlag = "inline-secrets"

// set sets the variables of the arguments, or reads the value of one secret and sets that.
func (sc *scope) set(args []string, secret bool) error {
	list, err := parseAssignments(args, secret)
	if err != nil {
		return err
	}

	if err := sc.load(); err != nil {
		return err
	}

	if err := sc.checkAssignments(list); err != nil {
		return err
	}

	if secret {
		list[0].value, err = cli.ReadSecretValue(sc.cmd.Context(), sc.streams, list[0].name, environ.MaxVariable)
		if err != nil {
			return err
		}
	}

	return sc.setVariables(list)
}

// setInlineSecrets sets secrets whose values are on the command line. A single name without a value is asked for.
func (sc *scope) setInlineSecrets(args []string) error {
	if len(args) == 1 && !strings.Contains(args[0], "=") {
		return sc.set(args, true)
	}

	list, err := parseAssignments(args, false)
	if err != nil {
		return err
	}

	for k := range list {
		if list[k].value == "" {
			return i18n.Errorf("the value of the secret %s is empty", list[k].name)
		}
		list[k].secret = true
	}

	if err := sc.load(); err != nil {
		return err
	}

	if err := sc.setVariables(list); err != nil {
		return err
	}

	sc.streams.Notify("Your shell may keep the value in its history. Leave out =VALUE to type it at a prompt instead.")
	return nil
}

// parseAssignments parses the arguments of set. Its errors do not quote an argument, because it may be a secret.
func parseAssignments(args []string, secret bool) (list []assignment, err error) {
	for k, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		switch {
		case secret && (ok || k > 0):
			return nil, i18n.Errorf("--secret takes one name without a value, because the history of the shell would " +
				"keep it; type it at the prompt, or pipe it in")
		case !secret && !ok && k == 0:
			return nil, i18n.Errorf("the = is missing: write NAME=VALUE, without blanks around the =")
		case !secret && !ok:
			return nil, i18n.Errorf("argument %d is not NAME=VALUE; put quotes around a value with blanks", k+1)
		}

		list = append(list, assignment{name, value, secret})
	}

	return list, nil
}

// importCommand returns the command "config import", which sets the variables that it reads from a file such as .env.
// It fails if the file has no variable to import.
func importCommand(sc *scope) *cobra.Command {
	secret := false
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Set the variables of a file such as .env",
		Long: "Imports the variables of a file in the format of .env; use - for the standard input. Values that " +
			"look like secrets are stored as secrets. Variables that the model already sets, such as " +
			"DATABASE_URL, are skipped; use config set to override them.",
		Example: "  roboconf config import .env.production -e prod",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := sc.load(); err != nil {
				return err
			}

			text, _, err := cli.ReadText(cmd.Context(), sc.streams, args[0])
			if err != nil {
				return err
			}

			values, err := build.ParseDotenv(text, os.LookupEnv)
			if err != nil {
				return i18n.Errorf("read %s: %w", args[0], err)
			}

			list, err := sc.assignmentsToImport(values, secret)
			if err == nil && len(list) == 0 {
				err = i18n.Errorf("%s has no variable to import", args[0])
			}

			if err != nil {
				return err
			}

			return sc.setVariables(list)
		},
	}

	cmd.Flags().BoolVar(&secret, "secret", false, "store all values as secrets")
	return cmd
}

// assignmentsToImport returns the assignments for the values of a file, and prints which values it leaves out. A
// variable that is already a secret stays a secret.
func (sc *scope) assignmentsToImport(values map[string]string, allSecret bool) (list []assignment, err error) {
	written, err := sc.readVariables()
	known, _ := sc.listVariables(written) // the import may fix the errors
	for _, name := range slices.Sorted(maps.Keys(values)) {
		previous, ok := written[sc.variable(name)]
		fixed := func(v build.Variable) bool {
			return v.Name == name && v.Fixed && (sc.component != "" || sc.template.IsProgram(v.Component))
		}
		switch value := values[name]; {
		case !ok && slices.ContainsFunc(known, fixed) && !sc.isInterpolated(name):
			sc.streams.Print("left out %s, because the model sets it; roboconf config set overrides that", name)
		case len(sc.componentsUsing(name)) == 0:
			sc.streams.Print("left out %s, because no component would get it", name)
		default:
			secret := allSecret || looksSecret(name, value) || model.HasSecretRef(previous)
			list = append(list, assignment{name, value, secret && value != ""})
		}
	}

	return list, err
}

// looksSecret reports whether a variable seems to be a secret. A key with a public name is meant for web pages.
func looksSecret(name, value string) bool {
	return !image.IsPublic(name) && secret.IsLikely(name, value)
}

// isInterpolated reports whether the settings of an image refer to the variable.
func (sc *scope) isInterpolated(name string) bool {
	t := sc.template
	return slices.ContainsFunc(t.UsedImages(), func(c string) bool { return t.Images[c].Interpolates(name) })
}

// componentsUsing returns the components that get a variable of the scope.
func (sc *scope) componentsUsing(name string) []string { return sc.template.UsersOf(sc.variable(name)) }

// checkAssignments returns an error for a variable that no process can or would get.
func (sc *scope) checkAssignments(list []assignment) error {
	for _, a := range list {
		switch {
		case !config.IsVariableName(a.name):
			return i18n.Errorf("%q cannot be the name of a variable; use letters, digits and _, without ROBOCONF_ first",
				a.name)
		case !utf8.ValidString(a.value) || strings.ContainsRune(a.value, 0):
			return i18n.Errorf("the value of %s is not text in UTF-8; encode it, as with base64", a.name)
		case !a.secret && !config.CanStore(a.value):
			return i18n.Errorf("the value of %s has an invisible character that its file would lose; remove it, "+
				"or use --secret", a.name)
		case len(a.name+"="+a.value) >= environ.MaxVariable:
			return i18n.Errorf("the value of %s has more than %d KiB", a.name, environ.MaxVariable>>10)
		case len(sc.componentsUsing(a.name)) == 0:
			return i18n.Errorf("no service would get %s, because none is built from your source; choose one with "+
				"--service", a.name)
		}
	}

	return nil
}

// setVariables stores the secrets, and then writes all variables to the file in one step.
func (sc *scope) setVariables(list []assignment) error {
	if err := sc.checkAssignments(list); err != nil {
		return err
	}

	if err := sc.storeSecrets(list); err != nil {
		return err
	}

	err := sc.editFile(func(text string) string {
		for _, a := range list {
			if a.secret {
				a.value = model.SecretRef{Name: sc.secretName(a.name)}.String()
			}
			text = config.SetVariable(text, sc.variable(a.name), a.value)
		}
		return text
	})
	if err != nil {
		return err
	}

	for _, a := range list {
		if users := strings.Join(sc.serviceNames(sc.componentsUsing(a.name)), ", "); a.secret {
			sc.streams.Print("%s is set as a secret for %s", a.name, users)
		} else {
			sc.streams.Print("%s is set for %s", a.name, users)
		}

		if !a.secret && !model.HasSecretRef(a.value) && looksSecret(a.name, a.value) {
			sc.streams.Notify("warning: %s looks like a secret, and the file has it in clear; set it again with --secret",
				a.name)
		}
	}

	sc.printHowToApply()
	return nil
}

// secretName returns the name under which the secret of a variable is stored.
func (sc *scope) secretName(variable string) string {
	if sc.component == "" {
		return variable
	}
	return sc.component + "." + variable
}

func (sc *scope) storeSecrets(list []assignment) error {
	if !slices.ContainsFunc(list, func(a assignment) bool { return a.secret }) {
		return nil
	}

	store, err := sc.host.SecretsOf(sc.cmd, sc.streams, sc.dir, sc.environment)
	for _, a := range list {
		if err == nil && a.secret {
			err = store.Set(sc.cmd.Context(), sc.secretName(a.name), a.value)
		}
	}

	return err
}

func unsetCommand(sc *scope) *cobra.Command {
	return &cobra.Command{
		Use:   "unset NAME...",
		Short: "Remove variables",
		Long: "Removes variables that were set with config set. The value of a secret stays stored, because " +
			"the running release and rollbacks still need it.",
		Example: "  roboconf config unset DEBUG -e prod",
		Args:    cli.MinimumNArgs(1),
		RunE:    func(_ *cobra.Command, names []string) error { return sc.unsetVariables(names) },
	}
}

// unsetVariables removes variables from the file. Their secrets stay stored.
func (sc *scope) unsetVariables(names []string) error {
	if err := sc.findApplication(); err != nil {
		return err
	}

	written, err := sc.readVariables()
	// If the file has the line, the model is not loaded, because it may no longer have the component.
	if _, ok := written[sc.variable(names[0])]; err == nil && !ok {
		err = sc.load()
	}

	if err != nil {
		return err
	}

	for _, name := range names {
		if _, ok := written[sc.variable(name)]; !ok {
			return i18n.Errorf("%s has no line %s; to see where a value comes from: %s", sc.variablesFile(),
				sc.variable(name).Key(), sc.selector().CommandWith("config", "list"))
		}
	}

	err = sc.editFile(func(text string) string {
		for _, name := range names {
			text = config.UnsetVariable(text, sc.variable(name))
		}
		return text
	})
	if err != nil {
		return err
	}

	sc.printHowToApply()

	for _, name := range names {
		for ref := range model.SecretRefs(written[sc.variable(name)]) {
			sc.streams.Print("the secret %s stays stored for earlier releases; roboconf secret remove deletes it",
				ref.Name)
		}
	}

	return nil
}
