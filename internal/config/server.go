package config

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
)

// IsServerKey reports whether a key of an environment is one of targetkeys.Server.
func IsServerKey(key string) bool {
	return slices.ContainsFunc(targetkeys.Server, func(k targetkeys.Key) bool {
		prefix, open := k.Prefix()
		return key == k.Name || (open && strings.HasPrefix(key, prefix))
	})
}
