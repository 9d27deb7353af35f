package config

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// checkInCluster adds a finding for each key of one server that has no effect in a cluster, or that lacks a domain.
func (e Environment) checkInCluster(handler targetkeys.Handler) {
	certificateKey := targetkeys.TraefikResolver
	if handler.Name == targetkeys.KubernetesHandler {
		certificateKey = targetkeys.TLSSecret + ", " + targetkeys.TLSIssuer
	}

	lacksDomain := e.Map[targetkeys.Domain] == "" && !e.Wrong(targetkeys.Domain) && !e.Misspelt(targetkeys.Domain)

	for _, entry := range e.File.Entries {
		if !IsServerKey(entry.Key) || !e.isInEffect(entry) {
			continue
		}

		// These are only warnings, so that the same file works on one server and in a cluster.
		switch {
		case strings.HasPrefix(entry.Key, targetkeys.TLSPrefix):
			properties.Soften(e.Refuse(entry,
				diag.Say("it has no effect in a cluster, whose target says where certificates come from: %s",
					certificateKey)))

		case entry.Key == targetkeys.Publish:
			properties.Soften(e.Refuse(entry,
				diag.Say("it has no effect in a cluster, whose target lists the published ports: %s",
					targetkeys.ClusterPorts)))

		case lacksDomain && isProxyKey(entry.Key):
			e.Refuse(entry, diag.Say("in a cluster, it needs a line such as domain = shop.example.org"))
		}
	}

	e.checkWebRules(webrules.ParseForCluster)
}

// isProxyKey reports whether a key only has an effect with a proxy in front of the application.
func isProxyKey(key string) bool {
	plain := []string{targetkeys.Web, targetkeys.Compression, targetkeys.RequestLog, targetkeys.TrustedProxies}
	return slices.Contains(plain, key) || webrules.IsRuleKey(key)
}
