// Package process runs each machine as a process of this host, in its own folder.
package process

import (
	"context"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/local"
)

// Kind is the kind of machines that are processes of this host.
const Kind platform.Kind = "processes"

// Platform returns the platform. Its agents reach the broker directly.
func Platform() platform.Platform {
	return platform.Platform{
		Kind:       Kind,
		Handlers:   []string{local.Name},
		Noun:       "processes",
		Local:      true,
		SharesHost: true,
		HostsStay:  true,
		Open:       func(d platform.Deployment) platform.Provider { return newProvider(d) },
		Recognize: func(d platform.Deployment) bool {
			found, _ := fs.Glob(os.DirFS(d.MachinesDir()), "*/"+runFile) // the pattern is valid
			return len(found) > 0
		},
	}
}

type provider struct {
	platform.Deployment
	machines *local.Handler
}

var _ interface {
	platform.Sweeper
	platform.Observer
	platform.LogReader
} = provider{}

func newProvider(d platform.Deployment) provider {
	resolve := func(text string) (string, []string, error) { return secret.Resolve(text, d.Secrets.Value) }
	return provider{d, local.New(local.Options{Root: d.MachinesDir(), Resolve: resolve})}
}

func (p provider) Prepare(context.Context) (platform.Network, error) { return platform.Loopback(), nil }
func (p provider) Handler() target.Handler                           { return p.machines }
func (p provider) Remove(context.Context) error                      { return nil }
func (p provider) Close()                                            {}

func (p provider) Targets() []map[string]string {
	return []map[string]string{p.Properties(manager.Machine{}, nil)}
}

// Properties returns the properties of a machine's process. The variables of the model are only included if recipes
// really run.
func (p provider) Properties(m manager.Machine, agent []string) map[string]string {
	all := map[string]string{"handler": local.Name, "dir": p.MachinesDir(), "recipes": p.Recipes, "grace": "3"}
	all["agent"], all["agent.args"] = platform.SplitAgent(agent)

	if p.Recipes != platform.Run { // a variable such as LD_PRELOAD would be the only part of the model that runs here
		return all
	}

	for name, value := range platform.Variables(m.Properties, p.Recipes) {
		all[platform.ShortVariablePrefix+name] = value
	}

	return all
}

// RemoveDamaged destroys the machines whose files are damaged.
func (p provider) RemoveDamaged(ctx context.Context, progress func(i18n.Text)) error {
	return p.machines.DestroyDamaged(ctx, progress)
}

// EndLost stops the processes of a machine whose files were deleted.
func (p provider) EndLost(ctx context.Context, machineID string) error {
	return p.machines.EndLost(ctx, machineID)
}

// machineDir returns the folder of a machine.
func (p provider) machineDir(key target.Key) string {
	return p.machines.Dir(target.Spec{Key: key, Properties: map[string]string{"dir": p.MachinesDir()}})
}
