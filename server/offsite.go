package server

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// backupFinder returns the deployment whose backups a request refers to. The deployment need not exist yet.
type backupFinder func(context.Context) (deployment.Handle, error)

// addRoutes adds the routes that list and fetch data backups, and the route that gives access to them.
func (find backupFinder) addRoutes(r router) {
	addReply(r, api.PostBackupList, func(ctx context.Context, q api.BackupRequest) ([]api.DataBackup, error) {
		f, err := find(ctx)
		if err != nil {
			return nil, err
		}
		return dataFor(ctx, f, q).ListBackups(ctx, q.Key)
	})

	addReply(r, api.PostBackupAccess, func(ctx context.Context, q api.BackupAccessRequest) (api.BackupAccess, error) {
		f, err := find(ctx)
		if err != nil {
			return api.BackupAccess{}, err
		}
		return f.Data().UpdateAccess(ctx, q)
	})

	addStream(r, api.PostBackupFetch, func(
		ctx context.Context, q api.BackupRequest, send func(api.BackupChunk) error,
	) error {
		f, err := find(ctx)
		if err != nil {
			return err
		}

		// If sending fails here, the next write fails too.
		found := func(b api.DataBackup) { _ = send(api.BackupChunk{Backup: &b}) }
		write := func(data api.Bytes) error { return send(api.BackupChunk{Data: data}) }
		return dataFor(ctx, f, q).FetchBackup(ctx, q, found, documentWriter(write))
	})
}

// dataFor returns the data whose backups a request reads.
func dataFor(ctx context.Context, f deployment.Handle, q api.BackupRequest) offsite.Data {
	if q.Direct {
		return f.DataFromThisHost(ctx)
	}
	return f.Data()
}

// addBackupRoutes adds the manager's routes for data backups. A token that is limited to one application cannot read
// backups.
func (d managedApp) addBackupRoutes(r router) {
	backupFinder(func(ctx context.Context) (f deployment.Handle, _ error) {
		if grant, _ := api.GrantOf(ctx); grant.Application != "" {
			return f, api.ErrForbidden.Errorf(
				"a backup has all applications and tokens, and this token is for one application")
		}
		return d.Current(), nil
	}).addRoutes(r)

	addStream(r, api.PostBackupRun, func(ctx context.Context, _ api.None, send func(api.Report) error) error {
		return d.Audit(ctx, "back up the data", func() error {
			// If sending fails, ctx is canceled too.
			return d.BackUpData(ctx, func(text i18n.Text) { _ = send(api.Report{Text: text}) })
		})
	})
}

// addBackupRoutes adds the gateway's routes for data backups.
func (g *Gateway) addBackupRoutes(r router) {
	backupFinder(g.deploymentWithFileSettings).addRoutes(r)
	addForward(r, g, api.PostBackupRun, nil)
	addStream(r, api.PostBackupRestore, g.handleDataRestore)
}

// deploymentWithFileSettings returns the existing deployment, or the planned one if none exists. Its target settings
// are taken from the client's files.
func (g *Gateway) deploymentWithFileSettings(ctx context.Context) (deployment.Handle, error) {
	f, err := g.findDeployment()
	if errors.Is(err, api.ErrNoDeployment) {
		return g.plannedDeployment(ctx)
	} else if err != nil || f.Environment == "" {
		return f, err
	}

	e, _, err := g.readEnvironment()
	f.Target = e.Target
	return f, err
}

// handleDataRestore answers api.PostBackupRestore: it replaces the application's data with a backup. If the application
// is deployed or has volumes, it requires a confirmation; a deployed application is undeployed first.
func (g *Gateway) handleDataRestore(ctx context.Context, q api.DataRestoreRequest, send func(api.Report) error) error {
	f, err := g.deploymentWithFileSettings(ctx)
	if err != nil {
		return err
	}

	if err := f.CheckNotMoving(); err != nil {
		return err
	}

	var o offsite.RestoreOptions
	o.ID = q.ID
	o.Partial = q.Partial
	o.Progress = func(text i18n.Text) { _ = send(api.Report{Text: text}) } // The client may have disconnected.
	if deployed, findErr := g.findDeployment(); findErr == nil {
		o.Undeploy = func(ctx context.Context) error { return g.undeployForRestore(ctx, deployed, o.Progress) }
	}

	kept, err := f.Volumes().RemoveOrKeep(ctx, false)
	if err == nil && (o.Undeploy != nil || kept.Volumes > 0) {
		err = confirmRestore(ctx, cmp.Or(f.Environment, "lab"))
	}

	if q.Archive {
		o.Archive = q.Content
	} else {
		key, unread := io.ReadAll(io.LimitReader(q.Content, 4<<10))
		o.Key = string(key)
		err = cmp.Or(err, unread)
	}

	if err != nil {
		return err
	}

	return f.RestoreData(ctx, o)
}

// confirmRestore returns an error unless the caller has confirmed with the given name. Unlike requireConfirmation, it
// makes no exception for scripts or for the lab.
func confirmRestore(ctx context.Context, name string) error {
	if answer := api.CallerOf(ctx).Confirmed; answer != "" {
		return api.CheckName(answer, name)
	}
	const action i18n.Text = "stop the application and replace its data"
	return api.ErrConfirm.With("environment", name).WithText("action", action).Errorf(
		"this would %s in %s: nothing was changed", action, name)
}

// undeployForRestore removes the machines, and then stops the manager so that the next manager reads the secrets again.
func (g *Gateway) undeployForRestore(ctx context.Context, f deployment.Handle, progress func(i18n.Text)) error {
	ctx, cancel := context.WithTimeout(ctx, max(removal.Timeout(f.Environment), 5*time.Minute))
	defer cancel()
	if _, err := g.ensureManager(ctx, g.existingLaunchConfig(f), progress); err != nil {
		return err
	}

	for asked := false; ; asked = true {
		app, err := f.App(ctx)
		if err == nil && (app.Name == "" || app.All(lifecycle.NotDeployed)) {
			break
		}

		if err == nil && !asked {
			progress("the backup is whole; stopping the application")
			err = f.Manager().AwaitAgents(ctx, progress)
		}

		if err == nil && !asked {
			err = f.Manager().Operate(ctx, manager.UndeployAll{})
		}

		if err == nil {
			err = retry.Sleep(ctx, 200*time.Millisecond)
		}

		if err != nil {
			return i18n.Errorf("remove the machines: %w", err)
		}
	}

	err := client.Post(ctx, f.Manager(), api.PostLeave, api.None{})
	if err != nil && !errors.Is(err, api.ErrNoManager) {
		return err
	}

	_, err = f.WaitExit(ctx)
	return err
}
