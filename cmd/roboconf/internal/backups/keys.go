package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/environment"
)

// keyCommand returns the command "backup key", which prints the key that encrypts the backups, or with --ssh the line
// for authorized_keys. With --ssh, it needs no manager if the environment variable KeyVariable holds the key.
func keyCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	forSSH := false
	cmd := &cobra.Command{
		Use:   "key",
		Short: "Print the encryption key of the backups",
		Long: "Prints the key that encrypts the backups. You need it to restore them on a new server, so keep a " +
			"copy somewhere other than this server.",
		Example: "  roboconf backup key -e prod",
		Args:    cli.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if key := strings.TrimSpace(os.Getenv(KeyVariable)); forSSH && key != "" {
				_, err := fmt.Fprintln(s.Out, offsite.AuthorizedKey(key))
				return err
			}

			x, err := Connect(cmd, s, h)
			if err != nil {
				return err
			}

			a, err := x.requestAccess(cmd.Context(), api.BackupAccessRequest{})
			if err == nil && forSSH {
				_, err = fmt.Fprintln(s.Out, a.AuthorizedKey)
			} else if err == nil {
				err = x.showKey(cmd.Context(), s.Out, a.Key)
			}

			return err
		},
	}

	cmd.Flags().BoolVar(&forSSH, "ssh", false, "print the line to add to authorized_keys on the SFTP host instead")
	return cmd
}

// requestAccess sends q to the server, and returns the keys of its backups and whether it can reach their storage.
func (x Server) requestAccess(ctx context.Context, q api.BackupAccessRequest) (api.BackupAccess, error) {
	return client.Get(ctx, x.Client, api.PostBackupAccess, q)
}

// showKey writes the line with the key, and then tells the server that the user has the key, which clears the alert
// about it.
func (x Server) showKey(ctx context.Context, to io.Writer, line string) error {
	_, err := fmt.Fprintln(to, line)
	if err == nil {
		x.Streams.Notify(present.BackupKeyAdvice)
		_, err = x.requestAccess(ctx, api.BackupAccessRequest{KeyGiven: true})
	}
	return err
}

// destination returns where the files of the environment send backups. It ignores errors, because the server reports
// them.
func (x Server) destination() (p sftpHost) {
	if x.Environment != "" {
		e, _ := environment.Open(x.Dir, x.Environment)
		p.Settings, _ = offsite.Read(e.Target)
		p.login = e.Manager.Login
	}
	return p
}

// OfferKey shows the key of the backups in a terminal, unless a user has already received it. The log of a script only
// gets a reminder. If an error occurs, the alert about the key stays active.
func (x Server) OfferKey(ctx context.Context) {
	destination := x.destination()
	if destination.Kind == offsite.Nowhere {
		return
	}

	s := x.Streams
	switch a, err := x.requestAccess(ctx, api.BackupAccessRequest{}); {
	case err != nil || a.KeyGiven:
	case cli.CanAsk(s) && cli.IsTerminal(s.Err) && os.Getenv("CI") == "":
		_ = x.showKey(ctx, s.Err, s.Text("backup key for %s: %s", x.Environment, a.Key))
	default:
		s.Notify(offsite.KeyReminder(x.Environment, destination.InCluster))
	}
}

// Admit authorizes the server on its SFTP host, using the user's own access to that host. If that fails, it tells the
// user what to do.
func (x Server) Admit(ctx context.Context, progress func(i18n.Text)) {
	p := x.destination()
	if p.Kind != offsite.SFTP {
		return
	}

	a, err := x.requestAccess(ctx, api.BackupAccessRequest{HostKeys: p.knownHostKeys(ctx)})
	if err != nil || a.Works { // only administrators may ask
		return
	}

	added, err := p.authorize(ctx, a.AuthorizedKey)
	if err != nil {
		progress(i18n.Textf("could not give %s access to %s with sftp (%v); add this line to "+
			".ssh/authorized_keys there:\n"+
			"%s",
			p.Maker(), p.Address, err, a.AuthorizedKey))
	} else if added {
		progress(i18n.Textf("%s now has SFTP access as %s@%s", p.Maker(), p.User, p.Host))
	}
}

// withKey calls request with the key from KeyVariable. If the server lacks credentials or the key, it asks the user for
// them and repeats the request.
func (x Server) withKey(ctx context.Context, request func(key string) error) error {
	if p := x.destination(); p.Kind == offsite.SFTP {
		if _, err := x.requestAccess(ctx, api.BackupAccessRequest{HostKeys: p.knownHostKeys(ctx)}); err != nil {
			return err
		}
	}

	key := os.Getenv(KeyVariable)
	asks := cli.CanAsk(x.Streams)
	err := request(key)
	if errors.Is(err, api.ErrSecrets) && asks {
		for name := range strings.SplitSeq(api.Arg(err, "names"), ",") {
			if err := (reach.Secrets{Client: x.Client}).Ask(ctx, x.Streams, name); err != nil {
				return err
			}
		}
		err = request(key)
	}

	if !errors.Is(err, api.ErrBackupKey) {
		return err
	} else if !asks || key != "" {
		return i18n.Errorf("%w; set %s to the backup key of the server that created them", err, KeyVariable)
	}

	if key, err = cli.ReadSecret(ctx, x.Streams, x.Streams.Text("Backup key")); err != nil {
		return err
	}

	return request(key)
}
