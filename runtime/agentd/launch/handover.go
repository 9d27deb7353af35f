package launch

import (
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target/userdata"
)

// handoverPause is the time between two reads of the user data while a successor waits for its handover.
const handoverPause = 20 * time.Millisecond

// handoverOf returns the handover that the environment of a successor announces, or nil for other machines.
func handoverOf(environ []string) *agentd.Handover {
	for _, variable := range environ {
		if scope, found := strings.CutPrefix(variable, program.SucceedsVariable+"="); found {
			return &agentd.Handover{Scope: scope}
		}
	}

	return nil
}

// awaitsHandover reports whether the agent runs as a successor that has not been handed over yet.
func (p *Program) awaitsHandover(current *resolvedSettings) bool {
	return p.handover != nil && p.handover.Scope != current.config.Scope
}

// watchForHandover returns a channel that receives values while the user data name the machine that the agent succeeds,
// until the context ends. It returns nil unless the agent waits for that.
func (p *Program) watchForHandover(ctx context.Context, current *resolvedSettings) <-chan struct{} {
	if !p.awaitsHandover(current) {
		return nil
	}

	handedOver := make(chan struct{}, 1)
	source := newUserDataReader(current.values)

	go func() {
		for retry.Sleep(ctx, handoverPause) == nil {
			// After an error, the next read tries again. The file may be half written.
			data, _ := source.read(ctx)
			keys, _ := userdata.Keys(data.text)
			if keys[userdata.KeyScope] != p.handover.Scope {
				continue
			}

			select {
			case handedOver <- struct{}{}:
			default:
			}
		}
	}()

	return handedOver
}

// reloadCause returns why the agent stops when its settings change from current to next.
func (p *Program) reloadCause(current, next *resolvedSettings) error {
	if p.awaitsHandover(current) && !p.awaitsHandover(next) {
		return agentd.ErrHandover
	}

	return agentd.ErrReload
}
