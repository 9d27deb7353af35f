//go:build e2e && unix

package crowd_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers/drivers"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/server"
)

// serveManager runs a manager with its embedded broker and its API, as roboconf does. It writes the path of its socket
// to the standard output, then the input for hostAgents.
func serveManager(source string) error {
	root := os.Getenv(dirEnv)
	h := &host{child: &child{in: os.Stdout}, up: map[target.Key]bool{}}
	o := deployment.Options{
		Root: root, Source: source, Brokers: drivers.All(), Trust: deployment.TrustIn(root),
		Beat: 10 * time.Second, // with 1 s, a thousand agents that share two busy cores miss their heartbeats
		Platforms: platform.Registry{{
			Kind: "crowd", Handlers: []string{"crowd"}, Local: true, Recipes: platform.Simulated,
			Open: func(platform.Deployment) platform.Provider { return provider{h} },
		}},
	}

	record, leave, err := server.Program{Options: o}.Serve(context.Background(), o)
	if err != nil {
		return err
	}

	socket, err := record.Socket()
	fmt.Println(socket)
	_, _ = io.Copy(io.Discard, os.Stdin)

	return errors.Join(err, leave())
}

// provider gives the machines of a host to a deployment.
type provider struct{ host *host }

func (provider) Prepare(context.Context) (platform.Network, error) { return platform.Loopback(), nil }
func (p provider) Handler() target.Handler                         { return p.host }
func (provider) Remove(context.Context) error                      { return nil }
func (provider) Close()                                            {}

func (provider) Targets() []map[string]string { return []map[string]string{{"handler": "crowd"}} }

func (p provider) Properties(manager.Machine, []string) map[string]string { return p.Targets()[0] }

func (provider) Check(context.Context, platform.Check) (i18n.Text, []api.Requirement) {
	return "here", nil
}

func (provider) Shell(context.Context, platform.Machine, platform.Terminal, []string) (int, error) {
	return 0, errors.ErrUnsupported
}
