package platform

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/manager"
)

// PortPlanner is a Provider whose machines share the ports of a host with other deployments.
type PortPlanner interface {
	// PlanPorts only reads.
	PlanPorts(ctx context.Context, q PortQuery) (PortPlan, error)
	// ForgetPorts lets an application that is not deployed begin with its usual ports again.
	ForgetPorts(app string) error
}

// PortQuery asks for the ports of the machines that a plan creates.
type PortQuery struct {
	App      string
	Machines []manager.Machine      // with the properties of Described
	Stays    func(path string) bool // reports whether a machine exists, and keeps its ports
	Free     bool                   // a fixed port that is busy is replaced by a free one
	Promoted bool                   // the same, but only if another deployment of the same folder has it
	Pinned   bool                   // a kept port counts as a fixed one
}

// PortPlan says which ports machines get.
type PortPlan struct {
	Notes    []i18n.Text
	Refusals []PortRefusal
	Held     map[string][]uint16 // by the machines that exist
	Keep     func() error        // makes the machines get these ports; nil if there are none
}

// PortRefusal says why a machine does not get a port.
type PortRefusal struct {
	Path   string
	Reason i18n.Text
}
