package up

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/backups"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/server"
)

// restoreOptions are the options of roboconf backup restore.
type restoreOptions struct {
	options
	id, file string
	intoLab  bool
}

// RestoreCommand returns roboconf backup restore.
func RestoreCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o restoreOptions
	o.options = options{host: h, until: "started", heartbeat: time.Second, grace: removal.Grace, format: "text"}
	cmd := &cobra.Command{
		Use:   "restore [ID]",
		Short: "Bring back the data of a backup, and start the application with them",
		Long: "Restores a backup, by default the latest, on the server that the environment names. Then it pushes\n" +
			"the files of this folder. A new server also gets the secrets, tokens and history. It needs the key of\n" +
			"the backups, which is asked for, or taken from " + backups.KeyVariable + ".\n" +
			"Data that exist are only replaced after the name of the environment was confirmed (for the lab: lab),\n" +
			"and after the whole backup was read. The application is stopped meanwhile.\n" +
			"Exit code: as for push.",
		Example: "  roboconf backup restore --at prod\n  roboconf backup restore --at prod --into-lab",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.id = strings.Join(args, "")
			return o.restore(cmd, s)
		},
	}

	cmd.Flags().StringVar(&o.file, "file", "", "restore this file of roboconf backup fetch")
	cmd.Flags().BoolVar(&o.intoLab, "into-lab", false, "restore into the lab of this host, not into the environment")
	cmd.Flags().BoolVar(&o.trust, "trust", false, trustHelp)
	reach.AddConfirm(cmd)

	return cmd
}

// restore fetches the backup to this host if necessary, replaces the data with it, and then deploys the application.
func (o restoreOptions) restore(cmd *cobra.Command, s cli.Streams) error {
	dir, at, err := backups.Named(cmd)
	switch direct, _ := cmd.Flags().GetBool("direct"); { // backups.Command adds it
	case o.file != "" && o.id != "":
		return i18n.Errorf("name either a backup or --file")

	case err != nil && (o.file == "" || !o.intoLab):
		return err

	case o.file == "" && (o.intoLab || direct):
		from, err := backups.Connect(cmd, s, o.host)
		if err != nil {
			return err
		}

		fetched, err := os.MkdirTemp("", "roboconf-backup-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(fetched)

		o.file = filepath.Join(fetched, "backup")
		if err := from.Fetch(cmd.Context(), o.id, o.file); err != nil {
			return err
		}
	}

	if !o.intoLab {
		o.environment = at
		o.upgrade = true
	}

	if err := o.replaceData(cmd, s, dir); err != nil {
		return err
	}

	if err = o.run(cmd.Context(), s, dir); err != nil {
		s.Notify("the data are restored, but the application does not run yet; continue with %s",
			o.selector(dir).Apply())
	}

	return err
}

// replaceData replaces the data of the deployment with the backup. It first builds the images and checks the plan,
// because a failure there would keep the application from starting again.
func (o restoreOptions) replaceData(cmd *cobra.Command, s cli.Streams, dir string) (err error) {
	ctx := cmd.Context()
	build := o.imageBuild(dir, s.Report)

	files, err := appfiles.Template(s, dir, "")
	if err != nil {
		return err
	}

	remoteOptions := remote.Options{Progress: s.Report, Allow: reach.Consent(dir, o.trust), Restores: true}
	d, disconnect, err := o.host.Connect(deployment.In(dir, o.environment), remoteOptions,
		func(g *server.Gateway) { g.Folder = true })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disconnect()) }()

	build.To = d

	if err = build.Run(ctx, files); err == nil && d.Remote != nil {
		err = o.prepareServer(ctx, s, build)
	}

	if err != nil {
		return err
	}

	if _, absent := client.Get(ctx, d.Client, api.GetApplications, api.None{}); absent == nil {
		p, err := client.Get(ctx, d.Client, api.GetPlan, o.planQuery())
		if err = cmp.Or(err, p.Blocked()); err != nil {
			return err
		}
	}

	reach.EnableConfirmation(cmd, s, d.Client)
	to := backups.Server{Client: d.Client, Streams: s, Dir: dir, Environment: o.environment}
	if err = to.Restore(ctx, o.id, o.file); err == nil {
		to.Admit(ctx, s.Report) // the server has its key only now, and the next plan is not its first one
	}

	return err
}

// prepareServer sends a server the files and tools that a restore needs. For a new server, it first shows the plan,
// asks for approval if there is a terminal, and sets the server up.
func (o restoreOptions) prepareServer(ctx context.Context, s cli.Streams, build imaging.Build) error {
	server := build.To.Remote
	prepared, err := server.Prepared(ctx)
	if err == nil && !prepared {
		u := &runner{options: o.options, client: build.To.Client, out: newWriter(s, o.selector(build.Dir), o.format)}
		u.waitForBuild = func() error { return nil }

		if cli.CanAsk(s) {
			u.question = i18n.Textf("Prepare the server of %s?", o.environment)
		}

		if _, err = u.proposePlan(ctx); err == nil {
			err = server.PrepareServer(ctx)
		}
	}

	if err == nil {
		_, err = server.Lend(ctx, false)
	}

	if err != nil {
		return err
	}

	return build.SendTools(ctx)
}

// backupServer returns a client for the backups of the deployment.
func (u *runner) backupServer() backups.Server {
	return backups.Server{Client: u.client, Streams: u.out.streams, Dir: u.dir, Environment: u.environment}
}
