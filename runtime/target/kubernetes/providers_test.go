package kubernetes

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

func TestFullNames(t *testing.T) {
	for short, full := range map[string]string{
		"redis:7@sha256:1": "docker.io/library/redis:7@sha256:1", "team/web": "docker.io/team/web",
		"quay.io/web": "quay.io/web", "host:5000/web": "host:5000/web", "localhost/web": "localhost/web",
	} {
		if fullImageName(short) != full || shortImageName(full) != short {
			t.Errorf("%s becomes %s", short, fullImageName(short))
		}
	}

	b := imageMachine(t, "shop", "/web", nil)
	older := b.statefulSet()
	older.Spec.Template.Spec.Containers[0].Image = "web:1"
	if d := compareStatefulSets(b.statefulSet(), older); d != nil {
		t.Errorf("a machine with a short name has drifted: %v", d)
	}
}

func TestAnAddressThatMayNotAnswerIsExplained(t *testing.T) {
	for _, c := range []struct{ kind, ingress, node, want string }{
		{loadBalancer, "", "203.0.113.7", "no address yet"},
		{loadBalancer, `{"hostname": "lb.example.org"}`, "10.0.0.1", ""},
		{nodePort, "", "172.18.0.2", "172.18.0.2 is a private address"},
		{nodePort, "", "203.0.113.7", ""},
		{clusterIP, "", "203.0.113.7", "only inside the cluster"},
	} {
		var s kubeapi.Service
		err := json.Unmarshal(fmt.Appendf(nil, `{"metadata": {"name": "web"},
			"spec": {"type": %q, "ports": [{"port": 80, "nodePort": 30080, "protocol": "TCP"}]},
			"status": {"loadBalancer": {"ingress": [%s]}}}`, c.kind, c.ingress), &s)
		got := accessAdvice(&s, c.node, "shop").String()
		advises := strings.HasSuffix(got, "kubectl -n shop port-forward service/web :80")
		if err != nil || !strings.Contains(got, c.want) || advises != (c.want != "") {
			t.Errorf("%v: %q, %v", c, got, err)
		}
	}
}

func TestAClassWithoutItsDriver(t *testing.T) {
	none := []kubeapi.CSIDriver{}
	ebs := []kubeapi.CSIDriver{{Meta: kubeapi.Meta{Name: "ebs.csi.aws.com"}}}
	for _, c := range []struct {
		provisioner     string
		drivers         []kubeapi.CSIDriver
		blockers, notes int
	}{
		{"kubernetes.io/aws-ebs", none, 1, 0},
		{"kubernetes.io/aws-ebs", ebs, 0, 0},
		{"kubernetes.io/aws-ebs", nil, 0, 0},
		{"ebs.csi.aws.com", none, 0, 1},
		{"example.org/nfs", none, 0, 0},
	} {
		r := &review{}
		claim := &kubeapi.PersistentVolumeClaim{}
		claim.Spec.StorageClassName = "gp2"
		r.checkProvisioning("/db", claim, &storage{
			classes: []kubeapi.StorageClass{{Meta: kubeapi.Meta{Name: "gp2"}, Provisioner: c.provisioner}},
			volumes: []kubeapi.PersistentVolume{}, drivers: c.drivers,
		})

		if len(r.blockers.all) != c.blockers || len(r.notes.all) != c.notes {
			t.Errorf("%v: %q, %q", c, r.blockers.lines(), r.notes.lines())
		}
	}
}
