package deployment

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
)

// addressTimeout is how long a host may take to report its addresses.
const addressTimeout = 5 * time.Second

// Readdresses reports whether the plan changes the address of a host before its first step. That restarts all affected
// services simultaneously.
func (c Plan) Readdresses() bool { return len(c.readdressed) > 0 }

// addReaddressSteps adds a destructive restart step to p for each host whose address changes, so that the plan needs
// the same confirmation as a plan that stops something.
func (c Plan) addReaddressSteps(p *api.Plan) {
	for _, path := range c.readdressed {
		p.Confirm = c.environment
		p.Destroys++

		p.Steps = append(p.Steps, api.Step{
			Do:      plan.Restart.String(),
			Path:    path,
			Reason:  "its host gets another address",
			Destroy: true,
		})
	}
}

// applyAddresses restarts the agent of each host whose address has changed in its target.
func (s *Running) applyAddresses(ctx context.Context) error {
	hosts := s.capabilities.HostAddresser
	if hosts == nil {
		return nil
	}

	machines := slices.DeleteFunc(slices.Clone(s.Present().Statuses), func(st manager.Status) bool {
		runs := st.Machine && st.Address != "" &&
			(st.State == lifecycle.DeployedStarted || st.State == lifecycle.Problem)
		return !runs || platform.HandlerOf(s.provider.Properties(machineOf(st), nil)) != hostsHandler
	})

	errs := make([]error, len(machines))
	var all sync.WaitGroup
	for n, st := range machines {
		all.Go(func() {
			within, cancel := context.WithTimeout(ctx, addressTimeout)
			defer cancel()

			address, reached := hosts.HostAddresses(within, machineOf(st))
			if reached != "" && address != "" && address != st.Address {
				errs[n] = s.applyAddress(ctx, hosts, st, address)
			}
		})
	}

	all.Wait()
	return errors.Join(errs...)
}

// applyAddress restarts the agent of one host with a new address, and waits until the manager sees that address.
func (s *Running) applyAddress(
	ctx context.Context, addresser platform.HostAddresser, st manager.Status, address string,
) error {
	ctx, cancel := context.WithTimeout(ctx, upgradeTimeout)
	defer cancel()

	s.announce(i18n.Textf("giving %s the address %s", st.Path, address))
	err := s.replaceAgent(ctx, st, addresser.ApplyAddress)
	if err == nil {
		err = s.manager.Wait(ctx, s.Name, func(a managerd.App) bool {
			now, _ := a.Status(st.Path)
			return now.State == lifecycle.DeployedStarted && now.Address == address
		})
	}

	if err != nil {
		return i18n.Errorf("%s may still have its previous address; deploy again: %w", st.Path, err)
	}

	return nil
}
