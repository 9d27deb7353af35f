// Package backups has the commands for the backups of an environment on one server or in a cluster.
package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
)

// KeyVariable is the environment variable from which a server that lacks the key of the backups gets it.
const KeyVariable = "ROBOCONF_BACKUP_KEY"

// Server is a connection to the server of an environment, for commands about its backups.
type Server struct {
	*client.Client
	Streams          cli.Streams
	Dir, Environment string
	// Direct is set if the client reaches the gateway of this host instead.
	Direct bool
}

// Command returns roboconf backup. restore is its restore subcommand, which package up provides.
func Command(s cli.Streams, h *reach.Host, restore *cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup",
		Short: "Back up and restore a single server or a cluster",
		Long: "Manages the backups of an environment that runs on a single server (one-server = true), on " +
			"Kubernetes or on Swarm. To get a backup every night, add backup = sftp://USER@HOST/FOLDER to the " +
			"environment. A backup contains the volumes, the database dumps, the secrets and the state of the " +
			"manager. See docs/guides/backups.md.",
		Example: "  roboconf backup now -e prod\n  roboconf backup restore -e prod",
	}

	cmd.AddCommand(nowCommand(s, h), listCommand(s, h), restore, fetchCommand(s, h), keyCommand(s, h))

	for _, sub := range cmd.Commands() {
		sub.Flags().String("site", "", "folder of the application (default: this folder)")
		if sub.Name() != "now" && sub.Name() != "key" {
			sub.Flags().Bool("direct", false, "read the backups from this computer instead of through the server")
		}
	}

	reach.AddEnvironmentFlag(s, cmd)
	return cmd
}

// Named returns the folder and the environment that the flags of a command name.
func Named(cmd *cobra.Command) (dir, environment string, err error) {
	dir, environment = deployment.SplitReference(cmp.Or(reach.SiteFlag(cmd).Value.String(), appdir.Current()))
	if environment == "" {
		err = i18n.Errorf("name an environment with -e; %s", appdir.EnvironmentsOf(dir))
	}
	return dir, environment, err
}

// Connect connects to the server that the flags of a command name. With --direct, it connects to the gateway of this
// host instead.
func Connect(cmd *cobra.Command, s cli.Streams, h *reach.Host) (x Server, err error) {
	x.Dir, x.Environment, err = Named(cmd)
	if err != nil {
		return x, err
	}

	var d reach.Deployed
	switch direct, noFlag := cmd.Flags().GetBool("direct"); {
	case noFlag != nil: // a command without --direct needs an existing deployment
		d, err = h.FindDeployed(cmd.Context(), deployment.In(x.Dir, x.Environment))
	case direct:
		x.Direct = true
		d.Client, err = h.ConnectLocal(cmd.Context(), deployment.In(x.Dir, x.Environment))
	default:
		d, err = h.ConnectFiles(cmd, s, x.Dir, x.Environment)
	}

	x.Client = d.Client
	x.Streams = s
	return x, err
}

func (x Server) printProgress(r api.Report) error {
	x.Streams.Report(r.Text)
	return nil
}

// nowCommand returns the command "backup now", which makes the manager back up the data of an environment immediately.
// It prints the progress, and what the backup lacks.
func nowCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:   "now",
		Short: "Create a backup now",
		Long: "Creates a backup immediately, in the same way as the nightly one. Services that store data are " +
			"paused briefly, and requests wait until they resume.",
		Example: "  roboconf backup now -e prod",
		Args:    cli.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()

			x, err := Connect(cmd, s, h)
			if err != nil {
				return err
			}

			x.Admit(ctx, s.Report)

			if err := client.Stream(ctx, x.Client, api.PostBackupRun, api.None{}, x.printProgress); err != nil {
				return err
			}

			x.OfferKey(ctx)
			st, err := x.Status(ctx)
			if b := st.Backup; b != nil && len(b.Omitted) > 0 {
				s.Print("the backup of %s was created, but is missing %s", x.Environment, i18n.Join("; ", b.Omitted...))
			} else if err == nil {
				s.Print("the backup of %s is complete", x.Environment)
			}

			return err
		},
	}
}

// listCommand returns the command "backup list", which fetches and prints the backups of an environment.
func listCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the backups",
		Long:    "Lists the backups of an environment, oldest first.",
		Example: "  roboconf backup list -e prod",
		Args:    cli.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			x, err := Connect(cmd, s, h)
			if err != nil {
				return err
			}

			var list []api.DataBackup
			err = x.withKey(cmd.Context(), func(key string) (err error) {
				q := api.BackupRequest{Key: key, Direct: x.Direct}
				list, err = client.Get(cmd.Context(), x.Client, api.PostBackupList, q)
				return err
			})

			if err != nil {
				return err
			} else if format == "json" {
				return cli.WriteJSON(s.Out, list, "  ")
			}

			return writeList(s.Cleaned(), list)
		},
	}

	cli.FormatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

// writeList prints one line for each backup, with its ID, time, size and host. It marks incomplete backups, and backups
// before which the data started empty again.
func writeList(s cli.Streams, list []api.DataBackup) error {
	if len(list) == 0 {
		s.Notify("there are no backups yet")
	}

	w := tabwriter.NewWriter(s.Out, 0, 0, 2, ' ', 0)
	seen := map[string]bool{}
	for n, b := range list {
		fmt.Fprintf(w, "%s\t%s\t%.1f MiB\t%s", b.ID, b.Time.Local().Format(time.DateTime),
			float64(b.Bytes)/(1<<20), b.Host)

		if n > 0 && !seen[b.Series] {
			fmt.Fprint(w, "\t", s.Text("some data was reset to empty before this backup"))
		}
		if b.Incomplete {
			fmt.Fprint(w, "\t", s.Text("missing data that was only in memory"))
		}

		seen[b.Series] = true
		fmt.Fprintln(w)
	}

	return w.Flush()
}

// fetchCommand returns the command "backup fetch", which downloads a backup into a new, unencrypted file. It refuses to
// replace a file.
func fetchCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	return &cobra.Command{
		Use:   "fetch FILE [ID]",
		Short: "Download a backup to a file",
		Long: "Downloads a backup, by default the latest one, to a new file in tar.gz format. The file contains all " +
			"data and secrets, and is not encrypted. To restore it, use roboconf backup restore --file.",
		Example: "  roboconf backup fetch ~/shop.tar.gz -e prod",
		Args:    cli.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := os.Lstat(args[0]); err == nil {
				return i18n.Errorf("%s already exists; choose another file name", args[0])
			}

			x, err := Connect(cmd, s, h)
			if err == nil {
				err = x.Fetch(cmd.Context(), strings.Join(args[1:], ""), args[0])
			}
			if err == nil {
				s.Print("%s contains all data and secrets of %s, and is not encrypted", args[0], x.Environment)
			}

			return err
		},
	}
}

// Fetch writes a whole backup to a file. The id "" stands for the latest backup.
func (x Server) Fetch(ctx context.Context, id, file string) error {
	return x.withKey(ctx, func(key string) error {
		return atomicfile.WriteFunc(file, 0o600, func(w io.Writer) error {
			q := api.BackupRequest{ID: id, Key: key, Direct: x.Direct}
			return client.Stream(ctx, x.Client, api.PostBackupFetch, q, func(c api.BackupChunk) error {
				if c.Backup != nil {
					x.Streams.Notify("reading the backup %s", c.Backup.ID)
				}
				_, err := w.Write(c.Data)
				return err
			})
		})
	})
}

// Restore replaces the data with a backup, or with a fetched archive if file is not "". The client's Confirm must be
// set. With partial, the files that a cluster cannot keep are left out.
func (x Server) Restore(ctx context.Context, id, file string, partial bool) error {
	c := *x.Client
	c.Confirm = nil // the client cannot send a body again, so the loop below asks
	send := func(body io.ReaderAt) error {
		for {
			q := api.DataRestoreRequest{ID: id, Archive: file != "", Partial: partial}
			q.Content = io.NewSectionReader(body, 0, math.MaxInt64)

			err := client.Stream(ctx, &c, api.PostBackupRestore, q, x.printProgress)
			if !errors.Is(err, api.ErrConfirm) {
				return err
			}

			answer, err := x.Confirm(ctx, err)
			if err != nil {
				return err
			}

			c.Caller.Confirmed = cmp.Or(answer, " ") // an empty answer counts as a wrong answer
		}
	}

	if file == "" {
		return x.withKey(ctx, func(key string) error { return send(strings.NewReader(key)) })
	}

	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	return send(f)
}
