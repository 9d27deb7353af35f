package session

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/agentd/balancing"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
)

// poolsInterval is how often a helper looks for changed pools.
const poolsInterval = 500 * time.Millisecond

// sendPools sends the pools of the machine, and sends them again after each change, until the client disconnects. dir
// is the folder of the agent's socket.
func (h *helper) sendPools(ctx context.Context, dir string) error {
	if err := h.Send(execwire.Ready, nil); err != nil {
		return err
	}

	var sent []byte
	for {
		// A file that cannot be read counts as one without pools, which changes nothing for the receiver.
		pools, _ := balancing.ReadPools(filepath.Join(filepath.Dir(dir), balancing.Folder))
		line, err := json.Marshal(pools)
		if err != nil {
			return err
		}

		if !bytes.Equal(line, sent) {
			if err := h.Send(execwire.Output, append(line, '\n')); err != nil {
				return err
			}

			sent = line
		}

		if err := retry.Sleep(ctx, poolsInterval); err != nil {
			return err
		}
	}
}

// receivePools takes the payload of a Pools frame, and passes on the last complete line.
func (h *helper) receivePools(payload []byte) {
	h.partialPools = append(h.partialPools, payload...)
	for {
		line, rest, isComplete := bytes.Cut(h.partialPools, []byte{'\n'})
		if !isComplete {
			return
		}

		sendLatest(h.pools, string(line))
		h.partialPools = rest
	}
}

// startBalancer serves pools in this process until stop is called. Their members follow the Pools frames.
func (h *helper) startBalancer(pools []balancer.Pool) (stop func(), err error) {
	replicas := balancer.New(slog.New(slog.DiscardHandler))
	for address, err := range replicas.Apply(pools) {
		replicas.Close()
		return nil, i18n.Errorf("open %s for the replicas of a service: %w", address, err)
	}

	stopping := make(chan struct{})
	go func() {
		for {
			select {
			case <-stopping:
				return
			case line := <-h.pools:
				updateMembers(pools, line)
				replicas.Apply(pools) // The addresses are already open.
			}
		}
	}()

	return func() {
		stopping <- struct{}{}
		replicas.Close()
	}, nil
}

// updateMembers gives pools the members that they have in a line of sendPools. A pool that is missing there stays as it
// is, because the command still uses its address. A damaged line changes nothing.
func updateMembers(pools []balancer.Pool, line string) {
	var latest []balancer.Pool
	if json.Unmarshal([]byte(line), &latest) != nil {
		return
	}

	for k := range pools {
		for _, other := range latest {
			if other.Listen == pools[k].Listen && other.Name == pools[k].Name {
				pools[k].Members = other.Members
			}
		}
	}
}
