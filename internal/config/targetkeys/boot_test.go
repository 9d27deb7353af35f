package targetkeys_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/config/targetkeys"
)

func TestBootMistakes(t *testing.T) {
	for settings, want := range map[string]string{
		"connect=ssh userdata.extra=a agent.install=download allow=10.0.0.0/8,192.0.2.1": "",
		"vmware.vmuser=root userdata.format=properties agent.install=image":              "",

		"allow=everybody":                                 "allow must contain IPv4 addresses",
		"connect=SSH vmware.vmuser=root":                  "vmware.vmuser is set for machines without cloud-init",
		"connect=ssh userdata.format=properties":          "userdata.format is set for machines without cloud-init",
		"connect=ssh agent.install=image":                 "agent.install cannot be image",
		"vmware.vmuser=root userdata.format=cloud-config": "but userdata.format = cloud-config needs",
		"vmware.vmuser=root userdata.extra=a":             "but userdata.extra needs",
		"vmware.vmuser=root agent.install=download":       "but agent.install = download needs",
	} {
		properties := map[string]string{}
		for setting := range strings.FieldsSeq(settings) {
			key, value, _ := strings.Cut(setting, "=")
			properties[key] = value
		}

		got := ""
		for _, m := range targetkeys.BootMistakes(properties) {
			got += m.Key + " " + m.Text()
		}

		if !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: %q, want %q", settings, got, want)
		}
	}
}
