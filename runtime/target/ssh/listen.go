package ssh

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/target"
)

const keyPorts = "machine.ports" // the platform sets it, see target.PortsKey

// AllPorts is the value of target.PortsKey for a cloud machine. Its services listen on all addresses.
const AllPorts = "all"

// publishedPorts returns the value of listen.PublishedVariable for a machine.
func publishedPorts(declared string) string {
	if declared == AllPorts {
		return ""
	}

	ports, _ := model.OpenPorts(declared) // the plan reports wrong ones
	var numbers []string
	for _, p := range ports {
		numbers = append(numbers, strconv.Itoa(int(p.Machine)))
	}

	return cmp.Or(strings.Join(numbers, ","), "none")
}

// Addresses returns the address that a host has to export, and the address of its SSH server. An unknown address is "".
func (h *Handler) Addresses(ctx context.Context, properties map[string]string, id string) (exported, reached string) {
	s, r := h.readSettings(properties)
	on, err := targetkeys.ParseHost(id)
	if err != nil || r.Err("", "") != nil { // Inspect reports it
		return "", ""
	}

	_, st, _ := h.locateMachine(ctx, s, target.Spec{ID: id}) // the host may not answer

	// An agent keeps its default address, even if the host is now reached in a different way.
	if st.agent == "running" && st.announced == "" {
		return s.announcedAddress(on), st.address
	}

	return cmp.Or(s.announcedAddress(on), st.address), st.address
}
