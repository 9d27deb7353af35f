package target

import "strings"

// These properties of a cloud target say who can reach its machines.
const (
	ConnectKey = "connect" // ConnectSSH; otherwise machines join through the port of their manager
	AllowKey   = "allow"   // the networks that may reach SSH and published ports
	// ConnectSSH is the value of ConnectKey with which the manager connects to machines.
	ConnectSSH = "ssh"
)

// The properties with which a model describes a machine for every target.
const (
	PackagesKey = "machine.packages"
	PortsKey    = "machine.ports"
	VolumesKey  = "machine.volumes"
	// VolumeSizePrefix begins the key with the size of a volume of VolumesKey, in GB. The name of the volume follows.
	VolumeSizePrefix = "machine.volume-size."
)

// OverSSH reports whether the manager connects to the machines of a target.
func OverSSH(properties map[string]string) bool {
	return strings.EqualFold(strings.TrimSpace(properties[ConnectKey]), ConnectSSH)
}

// AnnouncesPublic reports whether the agents of a target announce the public addresses of their machines.
func AnnouncesPublic(properties map[string]string) bool {
	return strings.EqualFold(strings.TrimSpace(properties[AddressKey]), AddressPublic)
}
