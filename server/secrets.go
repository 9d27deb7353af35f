package server

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// secretRevisionsVersion is the first api.Version whose managers detect that secrets have changed.
const secretRevisionsVersion = 8

// ownerFinder returns the application that owns the secrets and permissions of a request. The application need not be
// deployed.
type ownerFinder func() (deployment.Owner, error)

// findOwner is the ownerFinder of a manager.
func (d managedApp) findOwner() (deployment.Owner, error) { return d.Current().Owner(), nil }

// findOwner is the ownerFinder of a gateway. If nothing is deployed, it identifies the application by its folder.
func (g *Gateway) findOwner() (deployment.Owner, error) {
	f, err := g.findDeployment()
	if !errors.Is(err, api.ErrNoDeployment) {
		return f.Owner(), err
	}

	dir, environment := deployment.SplitReference(g.Reference)
	return deployment.OwnerOf(g.Options.Root, dir, environment)
}

// addRoutes adds the routes for shared secrets, for the application's own secrets, and for the permissions of its
// files.
func (find ownerFinder) addRoutes(r router) {
	shared := scopeFinder(func() (secret.Scope, error) {
		store, err := secret.Own(os.Getenv)
		return secret.Scope{Own: store}, err
	})

	addReply(r, api.GetSecrets, shared.listSecrets)
	addAction(r, api.PostSecret, shared.setSecret)
	addAction(r, api.PostSecretRemoval, shared.removeSecrets)

	own := scopeFinder(func() (secret.Scope, error) {
		o, err := find()
		return o.Secrets(), err
	})

	addReply(r, api.GetOwnSecrets, own.listSecrets)
	addAction(r, api.PostOwnSecret, own.setSecret)
	addAction(r, api.PostOwnSecretRemoval, own.removeSecrets)

	addAction(r, api.PostAllowed, func(_ context.Context, q api.AllowRequest) error {
		o, err := find()
		if err != nil {
			return err
		}
		return o.Trust().AllowInEnvironment(o.Source, q.Uses, time.Now())
	})

	addReply(r, api.PostAllowedRemoval, func(context.Context, api.None) (existed bool, err error) {
		o, err := find()
		if err == nil {
			err = o.Trust().RemoveInEnvironment(o.Source)
		}

		if errors.Is(err, trust.ErrNone) {
			return false, nil
		}

		return err == nil, err
	})
}

// scopeFinder returns the scope of secrets that a request refers to.
type scopeFinder func() (secret.Scope, error)

// listSecrets returns the names of the secrets in the scope.
func (find scopeFinder) listSecrets(context.Context, api.None) ([]string, error) {
	scope, err := find()
	if err != nil {
		return nil, err
	}

	names, err := scope.Own.Names()
	return append([]string{}, names...), err
}

// setSecret stores the body of the request as the value of a secret. It rejects an empty value.
func (find scopeFinder) setSecret(_ context.Context, q api.SecretRequest) error {
	scope, err := find()
	if err != nil {
		return err
	}

	value, err := secret.ReadAll(q.Content, secret.MaxSize)
	if err == nil && value == "" {
		err = i18n.Errorf("it is empty")
	}

	if err != nil {
		return api.ErrBadRequest.Errorf("read the secret %s: %w", q.Name, err)
	}

	return scope.Set(q.Name, value)
}

// removeSecrets removes the named secrets, and stops at the first error.
func (find scopeFinder) removeSecrets(_ context.Context, q api.NamesRequest) error {
	scope, err := find()
	for _, name := range q.Names {
		if err == nil {
			err = scope.Remove(name)
		}
	}
	return err
}
