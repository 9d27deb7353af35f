package kubetest

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

func (s *sandbox) review(machines ...target.Spec) cluster.Review {
	s.Helper()
	r, err := s.handler().Review(s.Context(), machines)
	s.must(err)
	return r
}

func testPlan(s *sandbox) {
	front := s.spec("/front", withPort)
	back := s.spec("/back", withVolume)
	r := s.review(front, back)
	s.assertEqual(r.Blockers, "[]")
	s.assertContains(r.Notes, "StatefulSet "+nameOf(front)+", "+nameOf(back), "PersistentVolumeClaim lamp-back-data-",
		"port-forward service/"+serviceNameOf(front)+" 8080",
		"not checked, for lack of permissions on the cluster: whether the storage")
	s.assertEqual(s.review(front, back), fmt.Sprint(r))
	s.assertEqual(s.objectKinds(), "[]")

	fixed := []string{"machine.ports=30080:80", "kubernetes.service=NodePort", "kubernetes.pull-secret=registry"}
	s.assertContains(s.review(s.spec("/a", fixed...), s.spec("/b", fixed...)).Blockers,
		"/b: /a has the node port 30080 too", "has no Secret registry")
}

// testPlanQuota checks that a review blocks machines that exceed the quotas of the namespace. The review must count
// default limits and the manager, and must not count an existing machine twice.
func testPlanQuota(s *sandbox) {
	s.createQuota("team", "hard: {requests.memory: 300Mi, count/statefulsets.apps: 1, services.nodeports: 1, "+
		"local.storageclass.storage.k8s.io/requests.storage: 3Gi}")
	s.createQuota("jobs", "hard: {pods: 0}, scopes: [Terminating]")
	s.createQuota("servers", "hard: {pods: 1}, scopes: [NotBestEffort]")
	each := []string{withPort, withVolume, "machine.volume-size.data=2", "kubernetes.service=NodePort"}
	a := s.spec("/a", each...)
	b := s.spec("/b", each...)
	s.assertContains(s.review(a, b).Blockers,
		"/a, /b: the cluster refuses the Pod: failed quota: team: must specify requests.memory")

	s.adminRequest("POST", "/limitranges",
		"{metadata: {name: l}, spec: {limits: [{type: Container, default: {memory: 200Mi}}]}}")
	s.awaitContains("[]", func() any { return s.review(a).Blockers })
	s.assertContains(s.review(a, b).Blockers, "300Mi of 300Mi requests.memory left, but the plan needs 400Mi",
		"count/statefulsets.apps left, but the plan needs 2", "services.nodeports left, but the plan needs 2",
		"requests.storage left, but the plan needs 4Gi", "the quota servers has 1 of 1 pods left")

	labels := map[string]string{"rbc.role": "manager"}
	r, err := s.handler().ReviewWith(s.Context(), []target.Spec{a}, &kubeapi.StatefulSet{
		Meta: kubeapi.Meta{Name: "manager"},
		Spec: kubeapi.StatefulSetSpec{
			Replicas: 1,
			Selector: kubeapi.LabelSelector{MatchLabels: labels},
			Template: kubeapi.PodTemplate{Meta: kubeapi.Meta{Labels: labels}, Spec: kubeapi.PodSpec{
				ServiceAccountName: "new",
				Containers:         []kubeapi.Container{{Name: "manager", Image: cluster.StockImage}},
			}},
		},
	})
	s.must(err)
	s.assertContains(r.Blockers, "requests.memory left, but the plan needs 400Mi")

	s.converge(a, target.Up) // what the plan accepts does fit, and does not count twice
	s.assertEqual(s.review(a).Blockers, "[]")
	s.assertContains(s.review(s.spec("/b", "engine.memory=128m")).Blockers, "100Mi of 300Mi requests.memory left")
}

func testPlanSecurity(s *sandbox) {
	m := s.spec("/vm", withPort, withVolume)
	blockers := func() any { return s.review(m).Blockers }
	s.adminRequest("PATCH", "", `{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}}`)
	s.awaitContains("recipes run as root, so the namespace needs pod-security.kubernetes.io/enforce=baseline", blockers)
	s.adminRequest("PATCH", "", `{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "baseline"}}}`)
	s.awaitContains("[]", blockers)
	s.converge(m, target.Up)
}

func testPlanNames(s *sandbox) {
	m := s.spec("/vm", withPort)
	s.adminRequest("POST", "/services",
		"{metadata: {name: "+serviceNameOf(m)+"}, spec: {ports: [{port: 80, targetPort: http}]}}")
	s.assertEqual(s.review(m).Blockers, "[]") // Its Service gets a name with a hash instead.

	s.adminRequest("POST", "/secrets", "{metadata: {name: "+nameOf(m)+"}}")

	words := "the Secret " + nameOf(m) + " exists, but was not made for this machine"
	s.assertContains(s.review(m).Blockers, words)

	_, err := target.Converge(s.Context(), s.handler(), m, target.Up, s.options())
	s.assertContains(err, words)
	s.converge(m, target.Gone)
	s.awaitContains("[Secret Service]", func() any { return s.objectKinds() })
	s.login(admin)
	s.assertContains(s.review(s.spec("/vm", "kubernetes.namespace=missing")).Blockers,
		"the namespace missing does not exist")
}

// testPlanNodes checks the findings of a review about nodes: missing memory, images and storage classes, constraints
// that no node meets, and volumes that are bound to a node.
func testPlanNodes(s *sandbox) {
	s.login(admin)
	const on = "engine.constraint=kubernetes.io/hostname="
	db := s.spec("/db", withVolume, on+"node1")
	r := s.review(db, s.spec("/a", withVolume, "kubernetes.storage-class=fast"), s.spec("/b", "engine.memory=900g"),
		s.spec("/c", on+"node9"), s.spec("/d", "engine.image=missing"))
	s.assertContains(r.Notes, "warning: /db: the volume will be bound to one node", "/b: no node has 900Gi of memory",
		"/c: no node takes the pod", "the image missing is not listed on node1, node2")
	s.assertContains(r.Blockers, "[/a: the storage class fast does not exist")
	s.converge(db, target.Up)
	s.converge(db, target.Gone)

	s.awaitContains("false", func() any {
		r = s.review(db)
		return strings.Contains(fmt.Sprint(r.Notes), "is not listed")
	})

	s.assertContains(r.Notes, "is bound to the node node1, so the pod waits")
	r = s.review(s.spec("/db", withVolume, on+"node2", "machine.volume-size.data=50"))
	s.assertContains(r.Blockers,
		"is bound to the node node1, which is gone, cordoned, or excluded by engine.constraint")
	s.assertContains(r.Notes, " stays at ")
}
