package i18n

import "testing"

// The texts about hosts and clusters are composed of several sentences.
func TestPlanOfHostsInFrench(t *testing.T) {
	for _, english := range []string{
		"prod: Kubernetes (bed, namespace shop), managed on a pod of the cluster",
		"+ install the manager roboconf-shop  StatefulSet, Service, claim",
		"warning: the manager: the volume will be bound to one node, so nothing heals while that node is drained or away; " +
			"see kubernetes.manager.storage-class",
		"refused: the quota q has 3 of 3 pods left, but the plan needs 4; ask for less, or have it raised",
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
