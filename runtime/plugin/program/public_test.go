package program

import (
	"slices"
	"strings"
	"testing"
)

func TestTagsOfThePublicAddress(t *testing.T) {
	p := Program{Env: []string{
		"X_URL={{ROBOCONF_PUBLIC_URL}}/callback",
		"X_ALL={{ROBOCONF_PUBLIC_ORIGINS}}",
		"X_HOSTS={{ROBOCONF_PUBLIC_HOSTS}}",
		"X_HTTPS={{ROBOCONF_PUBLIC_HTTPS}}",
		"X_IS={{ROBOCONF_PROXIED}}",
		"X_WITH={{#ROBOCONF_PROXIED}}native{{/ROBOCONF_PROXIED}}",
		"X_WITHOUT={{^ROBOCONF_PROXIED}}{{ROBOCONF_PUBLIC_URL}}{{/ROBOCONF_PROXIED}}",
	}}

	for name, c := range map[string]struct {
		machine    string
		configured map[string]string
		want       string
	}{
		"a lab without a balancer": {
			machine: "ROBOCONF_LAB=true ROBOCONF_PUBLIC_ORIGINS=http://127.0.0.1:8001,http://localhost:8001",
			want: "ALL=http://127.0.0.1:8001,http://localhost:8001 HOSTS=127.0.0.1,localhost HTTPS=false IS=false " +
				"URL=http://127.0.0.1:8001/callback WITHOUT=http://127.0.0.1:8001",
		},
		"a server": {
			machine: "FORWARDED_ALLOW_IPS=* ROBOCONF_PUBLIC_ORIGINS=https://a.test",
			want:    "ALL=https://a.test HOSTS=a.test HTTPS=true IS=true URL=https://a.test/callback WITH=native",
		},
		"an engine, which may have the user's own proxy": {
			machine: "ROBOCONF_PUBLIC_ORIGINS=http://[::1]:80",
			want:    "ALL=http://[::1]:80 HOSTS=[::1] IS=false URL=http://[::1]:80/callback WITHOUT=http://[::1]:80",
		},
		"no address": {want: "IS=false"},
		"the user's values": {
			machine:    "ROBOCONF_PUBLIC_ORIGINS=https://a.test",
			configured: map[string]string{OriginsSetting: "https://b.test/", ForwardedVariable: "*", "X_URL": "own"},
			want:       "ALL=https://b.test HOSTS=b.test HTTPS=true IS=true URL=own WITH=native",
		},
	} {
		p.Configured = c.configured
		env := p.Environ(strings.Fields(c.machine), "/", func(string) (string, bool) { return "", false })
		env = slices.DeleteFunc(env, func(v string) bool { return !strings.HasPrefix(v, "X_") })

		if got := strings.ReplaceAll(strings.Join(env, " "), "X_", ""); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}

	if p.UsesOwnVariables() {
		t.Error("the address is the same for all instances, so it must not keep a successor from staying")
	}
}

func TestValueThatOnlyALabGets(t *testing.T) {
	p := Program{Env: []string{"NODE_ENV={{#ROBOCONF_LAB}}development{{/ROBOCONF_LAB}}"}}

	for lab, want := range map[string]string{"true": "NODE_ENV=development", "": "NODE_ENV=production"} {
		machine := []string{"NODE_ENV=production", LabVariable + "=" + lab}
		if env := p.Environ(machine, "/", func(string) (string, bool) { return "", false }); !slices.Contains(env, want) {
			t.Errorf("with %s=%s, the program gets %v", LabVariable, lab, env)
		}
	}
}
