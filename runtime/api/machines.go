package api

import "time"

// MachineKind names a platform in the record of a deployment, and in the flag --machines.
type MachineKind string

// MachineFacts is what the platform of a machine knows about it, in addition to its state.
type MachineFacts struct {
	Kind   string `json:"kind"` // what it is, such as "process 4711" or "container 3f2a"
	Image  string `json:"image,omitempty"`
	Memory int64  `json:"memory,omitempty"` // its memory in bytes
	Ports  []Port `json:"ports,omitempty"`
}

// Port is a port of a machine that the host of its manager can reach.
type Port struct {
	Inner int    `json:"inner"` // port on the machine
	Outer string `json:"outer"` // address as host:port for programs on that host
}

// AgentLine is a line of the log of an agent.
type AgentLine struct {
	Time time.Time `json:"time,omitzero"` // zero if the platform does not know it
	Path string    `json:"path"`          // the path of its machine
	Text string    `json:"text"`
}

// Volume keeps a folder of a machine after the machine is removed.
type Volume struct {
	Name       string `json:"name"`
	Deployment string `json:"deployment"`
	App        string `json:"app"`
	Path       string `json:"path"`   // the path of the machine
	Folder     string `json:"folder"` // where it is mounted on the machine
}
