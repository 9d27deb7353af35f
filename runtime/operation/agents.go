package operation

import (
	"time"
)

// These operations switch the agents to another broker (MS-90). The caller checks the new broker and closes the old
// one.
type (
	// MoveAgent tells the agent of a machine to use another broker. Finished follows when the agent has answered. The
	// caller adds the connection settings, because they contain secrets, which the journal must not contain. It is
	// refused if the machine has no running agent.
	MoveAgent struct {
		Path, Kind string
		Deadline   time.Time
	}
	// LoseAgent reports that an agent did not connect to the new broker before the deadline. Its machine stays in the
	// state PROBLEM, with the cause "messaging", until a heartbeat arrives.
	LoseAgent struct{ Path string }
)

// ResetAgent makes the agent of a machine that is being undeployed stop and undeploy its instances, children first
// (LC-106). The caller of the target requests this operation when the host outlives the machine (LC-82).
type ResetAgent struct{ Path string }

// LoseVolumes tells the manager that the next machine at Path will lack the data of the previous one, so that the jobs
// which worked on those data run again (LC-179).
type LoseVolumes struct{ Path string }

func (LoseVolumes) op() {}

// Confirm is an operation that only occurs in journals of format 12. It has no effect on a running manager.
type Confirm struct{ Importers bool }

func (ResetAgent) op() {}
func (Confirm) op()    {}
func (MoveAgent) op()  {}
func (LoseAgent) op()  {}
