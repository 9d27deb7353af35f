package up

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/backups"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/server"
	"github.com/roboconf/workbench/workflow"
)

// restoreOptions are the options of roboconf backup restore.
type restoreOptions struct {
	options
	id, file string
	intoLab  bool
	partial  bool
}

// RestoreCommand returns roboconf backup restore.
func RestoreCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := restoreOptions{options: newOptions(h)}
	cmd := &cobra.Command{
		Use:   "restore [ID]",
		Short: "Restore a backup, and start the application with its data",
		Long: "Restores a backup, by default the latest one, on the server or in the cluster of the environment, and " +
			"then deploys the files of this folder. A new server or namespace also gets the secrets, tokens and " +
			"release history. The backup key is read from " + backups.KeyVariable + ", or asked for.\n" +
			"\nExisting data are only replaced after you have typed the name of the environment (lab for this " +
			"computer), and after the whole backup has been read. The application is stopped in the meantime.\n" +
			"\nExit code: as for deploy.",
		Example: "  roboconf backup restore -e prod\n  roboconf backup restore -e prod --into-lab",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.id = strings.Join(args, "")
			return o.restore(cmd, s)
		},
	}

	cmd.Flags().StringVar(&o.file, "file", "", "restore this file of roboconf backup fetch")
	cmd.Flags().BoolVar(&o.intoLab, "into-lab", false, "restore into the lab of this host, not into the environment")
	cmd.Flags().BoolVar(&o.partial, "partial", false,
		"restore without the files that a cluster cannot keep, because they are in no volume")
	cmd.Flags().BoolVar(&o.consent.trust, "trust", false, trustHelp)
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
		o.request.Upgrade = true
	}

	if err := o.replaceData(cmd, s, dir); err != nil {
		return err
	}

	o.followsRestore = true
	if err = o.run(cmd.Context(), s, dir); err != nil {
		s.Notify("The data are restored, but the application is not running yet. To continue: %s",
			o.selector(dir).Apply())
	}

	return err
}

// replaceData replaces the data of the deployment with the backup. It first builds the images and checks the plan,
// because a failure there would keep the application from starting again.
func (o restoreOptions) replaceData(cmd *cobra.Command, s cli.Streams, dir string) (err error) {
	ctx := cmd.Context()

	r := &runner{options: o.options, streams: s}
	r.setUpOutput(s, dir)
	defer r.view.close()

	if err := r.checkFiles(ctx, dir); err != nil {
		return err
	}

	remoteOptions := remote.Options{Progress: s.Report, Allow: reach.Consent(dir, o.consent.trust), Restores: true}
	d, disconnect, err := o.host.Connect(deployment.In(dir, o.environment), remoteOptions,
		func(g *server.Gateway) { g.Folder = true })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disconnect()) }()

	r.attach(d)
	r.consent.ask = cli.CanAsk(s)
	r.question = i18n.Textf("Prepare the server of %s?", o.environment)
	if d.Remote != nil && d.Remote.Pod != nil {
		r.question = i18n.Textf("Install the manager of %s?", o.environment)
	}

	change, end := r.workflow.Begin(ctx, r.workflowRequest(), questions{r}, r.view.show)
	defer end()

	if err = change.AwaitBuild(); err == nil && d.Remote != nil {
		err = r.prepareServer(ctx, d, change)
	}
	if err == nil {
		images := imaging.Build{Host: r.host, To: d, Dir: r.dir, Environment: r.environment, Progress: s.Report}
		err = images.SendTools(ctx)
	}
	if err != nil {
		return err
	}

	if _, absent := client.Get(ctx, d.Client, api.GetApplications, api.None{}); absent == nil {
		p, err := client.Get(ctx, d.Client, api.GetPlan, o.request.PlanQuery)
		if err = cmp.Or(err, p.Blocked()); err != nil {
			return err
		}
	}

	reach.EnableConfirmation(cmd, s, d.Client)
	to := backups.Server{Client: d.Client, Streams: s, Dir: dir, Environment: o.environment}
	if err = to.Restore(ctx, o.id, o.file, o.partial); err == nil {
		to.Admit(ctx, s.Report) // the server has its key only now, and the next plan is not its first one
	}

	return err
}

// prepareServer sends a server the files that a restore needs. For a new server or namespace, it first shows the plan,
// asks for approval if there is a terminal, and sets the server up.
func (r *runner) prepareServer(ctx context.Context, d reach.Deployed, change *workflow.Change) error {
	prepared, err := d.Remote.Prepared(ctx)
	if err == nil && d.Remote.Pod != nil {
		prepared, err = d.Remote.Pod.Exists(ctx)
	}
	if err != nil {
		return err
	}

	if !prepared {
		if err := change.Review(ctx); err != nil {
			return err
		}

		if err := d.Remote.PrepareServer(ctx); err != nil {
			return err
		}
	}

	_, err = d.Remote.Lend(ctx, false)
	return err
}
