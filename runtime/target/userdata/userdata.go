// Package userdata defines the settings that a new machine gets for its agent (MS-43, TG-40).
package userdata

import "github.com/roboconf/workbench/runtime/bus"

// Data is the user data of one machine.
type Data struct {
	Domain, App, Scope string
	Broker             bus.Settings
	// Agent contains settings of the agent by name, such as ip-address-of-the-agent.
	Agent map[string]string
	// Packages are installed, and Folders are created, before the first recipe. Earlier agents ignore them.
	Packages, Folders []string
}

// VolumesSetting is the agent setting that lists the block devices to mount. Earlier agents refuse it, so that their
// recipes do not write to a disk that is deleted with the machine.
const VolumesSetting = "volumes"
