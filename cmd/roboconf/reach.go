package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// withPresentFiles calls do with the application as its files describe it now, over a connection of its own.
func (r *remoteApplication) withPresentFiles(do func(*remoteApplication) error) error {
	now, err := remoteIn(r.dir, r.env.Name)
	if err != nil {
		return err
	}
	if now != nil {
		defer now.Close()
	}
	if now == nil || now.env.Manager != r.env.Manager || now.name != r.name {
		return fmt.Errorf("the files name another manager or application now; close %s, then open it again", r.env.Name)
	}
	now.Quiet = true
	return do(now)
}

// absent reports whether the host of the manager says that the application is not deployed. No answer is not enough: files and key are removed then.
func (r *remoteApplication) absent(ctx context.Context) bool {
	said, err := r.Run(ctx, remote.Nothing, "status", "--format=json", r.reference()).CombinedOutput()
	return err != nil && (strings.Contains(string(said), api.ErrNoDeployment.Error()) || strings.Contains(string(said), "roboconf is not on this host"))
}

// serveWord starts a gateway for a client on another host.
const serveWord = "__serve"

func serveCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: serveWord + " APPLICATION", Hidden: true, Short: "Answer a client on another host", Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			g, err := localGateway(args[0])
			if err != nil {
				return err
			}
			near, far := net.Pipe()
			go func() { _, _ = io.Copy(near, s.in); _ = near.Close() }()
			go func() { _, _ = io.Copy(s.out, near); _ = near.Close() }()
			return g.Serve(far)
		},
	}
}

// connect returns a client of a gateway on the host of the manager.
func (r *remoteApplication) connect(ctx context.Context, reference string, progress func(string)) (*client.Client, error) {
	if _, err := r.install(ctx, progress); err != nil {
		return nil, err
	}
	conn, _, err := r.Dial(serveWord, reference)
	return &client.Client{Transport: client.Over(conn), Caller: api.Caller{Timeout: api.Never}}, err
}
