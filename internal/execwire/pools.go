package execwire

import (
	"bufio"
	"encoding/json"
	"io"
)

// A one-off container has its own load balancer for the replicas that its service imports, but no agent that could tell
// it about changes. So the host of the manager follows the pools of the service's machine with the mode FollowPools,
// and passes that output on in Pools frames.

// FollowPools is the mode that writes a line with the pools of the machine as Output, and another after each change.
const FollowPools Mode = "follow-pools"

// Pools is a frame for the mode OneOff. Its payload is a part of the output of the mode FollowPools.
const Pools Kind = 'p'

// ExportInfo is the part of the output of the mode Export that the host of the manager reads.
type ExportInfo struct {
	// HasPools means that the instance imports replicas, and that the helper knows the mode FollowPools.
	HasPools bool `json:",omitempty"`
}

// HasPools reports whether the one-off container needs Pools frames.
func (s OneOffSetup) HasPools() bool {
	var info ExportInfo
	return json.Unmarshal(s.Context, &info) == nil && info.HasPools
}

// CopyWithPools copies the options and the frames of the client of a one-off command, until reading or writing fails.
// After the options, it calls follow in a new goroutine. What that writes is sent between the frames, as Pools.
func CopyWithPools(to io.Writer, client io.Reader, follow func(pools io.Writer)) error {
	in := bufio.NewReader(client)
	options, err := in.ReadBytes('\n')
	if err != nil {
		return err
	}

	if _, err := to.Write(options); err != nil {
		return err
	}

	sender := &Sender{To: to}
	go follow(sender.Stream(Pools))

	for {
		kind, payload, err := ReadFrame(in)
		if err != nil {
			return err
		}

		if err := sender.Send(kind, payload); err != nil {
			return err
		}
	}
}
