package server

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// addSiteRoutes adds the routes for tokens, links and the TCP port. They are forwarded, because only a manager can
// answer them.
func (g *Gateway) addSiteRoutes(r router) {
	addForward(r, g, api.PostLink, nil)
	addForward(r, g, api.GetTokens, nil)
	addForward(r, g, api.PostToken, nil)
	addForward(r, g, api.PostTokenRemoval, nil)
	addForward(r, g, api.GetListen, nil)
	addForward(r, g, api.PostListen, nil)
	addForward(r, g, api.GetAudit, nil)
	addForward(r, g, api.PostTunnel, nil)
}

// applyListenSettings makes the manager listen on TCP as configured in the environment of the deployment's first
// application. Only a gateway does this, so that files uploaded with a token cannot open a port.
func (g *Gateway) applyListenSettings(ctx context.Context, f deployment.Handle, progress func(i18n.Text)) error {
	if f.Environment == "" || f.Name != f.Stored.Name {
		return nil
	}

	e, err := environment.Read(g.clientFiles())
	if err != nil {
		return err
	}

	wanted := api.ListenSettings(e.Web)
	l, err := askManager(ctx, f, api.GetListen, api.None{}, nil)
	// This also covers a site whose files cannot be read, if no port is wanted.
	if l.ListenSettings == wanted && l.Problem == "" {
		return nil
	}

	if err == nil {
		l, err = askManager(ctx, f, api.PostListen, wanted, nil)
	}

	if err != nil {
		return i18n.Errorf("use manager.listen of %s: %w", f.Environment, err)
	}

	if l.Address == "" {
		progress("the manager listens on no port any more")
	} else {
		progress(i18n.Textf("the manager listens on %s", l.Address))
	}

	if l.Fingerprint != "" {
		progress(i18n.Textf("its certificate has the fingerprint %s", l.Fingerprint))
	}

	return nil
}
