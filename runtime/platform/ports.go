package platform

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
)

// PortPlanner is a Provider whose machines share the ports of a host with other deployments.
type PortPlanner interface {
	// PlanPorts chooses the host ports of new machines. It changes nothing until the caller calls PortPlan.Keep.
	PlanPorts(ctx context.Context, q PortQuery) (PortPlan, error)
	// ForgetPorts discards the remembered ports of an application that is not deployed, so that it starts with its
	// usual ports again.
	ForgetPorts(app string) error
}

// PortQuery asks for the ports of the machines that a plan creates.
type PortQuery struct {
	App      string
	Machines []manager.Machine      // with the properties of Described
	Stays    func(path string) bool // reports whether a machine exists, and keeps its ports
	Free     bool                   // A fixed port that is in use is replaced by a free port.
	// Promoted is like Free, but only if another deployment of the same folder uses the port.
	Promoted bool
	Pinned   bool // A remembered port counts as a fixed port.
}

// PortPlan says which ports machines get.
type PortPlan struct {
	Notes    []i18n.Text
	Refusals []PortRefusal
	Held     map[string][]uint16 // the ports of the existing machines, by path
	Keep     func() error        // stores these ports for the machines; nil if there are none
	// Chosen holds the ports that the machines of the query get, by path.
	Chosen map[string][]model.PublishedPort
}

// PortRefusal says why a machine does not get a port.
type PortRefusal struct {
	Path   string
	Reason i18n.Text
}
