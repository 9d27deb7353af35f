package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/server"
	"github.com/spf13/cobra"
)

// deployed is an application that a command asks about, on this host or at the other end of a tunnel.
type deployed struct {
	*client.Client
	Name, Source, Environment string
}

func (d deployed) selector() selector { return selectorOf(d.Source, d.Environment) }

// localGateway returns the gateway of this host for an application, see server.Gateway.
func localGateway(reference string) (*server.Gateway, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}
	p, err := program(root)
	return &server.Gateway{Program: p, Reference: deployedAs(root, reference)}, err
}

// connectLocal returns a client for an application of this host, until ctx ends.
func connectLocal(ctx context.Context, reference string) (*client.Client, error) {
	g, err := localGateway(reference)
	if err != nil {
		return nil, err
	}
	c, disconnect := g.Connect()
	context.AfterFunc(ctx, func() { _ = disconnect() }) // it has no manager of its own
	return c, nil
}

// connectTo is connectLocal for a deployment that was found.
func connectTo(ctx context.Context, f deployment.Record) (deployed, error) {
	c, err := connectLocal(ctx, f.Reference())
	return deployed{c, f.Name, f.Source, f.Environment}, err
}

// connectFiles returns the application of a folder in an environment, whether it is deployed or not.
func connectFiles(cmd *cobra.Command, _ streams, dir, environment string) (deployed, error) {
	c, err := connectLocal(cmd.Context(), deployment.In(dir, environment))
	return deployed{Client: c, Source: dir, Environment: environment}, err
}

// chosen returns the deployments selected by the argument or the current folder; otherwise all, with an error for
// those that are damaged.
func chosen(ctx context.Context, args []string) (list []deployed, err error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}
	f, err := hostAt(root).Find(deployedAs(root, folderOf(args)))
	records := []deployment.Record{f}
	if len(args) == 0 && errors.Is(err, api.ErrNoDeployment) {
		records, err = hostAt(root).List()
	} else if err != nil {
		return nil, err
	}
	for _, f := range records {
		d, err := connectTo(ctx, f)
		if err != nil {
			return nil, err
		}
		list = append(list, d)
	}
	return list, err
}

// findDeployed returns the deployment of a folder or a name.
func findDeployed(ctx context.Context, what string) (deployed, error) {
	list, err := chosen(ctx, []string{what})
	if err != nil {
		return deployed{}, err
	}
	return list[0], nil
}

// maybeDeployed is findDeployed for commands that also work on files. On this host, no deployment is no error.
func maybeDeployed(ctx context.Context, what string) (d deployed, there bool, err error) {
	d, err = findDeployed(ctx, what)
	if _, environment := deployment.SplitReference(what); errors.Is(err, api.ErrNoDeployment) && environment == "" {
		return d, false, nil
	}
	return d, err == nil, err
}

// theSite returns the deployment that --site selects, or the only one.
func theSite(ctx context.Context, named string) (deployed, error) {
	var args []string
	if named != "" {
		args = []string{named}
	}
	folders, err := chosen(ctx, args)
	switch {
	case err != nil && len(folders) > 0:
		return deployed{}, fmt.Errorf("find the deployment: choose one with --site, because another one is damaged: %w", err)
	case err != nil:
		return deployed{}, err
	case len(folders) == 0:
		return deployed{}, fmt.Errorf(
			"find the deployment: %w: nothing is deployed on this host; start with roboconf up DIR", api.ErrNoDeployment)
	case len(folders) > 1:
		return deployed{}, fmt.Errorf("find the deployment: there are %d on this host; choose one with --site", len(folders))
	}
	return folders[0], nil
}

// deployedAs returns the folder or name of a deployment. For the model of a Maven project it is the folder of the project,
// unless the model was deployed alone.
func deployedAs(root, what string) string {
	project := workspace.ProjectOf(what)
	if project == what {
		return what
	}
	if _, err := hostAt(root).Find(what); err == nil {
		return what
	}
	return project
}
