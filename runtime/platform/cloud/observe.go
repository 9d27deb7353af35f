package cloud

import (
	"context"
	"maps"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

// Facts describes machines by path. For a cloud machine, it only reports the id.
func (c *provider) Facts(ctx context.Context, app string, machines []manager.Status) map[string]api.MachineFacts {
	facts := map[string]api.MachineFacts{}
	for _, st := range machines {
		if other := platform.CapabilitiesOf(c.delegateForInstance(st.Path, st.Component)).Observer; other != nil {
			maps.Copy(facts, other.Facts(ctx, app, []manager.Status{st}))
		} else if st.MachineID != "" {
			facts[st.Path] = api.MachineFacts{Kind: i18n.Textf("machine %s", st.MachineID)}
		}
	}

	return facts
}

// FollowLog streams the log of an agent if the provider of its machine can read it. For a cloud machine, it returns
// immediately.
func (c *provider) FollowLog(ctx context.Context, app string, st manager.Status, take func(...api.AgentLine)) {
	if other := platform.CapabilitiesOf(c.delegateForInstance(st.Path, st.Component)).LogReader; other != nil {
		other.FollowLog(ctx, app, st, take)
	}
}
