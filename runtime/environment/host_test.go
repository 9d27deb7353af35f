package environment

import "testing"

func TestParseHost(t *testing.T) {
	for address, want := range map[string]string{
		"ssh://ops@10.0.0.5":     "ops@10.0.0.5",
		"ssh://gate:2222/":       "gate",
		"ssh://ops@[fd00::1]:22": "ops@fd00::1",
		"gate":                   "",
		"http://gate":            "",
		"ssh://":                 "",
		"ssh://ops:secret@gate":  "",
		"ssh://-oProxyCommand=x": "",
		"ssh://gate/home":        "",
		"ssh://a b":              "",
		"ssh://a@b@c":            "",
	} {
		got, err := ParseHost(address)
		if (err == nil) != (want != "") || (err == nil && got.String() != want) {
			t.Errorf("%s: %q, %v", address, got, err)
		}
	}
}
