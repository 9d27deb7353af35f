package config

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

var passwordKeyPattern = regexp.MustCompile(`(?i)(password|passwd|passphrase|secret|token|(api|secret|private)[-_]?key)$`)

// checkPasswords adds a warning for each password that an environment exports as a plain value, because everyone with
// read access to its manager can see such values.
func (e Environment) checkPasswords() {
	for _, entry := range e.File.Entries {
		plain := entry.Value != "" && entry.Value != "true" && entry.Value != "false" &&
			!strings.Contains(entry.Value, "${")
		if plain && strings.HasPrefix(entry.Key, ExportPrefix) && passwordKeyPattern.MatchString(entry.Key) {
			reason := diag.Say("a password does not belong in a file; write ${secret:NAME} in its place")
			properties.Soften(e.Refuse(entry, reason))
		}
	}
}
