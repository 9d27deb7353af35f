package access

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// secretOptions select the secrets on which a command acts.
type secretOptions struct {
	streams     cli.Streams
	host        *reach.Host
	site, at    string
	lab, shared bool
	json        bool
}

// SecretCommand returns roboconf secret.
func SecretCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Store passwords and keys outside of your files",
		Long: "Stores encrypted secrets that your files refer to as ${secret:NAME}. To give a secret to your " +
			"program as an environment variable, use roboconf config set --secret NAME instead.\n\n" +
			"With -e, a secret belongs to one application in that environment; -e local is this computer. " +
			"Without -e, it is shared by all your applications on this computer that have no secret of that " +
			"name. The next up or deploy restarts the services whose secret has changed.\n\n" +
			"You can use ${secret:NAME} in the values of variables, in the properties of targets, in the data of " +
			"machines and in ROBOCONF_BROKER_PASSWORD. Except in variables, you can also use ${env:NAME}, " +
			"${file:PATH} and ${exec:COMMAND}.",
		Args: cobra.NoArgs,
	}

	o := &secretOptions{streams: s, host: h}
	cmd.AddCommand(&cobra.Command{
		Use:   "set NAME",
		Short: "Store a secret, typed in or read from the standard input",
		Args:  cli.ExactArgs(1),
		Example: "  roboconf secret set api -e prod\n  roboconf secret set api -e local\n" +
			"  pass show aws | roboconf secret set aws",
		RunE: o.set,
	}, &cobra.Command{
		Use:   "list",
		Short: "List the names of secrets, without their values",
		Args:  cobra.NoArgs,
		RunE:  o.list,
	}, &cobra.Command{
		Use:   "remove NAME...",
		Short: "Delete secrets",
		Args:  cli.MinimumNArgs(1),
		RunE:  o.remove,
	})

	for _, sub := range cmd.Commands() {
		sub.Flags().StringVar(&o.at, "at", "", "use the secrets of the application in this environment")
		sub.Flags().BoolVar(&o.lab, "lab", false, "use the secrets of the application on this computer, like -e "+
			"local")
		sub.Flags().BoolVar(&o.shared, "shared", false, "with -e, use the shared secrets on the host of its manager")
		sub.Flags().StringVar(&o.site, "site", "", "with -e, the folder of the application (default: this folder)")
		appdir.CompleteEnvironments(sub, "at")
	}

	list, _, _ := cmd.Find([]string{"list"}) // it was just added
	cli.JSONFlag(list, &o.json)

	cmd.AddCommand(showSecretCommand(s, h))
	return cmd
}

// isForOwnSecrets reports whether the flags select the application's own secrets, and not the shared ones.
func (o *secretOptions) isForOwnSecrets() bool { return o.lab || (o.at != "" && !o.shared) }

func (o *secretOptions) dir() string { return cmp.Or(o.site, appdir.Current()) }

// openSecrets validates the flags, and connects to the secrets that they select.
func (o *secretOptions) openSecrets(cmd *cobra.Command) (x reach.Secrets, err error) {
	switch {
	case cmd.Flags().Changed("at") && strings.TrimSpace(o.at) == "":
		err = i18n.Errorf("-e is empty: name an environment, or leave the flag out")
	case o.lab && (o.at != "" || o.shared):
		err = i18n.Errorf("--lab cannot be combined with -e or --shared")
	case o.lab || o.at != "":
		x, err = o.host.SecretsOf(cmd, o.streams, o.dir(), o.at)
	default:
		x.Client, err = o.host.ConnectLocal(cmd.Context(), "")
	}

	if !o.isForOwnSecrets() {
		x = x.Shared()
	}

	return x, err
}

func (o *secretOptions) set(cmd *cobra.Command, args []string) error {
	name, _, hasValue := strings.Cut(args[0], "=")
	selector := appdir.SelectorOf(o.dir(), o.at)
	setVariable := selector.CommandWith("config set", shellword.Join("--secret", name))

	if hasValue {
		return i18n.Errorf("the value is asked for, so that it stays out of your shell history; "+
			"to give it to your program as a variable, run: %s", setVariable)
	}

	x, err := o.openSecrets(cmd)
	if err != nil {
		return err
	}

	if err := x.Ask(cmd.Context(), o.streams, name); err != nil {
		return err
	}

	if o.isForOwnSecrets() {
		o.streams.Notify("Stored the secret %s. To apply it, run: %s", name, selector.Apply())
	} else {
		o.streams.Notify("Stored the shared secret %s.", name)
		o.warnIfHidden(cmd, x, name)
	}

	if config.IsVariableName(name) && name == strings.ToUpper(name) {
		o.streams.Notify("This sets no variable: only files that refer to ${secret:%s} get the value. "+
			"To give it to your program, run: %s", name, setVariable)
	}

	return nil
}

// warnIfHidden prints a warning for each environment in which the application's own secret hides the shared secret with
// the same name.
func (o *secretOptions) warnIfHidden(cmd *cobra.Command, shared reach.Secrets, name string) {
	var places []string
	if o.at == "" {
		places = reach.OwnersOfSecret(o.dir(), name)
	} else if own, _ := (reach.Secrets{Client: shared.Client}).Names(cmd.Context()); slices.Contains(own, name) {
		places = []string{o.at}
	}

	for _, at := range places {
		args := name
		if at == "" {
			args += " --lab"
		}
		o.streams.Notify("warning: the application has its own secret %s, which hides the shared one; to change it, run %s",
			name, appdir.SelectorOf(o.dir(), at).CommandWith("secret set", args))
	}
}

// listedSecret is an element of the JSON of "secret list".
type listedSecret struct {
	Name   string `json:"name"`
	Shared bool   `json:"shared"`
}

// list prints the names of the secrets that an application can refer to, and says which of them are only shared
// fallbacks.
func (o *secretOptions) list(cmd *cobra.Command, _ []string) error {
	x, err := o.openSecrets(cmd)
	if err != nil {
		return err
	}

	names, fallbacks, err := o.listNames(cmd, x)
	if err != nil {
		return err
	}

	list := []listedSecret{}
	var rows [][]string
	for _, name := range slices.Sorted(slices.Values(slices.Concat(names, fallbacks))) {
		list = append(list, listedSecret{name, !o.isForOwnSecrets() || slices.Contains(fallbacks, name)})
		rows = append(rows, []string{name})
	}

	if o.json {
		return cli.WriteJSON(o.streams.Out, list, "")
	}

	err = o.streams.List(rows, "NAME")

	if len(fallbacks) > 0 {
		o.streams.Notify("shared with other applications and environments: %s", strings.Join(fallbacks, ", "))
	}

	return err
}

// listNames returns the names of the secrets in x. For an application's own secrets, it also returns the shared secrets
// that they do not hide.
func (o *secretOptions) listNames(cmd *cobra.Command, x reach.Secrets) (names, fallbacks []string, err error) {
	if names, err = x.Names(cmd.Context()); err == nil && o.isForOwnSecrets() {
		fallbacks, err = x.Shared().Names(cmd.Context())
	}
	return names, slices.DeleteFunc(fallbacks, func(name string) bool { return slices.Contains(names, name) }), err
}

// remove deletes secrets. It refuses to delete a shared secret when the flags select the application's own secrets.
func (o *secretOptions) remove(cmd *cobra.Command, args []string) error {
	x, err := o.openSecrets(cmd)
	if err != nil {
		return err
	}

	_, fallbacks, err := o.listNames(cmd, x)
	if err != nil {
		return err
	}

	for _, name := range args {
		if slices.Contains(fallbacks, name) {
			return i18n.Errorf("the secret %s is shared, so other environments may use it; to delete it for all, run %s",
				name, appdir.SelectorOf(o.dir(), o.at).CommandWith("secret remove", "--shared "+name))
		}
	}

	return x.Remove(cmd.Context(), args...)
}
