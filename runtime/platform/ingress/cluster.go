package ingress

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// clusterKey is set among the keys of an environment whose proxy is in a cluster. No file has it.
const clusterKey = "in-cluster"

// ClusterSite is a Site behind the ingress controller of a cluster.
type ClusterSite interface {
	Site
	// ReviewCluster is like Review, and also says what the cluster will do for the site. carried lists the names
	// whose certificates a move brings along.
	ReviewCluster(ctx context.Context, s Settings, carried []string) (notes, blockers []i18n.Text, err error)
	// CheckEntrance waits until the ingress controller passes requests on. It returns a warning for each reason why
	// visitors may not arrive. They are no errors, because the manager may see another network than visitors do.
	CheckEntrance(ctx context.Context, s Settings) (warnings []i18n.Text)
}

// KeysOf returns the keys of an environment for Read. In a cluster, it leaves out those that only one server uses.
func KeysOf(environment map[string]string) map[string]string {
	keys := target.ServerSettings(environment)
	if !target.InCluster(environment) {
		return keys
	}

	maps.DeleteFunc(keys, func(key, _ string) bool {
		return key == targetkeys.Publish || strings.HasPrefix(key, targetkeys.TLSPrefix)
	})
	keys[clusterKey] = "true"

	return keys
}

// WrittenKeys returns those among some keys of KeysOf that the file of an environment can have.
func WrittenKeys(keys []string) []string {
	return filter(keys, func(key string) bool { return key != clusterKey })
}

// LeadsTo reports whether a name has one of the addresses of some hosts, which are names or addresses.
func LeadsTo(ctx context.Context, name string, hosts []string) bool {
	found, _ := lookupAddresses(ctx, name) // A name that cannot be looked up leads nowhere.

	return slices.ContainsFunc(hosts, func(host string) bool {
		own, _ := lookupAddresses(ctx, host)
		return slices.ContainsFunc(own, func(a netip.Addr) bool { return slices.Contains(found, a) })
	})
}
