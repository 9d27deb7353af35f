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
	t := target{keys: Boot, properties: properties}
	return t.is(keyFormat, "properties") || t.has(keyGuestUser)
}

// BootMistakes returns a mistake for each key of Boot that is invalid or contradicts another key.
func BootMistakes(properties map[string]string) []Mistake {
	t := target{keys: Boot, properties: properties}
	_, err := ParseAllow(t.text("allow"))
	t.parsed("allow", err)

	needsCloudInit := t.has(keyExtra) || t.is(keyInstall, "download")
	switch {
	case t.is(keyConnect, "ssh") && t.has(keyGuestUser):
		t.refuse(keyGuestUser, withoutCloudInit(keyConnect+" = ssh"), keyConnect)
	case t.is(keyConnect, "ssh") && t.is(keyFormat, "properties"):
		t.refuse(keyFormat, withoutCloudInit(keyConnect+" = ssh"), keyConnect)
	case t.is(keyConnect, "ssh") && t.is(keyInstall, "image"):
		t.refuse(keyInstall,
			diag.Say("it cannot be image with connect = ssh: the manager copies its agent"), keyConnect)
	case t.has(keyGuestUser) && t.has(keyFormat) && !t.is(keyFormat, "properties"):
		t.refuse(keyGuestUser, withoutCloudInit(keyFormat+" = "+t.text(keyFormat)), keyFormat)
	case t.has(keyGuestUser) && t.has(keyExtra):
		t.refuse(keyGuestUser, withoutCloudInit(keyExtra), keyExtra)
	case t.has(keyGuestUser) && needsCloudInit:
		t.refuse(keyGuestUser, withoutCloudInit(keyInstall+" = download"), keyInstall)
	case t.is(keyFormat, "multipart") && !t.has(keyExtra):
		t.refuse(keyFormat, diag.Say("it is multipart, which needs a file in %s", keyExtra), keyExtra)
	case t.is(keyFormat, "properties") && needsCloudInit:
		reason := diag.Say("it is properties, so a machine runs nothing: it can neither use %s nor download its agent",
			keyExtra)
		t.refuse(keyFormat, reason, keyExtra, keyInstall)
	}

	return t.mistakes
}

// cloudInitConflict returns the reason for refusing a key that rules out cloud-init, although setting needs it.
func withoutCloudInit(setting string) diag.Phrase {
	return diag.Say("it is set for machines without cloud-init, but %s needs cloud-init", setting)
}

// isSetTo reports whether a key is explicitly set to a word, ignoring case. Its default does not count.
func (t *target) is(key, word string) bool {
	return strings.EqualFold(strings.TrimSpace(t.properties[key]), word)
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
