package access

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// WithPortCommands adds the subcommands about the manager's TCP port to roboconf manage, and returns that command.
func WithPortCommands(s cli.Streams, h *reach.Host, manage *cobra.Command) *cobra.Command {
	commands := []*cobra.Command{listenCommand(s, h), auditCommand(s, h)}
	reach.AddEnvironmentFlag(s, commands...)
	manage.AddCommand(commands...)
	return manage
}

// listenCommand returns the command "manage listen", which prints where a manager serves its console and its API. With
// an argument, the command first changes that address.
func listenCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var q api.ListenSettings
	var format string
	cmd := &cobra.Command{
		Use:   "listen [HOST:PORT|off]",
		Short: "Show or change where a manager serves its console and its API",
		Long: "Without an argument, prints the address of the manager. With one, the manager of a lab listens there from\n" +
			"now on. Any address but loopback has TLS, and every address needs a token or a link.\n" +
			"An environment has this in its file, which push applies: manager.listen, manager.url,\n" +
			"manager.tls.certificate, manager.tls.key and manager.historical.",
		Example: "  roboconf manage listen 0.0.0.0:8181\n  roboconf manage listen -e staging --format pem > manager.pem",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := getOrSetListening(cmd, s, h, q, args)
			if err != nil {
				return err
			}
			return writeListening(s, l, format)
		},
	}

	appdir.AddSite(cmd, new(string))
	cmd.Flags().StringVar(&q.URL, "url", "", "the address that users type, if this host has another name for them")
	cmd.Flags().StringVar(&q.Certificate, "certificate",
		"", "a PEM file, in place of a certificate that the manager makes")
	cmd.Flags().StringVar(&q.Key, "key", "", "the PEM file with the key of that certificate")
	cmd.Flags().BoolVar(&q.Historical, "historical", false, "also serve the REST interface of the historical Roboconf")
	cli.FormatFlag(cmd, &format, "text, json, or pem for the certificate that the manager made", "text", "json", "pem")

	return cmd
}

// getOrSetListening changes where the manager listens if args has an address or "off", and returns the current
// settings.
func getOrSetListening(
	cmd *cobra.Command, s cli.Streams, h *reach.Host, q api.ListenSettings, args []string,
) (l api.Listening, _ error) {
	if len(args) == 0 && q != (api.ListenSettings{}) {
		return l, i18n.Errorf("give the address too, such as 127.0.0.1:8181")
	}

	d, err := h.ChooseToChange(cmd, s)
	switch {
	case err != nil:
		return l, err
	case len(args) == 0:
		return client.Get(cmd.Context(), d.Client, api.GetListen, api.None{})
	case args[0] != "off" && d.Environment != "":
		return l, i18n.Errorf("set %s in %s, then run %s", config.KeyListen,
			config.Path(config.Environments, d.Environment), d.Selector().Apply())
	case args[0] != "off":
		q.Listen = args[0]
	}

	for _, file := range []*string{&q.Certificate, &q.Key} {
		if absolute, err := filepath.Abs(*file); *file != "" && err == nil {
			*file = absolute
		}
	}

	return client.Get(cmd.Context(), d.Client, api.PostListen, q)
}

// writeListening prints where the manager listens, as text, as JSON, or as its PEM certificate.
func writeListening(s cli.Streams, l api.Listening, format string) (err error) {
	switch {
	case format == "json":
		return cli.WriteJSON(s.Out, l, "")
	case l.Problem != "":
		return i18n.Errorf("the manager cannot listen, and keeps trying: %s", l.Problem)
	case format == "pem" && l.PEM == "":
		return i18n.Errorf("the manager uses no certificate of its own")
	case format == "pem":
		_, err = fmt.Fprint(s.Cleaned().Out, l.PEM)
	case l.Address == "":
		s.Notify("the manager listens on no port")
	default:
		_, err = fmt.Fprintln(s.Out, s.Clean(l.Address))
		printFingerprint(s, l.Fingerprint)
	}

	return err
}

// auditCommand returns the command "audit", which prints the requests that a manager has received over TCP, including
// the refused requests.
func auditCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var site, format string
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List the requests that came over TCP, with the refused ones",
		Long:  "Prints time, status, client, token and route of each request. roboconf logs --actions says what was changed.",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d, err := h.Choose(cmd.Context(), site)
			if err != nil {
				return err
			}

			return client.Stream(cmd.Context(), d.Client, api.GetAudit, api.None{}, func(r api.AuditRecord) error {
				if format == "json" {
					return cli.WriteJSON(s.Out, r, "")
				}
				_, err := fmt.Fprintln(s.Out, s.Clean(fmt.Sprintf("%s  %d  %-15s  %-12s  %s",
					r.Time.Local().Format(time.DateTime), r.Status, r.Client, cmp.Or(r.Name, "-"), r.Request)))
				return err
			})
		},
	}

	appdir.AddSite(cmd, &site)
	cli.FormatFlag(cmd, &format, "text or json (one object per line)", "text", "json")
	return cmd
}
