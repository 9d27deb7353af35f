package platformtest

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/target"
)

// createTime is how long a requested container has no id yet.
const createTime = time.Second

// Program simulates the start of the program of an image, or the whole run of a job. It gets the machine, and the
// properties that the machine was created with.
type Program func(ctx context.Context, c *plugin.Call, machine target.Key, properties map[string]string) error

// Check validates the properties, except for the container properties, which the fake infrastructure does not know.
func (h handler) Check(properties map[string]string) []target.Finding {
	return h.Handler.Check(withoutContainerKeys(properties))
}

// Create creates a machine and records its properties. Like a container, the machine keeps the properties of the first
// call.
func (h handler) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	h.machines.properties.LoadOrStore(s.Key, s.Properties)
	s.Properties = withoutContainerKeys(s.Properties)

	if h.machines.options.Program != nil {
		if err := retry.Sleep(ctx, createTime); err != nil {
			return target.Machine{}, err
		}
	}

	return h.Handler.Create(ctx, s)
}

func withoutContainerKeys(properties map[string]string) map[string]string {
	properties = maps.Clone(properties)
	maps.DeleteFunc(properties, func(key, _ string) bool { return strings.HasPrefix(key, "docker.") })

	return properties
}

// programPlugin calls Options.Program to start the image of a component. It passes all other operations on.
type programPlugin struct {
	plugin.Plugin
	machines *Machines
	machine  target.Key
}

func (p programPlugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	if c.Op != lifecycle.Start || !c.View.Policy.Image {
		return p.Plugin.Run(ctx, c)
	}

	stored, _ := p.machines.properties.Load(p.machine)
	properties, _ := stored.(map[string]string)

	return plugin.ResultOf(p.machines.options.Program(ctx, c, p.machine, properties))
}
