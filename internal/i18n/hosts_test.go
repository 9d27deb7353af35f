package i18n

import "testing"

// The texts about hosts are composed of several sentences.
func TestPlanOfHostsInFrench(t *testing.T) {
	for _, english := range []string{
		"hosts: /db = two, /web = one",
		"refused: no free host for /a, /b; one serves /a of another deployment of shop, in staging, managed on laptop; " +
			"three is planned for /c; two serves /db; add a host to embedded.ip, or remove what uses one",
		"warning: one: the account has no sudo without a password, so recipes cannot install packages; " +
			"to be asked for one, add embedded.sudo.password = ${secret:sudo} to the target",
		"warning: these machines were created without sudo, and stay without it: /db, /web; " +
			"to use sudo, remove all machines with roboconf destroy shop --at office, then push again",
		"refused: one: its SSH server does not forward ports, so the agent cannot reach the broker; " +
			"allow that with AllowTcpForwarding and PermitListen",
	} {
		if French().Whole(english) == english {
			t.Errorf("%q is not translated as a whole: %s", english, French().Say(english))
		}
	}
}
