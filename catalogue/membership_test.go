package catalogue

import (
	"os/exec"
	"strings"
	"testing"
)

// The first member of each case decides. An empty database must never take the place of one with data.
func TestAMemberOnlyFoundsAClusterWhenItKnowsAllOthers(t *testing.T) {
	const script = "packages/postgresql-ha/graph/patroni-functions/scripts/lib/membership.sh"

	for members, want := range map[string]string{
		"a=empty:0 b=empty:0 c=empty:0":  "found",
		"b=empty:0 a=empty:0 c=empty:0":  "wait the cluster is founded by a",
		"a=empty:0 b=empty:9 c=empty:10": "wait the cluster is founded by c",
		"a=empty:0 b=empty:0":            "wait only 2 of 3 members are deployed",
		"a=empty:0 b=empty:0 c=silent":   "wait no answer from c",

		"c=standalone: a=empty:5 b=empty:0":     "found",
		"a=empty:5 b=empty:0 c=standalone:":     "wait the cluster is founded by c",
		"a=standalone: b=standalone: c=empty:0": "wait several members have databases of their own: a, b;",
		"a=standalone: b=running:1 c=running:1": "wait c runs a cluster with other data",
		"a=standalone:1 b=running:1 c=silent":   "resume",

		"a=empty:0 b=running:1 c=silent":  "join",
		"a=empty:0 b=empty:0 c=running:1": "join",
		"a=orphan b=running:1":            "join",
		"a=empty:0 b=orphan c=empty:0":    "wait etcd has lost its data, so one of b must take over",

		"a=closed:1 b=closed:1 c=closed:1":    "resume",
		"a=closed:1 b=closed:1 c=silent":      "wait no answer from c",
		"a=empty:0 b=closed:1 c=closed:1":     "wait the cluster is started by b, c",
		"b=closed:1 a=standalone: c=closed:1": "wait the cluster is founded by a",
		"a=standalone: b=closed:1 c=closed:1": "found",
		"b=closed:1 a=running:2 c=closed:1":   "retire",
		"b=closed:1 a=running:1 c=running:2":  "resume",
	} {
		command := "set -euo pipefail; source " + script + "; decide 3 " + members
		if got, err := exec.Command("bash", "-c", command).CombinedOutput(); err != nil || !strings.HasPrefix(string(got), want) {
			t.Errorf("%s: %s, %v; want %s", members, got, err, want)
		}
	}
}
