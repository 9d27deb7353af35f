package target

import "strings"

// ServerPrefix is the prefix that the keys of targetkeys.Server have in the properties of an environment.
const ServerPrefix = "server:"

// OnOneServer reports whether the machines of an environment are containers on the same host as their manager.
func OnOneServer(environment map[string]string) bool {
	return environment[ServerPrefix+"one-server"] == "true"
}

// InCluster reports whether the machines of an environment are in a cluster.
func InCluster(environment map[string]string) bool {
	handler := strings.ToLower(environment["handler"])
	return handler == "kubernetes" || handler == "swarm"
}

// CanHaveBackups reports whether the data of an environment are guarded, and can be backed up.
func CanHaveBackups(environment map[string]string) bool {
	return OnOneServer(environment) || InCluster(environment)
}

// HasProxy reports whether visitors reach an environment through our proxy. A cluster only has one for a domain.
func HasProxy(environment map[string]string) bool {
	return OnOneServer(environment) || (InCluster(environment) && environment[ServerPrefix+"domain"] != "")
}

// ServerSettings returns the keys of targetkeys.Server that an environment sets, under the names that they have in its
// file.
func ServerSettings(environment map[string]string) map[string]string {
	settings := map[string]string{}
	for key, value := range environment {
		if name, ok := strings.CutPrefix(key, ServerPrefix); ok {
			settings[name] = value
		}
	}
	return settings
}

// isEnvironmentKey reports whether a key belongs to the environment itself, and to none of its targets.
func isEnvironmentKey(key string) bool {
	return key == ManagerAddress || key == Budget || key == Expired || strings.HasPrefix(key, ServerPrefix)
}
