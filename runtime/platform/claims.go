package platform

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// Claim is what a container takes of its host: a port, or else a shared volume or a path that it can write. The first
// port of a range stands for the one that it has.
type Claim struct {
	Port     netip.AddrPort // the address is zero if the model names none
	Protocol string
	Storage  string
}

// Overlaps reports whether two claims may be for the same thing.
func (c Claim) Overlaps(other Claim) bool {
	return c.Port.Port() == other.Port.Port() && c.Protocol == other.Protocol && c.Storage == other.Storage
}

// Claims returns those of a container with some properties of the model.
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

// Without returns the claims of a list that overlap none of some others.
func Without(list, others []Claim) []Claim {
	return slices.DeleteFunc(slices.Clone(list), func(c Claim) bool { return slices.ContainsFunc(others, c.Overlaps) })
}
