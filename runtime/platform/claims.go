package platform

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// Claim is a resource of the host that a container takes: either a port, or a shared volume or path that it can write
// to. A range of ports is represented by its first port.
type Claim struct {
	Port     netip.AddrPort // Its address is zero if the model names none.
	Protocol string
	Storage  string
}

// Overlaps reports whether two claims may be for the same resource.
func (c Claim) Overlaps(other Claim) bool {
	return c.Port.Port() == other.Port.Port() && c.Protocol == other.Protocol && c.Storage == other.Storage
}

// Claims returns the claims of a container with the given model properties.
func Claims(properties map[string]string) (list []Claim) {
	properties = ModelKeys(properties)
	for _, item := range targetkeys.Items(properties[model.DockerPorts]) {
		if p, err := model.ParsePublishedPort(item); err == nil && p.Host != 0 {
			list = append(list, Claim{Port: netip.AddrPortFrom(p.Address, p.Host), Protocol: p.Protocol})
		}
	}

	for key, value := range properties {
		if v, _ := image.ParseVolume(value); strings.HasPrefix(key, model.DockerMountPrefix) && !v.ReadOnly {
			list = append(list, Claim{Storage: v.Source})
		}
	}

	return list
}

// Without returns the claims in list that overlap with none of others.
func Without(list, others []Claim) []Claim {
	return slices.DeleteFunc(slices.Clone(list), func(c Claim) bool { return slices.ContainsFunc(others, c.Overlaps) })
}
