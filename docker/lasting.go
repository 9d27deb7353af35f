package docker

import "github.com/moby/moby/api/types/container"

// WithLastingMachines makes machines that run for months: they return after a reboot at the same addresses, also
// without their manager, and their logs have a limit.
func (h *Handler) WithLastingMachines() *Handler {
	h.lasting = true
	return h
}

// makeLasting sets the options for that, unless the user has.
func makeLasting(host *container.HostConfig) {
	if host.RestartPolicy.Name == "" {
		host.RestartPolicy.Name = container.RestartPolicyUnlessStopped
	}

	if host.LogConfig.Type == "" && len(host.LogConfig.Config) == 0 {
		host.LogConfig = container.LogConfig{
			Type:   "json-file",
			Config: map[string]string{"max-size": "10m", "max-file": "3"},
		}
	}
}
