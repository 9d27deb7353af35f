package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/server"
)

// deployed is an application that a command asks about, on this host, through a tunnel or with a login.
type deployed struct {
	*client.Client
	Name, Source, Environment string
	remote                    *remote.Application // nil without a tunnel
	manager                   *remote.Manager     // nil without a login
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
	return deployed{Client: c, Name: f.Name, Source: f.Source, Environment: f.Environment}, err
}

// remoteOf returns the application of a reference if its environment has the manager on another host; nil otherwise. A
// deployment of this host is reached whatever its files say by now.
func remoteOf(reference string, o remote.Options) (*remote.Application, error) {
	dir, name := deployment.SplitReference(reference)
	root, err := deployment.Root(os.Getenv)
	if err != nil || name == "" || isFolder(dir) != nil {
		return nil, err
	}
	if _, err := hostAt(root).Find(reference); err == nil {
		return nil, nil
	}
	return openRemote(dir, name, o)
}

// openRemote is remoteOf by the files alone.
func openRemote(dir, name string, o remote.Options) (*remote.Application, error) {
	e, err := environment.Open(dir, name)
	if err != nil || e.Manager == (environment.Host{}) {
		return nil, err
	}
	if platforms().ForTarget(e.Target).SharesHost { // recipes of the model would run there
		return nil, fmt.Errorf("%s: its machines would be processes of %s, the host of its manager; "+
			"use hosts or a container engine", deployment.In(dir, name), e.Manager)
	}
	if o.Allow == nil {
		o.Allow = buildStep{dir: dir}.allow
	}
	o.Platforms, o.Lock = platforms(), lockOf(deployment.In(dir, name))
	o.Dir, o.Serve, o.Committed, o.CommandLine = dir, serveWord, server.Committed(), selectorOf(dir, name).command
	if e.Manager.IsPod() {
		if o, err = withPod(o, e); err != nil {
			return nil, err
		}
	}
	return remote.Open(e, o)
}

// connect returns the application of a reference, wherever its manager runs and whether it is deployed or not. adjust
// changes a gateway of this host; it may be nil. far is for another host.
func connect(
	reference string, far remote.Options, adjust func(*server.Gateway),
) (d deployed, disconnect func() error, err error) {
	if usesLogin(reference) {
		return connectLogin(reference, far.Allow)
	}
	r, err := remoteOf(reference, far)
	if err != nil {
		return d, nil, err
	}
	if r != nil {
		d.Source, d.Environment = deployment.SplitReference(reference)
		d.Client, d.Name, d.remote = r.Client(), r.Name(), r
		return d, r.Close, nil
	}
	g, err := localGateway(reference)
	if err != nil {
		return d, nil, err
	}
	if adjust != nil {
		adjust(g)
	}
	d.Source, d.Environment = deployment.SplitReference(g.Reference)
	if f, err := g.Options.Host().Identify(g.Reference); err == nil && !g.Folder { // requests say what is wrong
		d.Name, d.Source, d.Environment = f.Name, f.Source, f.Environment
	}
	d.Client, disconnect = g.Connect()
	return d, disconnect, nil
}

// connections are those of a command, which end with it.
type connections struct {
	progress func(string)
	known    map[string]deployed // by reference
	closers  []func() error
}

type connectionsKey struct{}

// withConnections returns the context for a command. disconnect ends the connections that it made, the last one first.
func withConnections(ctx context.Context, s streams) (_ context.Context, disconnect func()) {
	c := &connections{progress: s.report, known: map[string]deployed{}}
	return context.WithValue(ctx, connectionsKey{}, c), func() {
		for _, closer := range slices.Backward(c.closers) {
			_ = closer() // requests have reported what matters
		}
	}
}

// connectCommand is connect until the end of the command.
func connectCommand(ctx context.Context, reference string) (deployed, error) {
	c := ctx.Value(connectionsKey{}).(*connections)
	if d, known := c.known[reference]; known {
		return d, nil
	}
	d, disconnect, err := connect(reference, remote.Options{Progress: c.progress}, nil)
	if err == nil {
		c.known[reference], c.closers = d, append(c.closers, disconnect)
	}
	return d, err
}

// connectFiles is connectCommand for requests that need the files, but no deployment. A manager on another host gets
// the files for that time, and with admit access to the hosts.
func connectFiles(cmd *cobra.Command, s streams, dir, environment string) (deployed, error) {
	ctx := cmd.Context()
	d, err := connectCommand(ctx, deployment.In(dir, environment))
	if err != nil || d.remote == nil {
		return d, err
	}
	takeBack, err := d.remote.Lend(ctx, slices.Contains([]string{"orphans", "clean", "doctor"}, cmd.Name()))
	if takeBack != nil {
		c := ctx.Value(connectionsKey{}).(*connections)
		c.closers = append(c.closers, func() error {
			if err := takeBack(context.WithoutCancel(ctx)); err != nil {
				s.say("%v", err) // the result of the command counts
			}
			return nil
		})
	}
	if err != nil {
		err = fmt.Errorf("check %s from %s: %w", environment, managerHost(dir, environment), err)
	}
	return d, err
}

// chosen returns the deployments selected by the argument or the current folder; otherwise all, with an error for
// those that are damaged.
func chosen(ctx context.Context, args []string) (list []deployed, err error) {
	if usesLogin(folderOf(args)) {
		return chosenByLogin(ctx, folderOf(args))
	}
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}
	what := deployedAs(root, folderOf(args))
	f, err := hostAt(root).Find(what)
	if _, environment := deployment.SplitReference(what); environment != "" && errors.Is(err, api.ErrNoDeployment) {
		if d, err := connectCommand(ctx, what); err != nil {
			return nil, err
		} else if d.remote != nil {
			if _, err := client.Get(ctx, d.Client, api.GetApplications, api.None{}); err != nil {
				return nil, err
			}
			return []deployed{d}, nil
		}
	}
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
			"find the deployment: %w: nothing is deployed on this host; start with roboconf up DIR%s",
			api.ErrNoDeployment, environment.ElsewhereHint(currentFolder()))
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
