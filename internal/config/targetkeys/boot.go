package targetkeys

import (
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

// These keys decide how a machine gets its agent.
const (
	keyConnect   = "connect"
	keyFormat    = "userdata.format"
	keyExtra     = "userdata.extra"
	keyInstall   = "agent.install"
	keyGuestUser = "vmware.vmuser"
)

// AgentReadsUserData reports whether the user data of a target are meant for an agent in the image, rather than for
// cloud-init.
func AgentReadsUserData(properties map[string]string) bool {
	c := checker{keys: Boot, properties: properties}
	return c.isSetTo(keyFormat, "properties") || c.hasValue(keyGuestUser)
}

// BootMistakes returns a mistake for each key of Boot that is invalid or contradicts another key.
func BootMistakes(properties map[string]string) []Mistake {
	c := checker{keys: Boot, properties: properties}
	_, err := ParseAllow(c.value("allow"))
	c.addParseError("allow", err)

	needsCloudInit := c.hasValue(keyExtra) || c.isSetTo(keyInstall, "download")
	switch {
	case c.isSetTo(keyConnect, "ssh") && c.hasValue(keyGuestUser):
		c.addInvalid(keyGuestUser, cloudInitConflict(keyConnect+" = ssh"), keyConnect)
	case c.isSetTo(keyConnect, "ssh") && c.isSetTo(keyFormat, "properties"):
		c.addInvalid(keyFormat, cloudInitConflict(keyConnect+" = ssh"), keyConnect)
	case c.isSetTo(keyConnect, "ssh") && c.isSetTo(keyInstall, "image"):
		c.addInvalid(keyInstall,
			diag.Say("it cannot be image with connect = ssh: the manager copies its agent"), keyConnect)
	case c.hasValue(keyGuestUser) && c.hasValue(keyFormat) && !c.isSetTo(keyFormat, "properties"):
		c.addInvalid(keyGuestUser, cloudInitConflict(keyFormat+" = "+c.value(keyFormat)), keyFormat)
	case c.hasValue(keyGuestUser) && c.hasValue(keyExtra):
		c.addInvalid(keyGuestUser, cloudInitConflict(keyExtra), keyExtra)
	case c.hasValue(keyGuestUser) && needsCloudInit:
		c.addInvalid(keyGuestUser, cloudInitConflict(keyInstall+" = download"), keyInstall)
	case c.isSetTo(keyFormat, "multipart") && !c.hasValue(keyExtra):
		c.addInvalid(keyFormat, diag.Say("it is multipart, which needs a file in %s", keyExtra), keyExtra)
	case c.isSetTo(keyFormat, "properties") && needsCloudInit:
		reason := diag.Say("it is properties, so a machine runs nothing: it can neither use %s nor download its agent",
			keyExtra)
		c.addInvalid(keyFormat, reason, keyExtra, keyInstall)
	}

	return c.mistakes
}

// cloudInitConflict returns the reason for refusing a key that rules out cloud-init, although setting needs it.
func cloudInitConflict(setting string) diag.Phrase {
	return diag.Say("it is set for machines without cloud-init, but %s needs cloud-init", setting)
}

// isSetTo reports whether a key is explicitly set to a word, ignoring case. Its default does not count.
func (c *checker) isSetTo(key, word string) bool {
	return strings.EqualFold(strings.TrimSpace(c.properties[key]), word)
}

// UserDataHeader returns the header by which cloud-init recognizes the type of a file, in lower case. It returns "" if
// cloud-init ignores the file (cloudinit/handlers/__init__.py, INCLUSION_TYPES_MAP). A template must have another such
// header in its second line.
func UserDataHeader(text string) string {
	const template = "## template: jinja"
	text = strings.ToLower(text)
	if _, rest, _ := strings.Cut(text, "\n"); strings.HasPrefix(text, template) && UserDataHeader(rest) != "" {
		return template
	}

	for _, header := range []string{
		"#cloud-config-archive", "#cloud-config-jsonp", "#cloud-config", "#cloud-boothook",
		"#part-handler", "#include", "#!",
	} {
		if strings.HasPrefix(text, header) {
			return header
		}
	}

	return ""
}
