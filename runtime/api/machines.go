package api

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// MachineKind names a platform in the record of a deployment, and in the flag --machines.
type MachineKind string

// MachineFacts is what the platform of a machine knows about it, in addition to its state.
type MachineFacts struct {
	Kind   i18n.Text `json:"kind"` // what the machine is, such as "process 4711" or "container 3f2a"
	Image  string    `json:"image,omitempty"`
	Memory int64     `json:"memory,omitempty"` // the machine's memory, in bytes
	Ports  []Port    `json:"ports,omitempty"`
	Built  time.Time `json:"built,omitzero"` // when the machine's image was created
	Outlook
}

// Outlook is what the manager knows about how a machine is reached and what it is doing. It is empty while no manager is
// running.
type Outlook struct {
	// PublicAddress is the address at which users reach a host or a machine of a cloud.
	PublicAddress string `json:"publicAddress,omitempty"`
	// Endpoints say how users reach the ports that the model publishes, such as http://203.0.113.7/.
	Endpoints []string  `json:"endpoints,omitempty"`
	Billed    bool      `json:"billed,omitempty"`   // the machine exists in a cloud that charges for it
	Progress  *Progress `json:"progress,omitempty"` // what the machine is doing, unless it is ready and idle
	Node      string    `json:"node,omitempty"`     // the cluster node that runs the machine
	// Access describes another way to reach the machine's ports, if its endpoints are private or not final.
	Access i18n.Text `json:"access,omitempty"`
	// KeepsVolume is set if the model gives the machine a cloud or cluster volume, which outlives the machine.
	KeepsVolume bool `json:"keepsVolume,omitempty"`
	// NeedsLocalhost is set in a lab whose application only works if the browser opens it at localhost, not at 127.0.0.1.
	NeedsLocalhost bool `json:"needsLocalhost,omitempty"`
}

// Port is a port of a machine that can be reached from the manager's host.
type Port struct {
	Inner int    `json:"inner"` // port on the machine
	Outer string `json:"outer"` // the address, as host:port, for programs on the manager's host
}

// AgentLine is a line of the log of an agent.
type AgentLine struct {
	Time time.Time `json:"time,omitzero"` // missing if the platform does not know the time
	Path string    `json:"path"`          // the path of the agent's machine
	Text string    `json:"text"`
}

// Volume is storage that keeps a folder of a machine after the machine is removed.
type Volume struct {
	Name       string `json:"name"`
	Deployment string `json:"deployment"`
	App        string `json:"app"`
	Path       string `json:"path"`   // the path of the machine
	Folder     string `json:"folder"` // the mount point on the machine; unknown for a cloud volume
	// Cloud is set for a cloud volume. The name of such a volume is the id that the cloud gave it.
	Cloud bool `json:"cloud,omitempty"`
	// Host is set for a volume that is a folder on an SSH host. The name of such a volume is HOST:FOLDER.
	Host string `json:"host,omitempty"`
	// Stays says why a folder on an SSH host cannot be removed. It is missing if the folder can be removed.
	Stays i18n.Text `json:"stays,omitempty"`
	// Own is set if the volume was created by the deployment of the environment or folder whose volumes are listed.
	Own bool `json:"own,omitempty"`

	Owner       string `json:"owner,omitempty"`       // identifies the volume's user; missing if unknown
	User        string `json:"user,omitempty"`        // the owner's account name
	Source      string `json:"source,omitempty"`      // the folder of the volume's application
	Environment string `json:"environment,omitempty"` // the deployment's environment; missing for a lab
	Foreign     bool   `json:"foreign,omitempty"`     // the volume belongs to another user of the engine
}

// VolumeRemovalRequest says which volumes to remove.
type VolumeRemovalRequest struct {
	Names   []string `json:"names"`
	Foreign bool     `json:"foreign,omitempty"` // also remove volumes that belong to other users
}

// LostHostRequest names a host that is permanently gone.
type LostHostRequest struct {
	Host string `json:"host"` // the host as written in the target, or the path of its machine
}

// LostHost is a host that was given up.
type LostHost struct {
	Host    string   `json:"host"`
	Path    string   `json:"path"`              // the path of the host's machine, which has been terminated
	Folders []string `json:"folders,omitempty"` // the folders of the volumes that remain on the host
}
