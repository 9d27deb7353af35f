// Package confine starts programs with fewer privileges than this process has.
package confine

// Restrictions lists what a program and all its descendants must not have. The zero value restricts nothing.
type Restrictions struct {
	// Capabilities has a bit for each capability that is removed from the bounding set (capabilities(7)).
	Capabilities uint64 `json:"capabilities,omitempty"`
	// NoNewPrivileges turns off set-user-ID bits and file capabilities.
	NoNewPrivileges bool `json:"noNewPrivileges,omitempty"`
}
