package listen

import (
	"net/netip"
	"strings"
	"testing"
)

func TestAddress(t *testing.T) {
	local := func(ip netip.Addr) bool { return ip.String() == "203.0.113.1" }
	for exported, bound := range map[string]bool{
		"127.0.0.1": true, "10.0.0.1": true, "100.64.0.1": true, "fd00::1": true, "203.0.113.1": true,
		"203.0.113.2": false, "2001:db8::1": false, "db.example.org": false,
	} {
		if got := Address(exported, local); (got == exported) != bound || (!bound && got != "") {
			t.Errorf("%s gives %q", exported, got)
		}
	}
}

func TestVariables(t *testing.T) {
	names := Names([]byte("{{ROBOCONF_LISTEN_port}} ${ROBOCONF_LISTEN_m_port-} $ROBOCONF_LISTEN_port $ROBOCONF_LISTEN_x"))
	for published, want := range map[string]string{
		"": "", "80,8404": "", "80,84": "ROBOCONF_LISTEN_m_port=::1",
		"none": "ROBOCONF_LISTEN_m_port=::1 ROBOCONF_LISTEN_port=::1",
	} {
		env := map[string]string{"port": "80", "m_port": "8404", PublishedVariable: published}
		lookup := func(name string) (string, bool) {
			value, ok := env[name]
			return value, ok
		}

		if got := strings.Join(Variables("::1", names, lookup), " "); got != want {
			t.Errorf("%q gives %q", published, got)
		}
	}
}
