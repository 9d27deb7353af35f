package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
)

// secretOptions select the secrets on which a command acts.
type secretOptions struct {
	streams     cli.Streams
	host        *reach.Host
	site, at    string
	lab, shared bool
}

// SecretCommand returns roboconf secret.
func SecretCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secret",
		Short: "Store passwords and keys outside of your files",
		Long: "Stores secrets, encrypted. With --at or --lab, a secret belongs to one application in that environment.\n" +
			"Without them it is shared: the fallback for all your applications on this host. A changed secret\n" +
			"outdates the instances that get it, and the next up or push restarts them.\n\n" +
			"Use ${secret:NAME} in the values of variables, in the properties of targets, in the data of instances\n" +
			"that are machines, and in ROBOCONF_BROKER_PASSWORD. Except in variables, you can also use ${env:NAME},\n" +
			"${file:PATH} and ${exec:COMMAND}.",
		Args: cobra.NoArgs,
	}

	o := &secretOptions{streams: s, host: h}
	cmd.AddCommand(&cobra.Command{
		Use:   "set NAME",
		Short: "Store a secret, typed in or read from the standard input",
		Args:  cli.ExactArgs(1),
		Example: "  roboconf secret set api --at prod\n  roboconf secret set api --lab\n" +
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
		sub.Flags().BoolVar(&o.lab, "lab", false, "use the secrets of the application in its lab")
		sub.Flags().BoolVar(&o.shared, "shared", false, "with --at, use the shared secrets on the host of its manager")
		sub.Flags().StringVar(&o.site, "site", "", "with --at or --lab, the application (default: this folder)")
		appdir.CompleteEnvironments(sub, "at")
	}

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
		err = i18n.Errorf("--at is empty: name an environment, or leave the flag out for this host")
	case o.lab && (o.at != "" || o.shared):
		err = i18n.Errorf("--lab goes with neither --at nor --shared; leave one out")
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
	x, err := o.openSecrets(cmd)
	if err == nil {
		err = x.Ask(cmd.Context(), o.streams, args[0])
	}

	if err == nil && o.isForOwnSecrets() {
		o.streams.Notify("stored %s; to roll it out, run %s", args[0], appdir.SelectorOf(o.dir(), o.at).Apply())
	} else if err == nil {
		o.warnIfHidden(cmd, x, args[0])
	}

	return err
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

// list prints the names of the secrets that an application can refer to, and says which of them are only shared
// fallbacks.
func (o *secretOptions) list(cmd *cobra.Command, _ []string) error {
	x, err := o.openSecrets(cmd)
	if err != nil {
		return err
	}

	names, fallbacks, err := o.listNames(cmd, x)
	for _, name := range slices.Sorted(slices.Values(slices.Concat(names, fallbacks))) {
		fmt.Fprintln(o.streams.Out, name)
	}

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
