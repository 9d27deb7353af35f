// Package website keeps an application reachable through its proxy, on one server or in a cluster.
//
// Package ingress decides which requests go where. This package applies those decisions while a deployment runs, and
// stores what the proxy serves.
package website

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/platform/ingress"
	"github.com/roboconf/workbench/runtime/target"
)

const servedFormat = 1

// servedSite is what the proxy serves for an application. It differs from the settings of the environment after a
// certificate was refused.
type servedSite struct {
	Version int               `json:"version"` // Version is 0 if the proxy serves nothing.
	Keys    map[string]string `json:"keys"`    // Keys has the values of ingress.SiteKeys.
	URL     string            `json:"url"`
	Server  string            `json:"server"` // Server is the result of Store.ServerName.
	Health  Health            `json:"health,omitzero"`
}

// Store reads what the proxy serves for an application. Any process may read it, but only a Keeper writes it.
type Store struct {
	File, MaintenanceFile string
	// Target has the properties of the environment.
	Target map[string]string
}

func (s Store) read() (servedSite, error) {
	if !target.HasProxy(s.Target) {
		return servedSite{}, nil
	}
	return jsonfile.Read[servedSite](s.File, servedFormat)
}

// URL returns the address of the application in the proxy, or "" if it has none.
func (s Store) URL() string {
	current, _ := s.read() // A plan reports the error.
	server := ingress.ReachedAt()

	serverHasMoved := server != "" && server != current.Server
	if current.URL != "" && serverHasMoved {
		settings, _ := ingress.Read(current.Keys) // Only valid keys are stored.
		return settings.URL(server)
	}

	return current.URL
}

// ServerName returns the name by which users reach the server. A manager that starts with its host may not be told
// that name, and then uses the stored one.
func (s Store) ServerName() string {
	current, _ := s.read() // A plan reports the error.
	return cmp.Or(ingress.ReachedAt(), current.Server, ingress.ServerName())
}

// Settings returns the settings of the environment that concern HTTP clients. The files of a stored release get the
// names that the proxy serves now.
func (s Store) Settings(isStoredRelease bool) (ingress.Settings, error) {
	keys := ingress.KeysOf(s.Target)

	if current, _ := s.read(); current.Version != 0 && isStoredRelease {
		web := keys[targetkeys.Web]
		siteKeys := ingress.SiteKeys(keys)

		maps.DeleteFunc(keys, func(key, _ string) bool { return siteKeys[key] != "" })
		maps.Copy(keys, current.Keys)
		keys[targetkeys.Web] = web
	}

	settings, err := ingress.Read(keys)
	settings.SkipUnknownRoutes = isStoredRelease

	return settings, err
}

// URLs returns the addresses at which visitors reach a machine with the given properties.
func (s Store) URLs(properties map[string]string) (urls []string) {
	ports := ingress.ProxiedPorts(properties)
	if len(ports) == 0 || s.URL() == "" {
		return nil
	}

	settings, _ := s.Settings(true) // Only valid keys are stored.
	for _, service := range slices.Sorted(maps.Keys(ports)) {
		if url := settings.URLOf(service, s.ServerName()); url != "" {
			urls = append(urls, url)
		}
	}

	return urls
}

// wantedKeys returns the ingress.SiteKeys of the environment.
func (s Store) wantedKeys() map[string]string {
	return ingress.SiteKeys(ingress.KeysOf(s.Target))
}
