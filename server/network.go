package server

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// tcpHandler returns the handler for clients that connect with a token. These clients have no gateway, so the handler
// also serves those gateway routes that a manager can answer about itself.
func (m managerServer) tcpHandler() http.Handler {
	m.onTCP = true
	return m
}

// addTCPRoutes adds the routes that a gateway would otherwise answer. The routes that only a gateway can answer fail
// with api.ErrNeedsHost.
func (m managerServer) addTCPRoutes(r router, d managedApp) {
	for _, e := range api.Routes() {
		if e.Traits&api.GatewayOnly != 0 {
			r[e.String()] = failWith(api.ErrNeedsHost)
		}
	}

	addReply(r, api.GetStatus, func(ctx context.Context, _ api.None) (api.Status, error) {
		ctx, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
		defer cancel()
		// The error is ignored, because the states matter most when the engine does not answer.
		ports, _ := deployment.Published(ctx, d.Current())
		return withPorts(m.readStatus(d), ports), nil
	})

	addAction(r, api.GetPing, func(context.Context, api.None) error { return nil })
	addStream(r, api.PostRemoval, d.handleRemoval)
	addImageRoutes(r, func(context.Context) (deployment.Handle, error) { return d.Current(), nil })
	ownerFinder(d.findOwner).addRoutes(r)
	addReply(r, api.GetGenerated, func(context.Context, api.None) ([]api.GeneratedSecret, error) {
		return d.Current().Generated().List(d.Name)
	})
}

// handleRemoval is the counterpart of Gateway.handleRemoval inside the manager. A manager exits when its last
// application is removed, so it cannot handle the volumes of that application.
func (d managedApp) handleRemoval(ctx context.Context, q api.RemovalRequest, send func(api.RemovalPart) error) error {
	f := d.Current()
	isLastApp := len(f.More) == 0
	if err := api.Require(ctx, api.Admin); err != nil && (isLastApp || q.Volumes || !f.Uploaded()) {
		return err
	}

	if len(q.Lost) > 0 || (q.Volumes && isLastApp) {
		return i18n.Errorf("give up hosts, or remove the volumes of the last application: %w", api.ErrNeedsHost)
	}
	// The manager only cleans up such machines after its last response.
	if isLastApp && slices.ContainsFunc(d.Statuses(), isSilentMachine) {
		return i18n.Errorf("remove the last application while agents do not answer: %w", api.ErrNeedsHost)
	}

	if err := checkRemoval(ctx, f, q.Volumes); err != nil {
		return err
	}

	removal := api.Removal{Application: api.Application{Name: f.Name, Source: f.Source}, Environment: f.Environment}
	progress := removalProgress(&removal, send)
	err := d.RequestDown(ctx, progress)
	switch _, there := d.Manager().App(d.Name); {
	case err != nil:
		return err
	case !isLastApp:
		removal.KeptVolumes, err = f.Volumes().WithProgress(progress.Report).RemoveOrKeep(ctx, q.Volumes)
	case there:
		return i18n.Errorf("machines may be left: ask an administrator to finish the removal on the host of the manager")
	case f.Platform().Regional:
		removal.VolumesUnknown = "the manager has ended"
	}

	return cmp.Or(send(api.RemovalPart{Removed: &removal}), err)
}

// isSilentMachine reports whether an instance is a machine whose agent does not answer.
func isSilentMachine(st manager.Status) bool {
	return st.Machine && (st.Unknown || st.State == lifecycle.Problem)
}

// uploadedFolder returns the folder of the uploaded files with the given digest, or "" for an empty digest. For a
// client with a token, it returns a derived folder that has the deployment's own settings; see
// deployment.Handle.Confine.
func (d managedApp) uploadedFolder(ctx context.Context, digest string, joins bool) (string, error) {
	dir, err := d.uploads.folderFor(digest)
	grant, hasToken := api.GrantOf(ctx)
	if dir == "" || !hasToken {
		return dir, err
	}

	u := deployment.Upload{Dir: dir, Admin: grant.Role == api.Admin, Joins: joins, Copy: d.uploads.sourceIsCopy}
	if !u.Admin {
		if err := d.CheckAuthor(); err != nil {
			return "", err
		}
	}

	return d.uploads.deriveFolder(func(to string) error { return d.Current().Confine(u, to) })
}
