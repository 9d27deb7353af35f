package docker

import "github.com/moby/moby/api/types/container"

// WithLastingMachines makes the handler create machines that can run for months. After a reboot they come back at the
// same addresses, even without their manager, and the size of their logs is limited.
func (h *Handler) WithLastingMachines() *Handler {
	h.lasting = true
	return h
}

// makeLasting sets the restart policy and the log limit of a lasting machine, unless the user has set them.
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
