package kubetest

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// onlyService returns the only Service of the namespace, which must belong to the machine m.
func (s *sandbox) onlyService(m target.Spec) kubeapi.Service {
	s.Helper()

	all, err := kubeapi.List[kubeapi.Service](s.Context(), s.client(), kubeapi.Selector{})
	if err != nil || len(all) != 1 || all[0].Annotations[target.LabelToken] != m.Key.Token() {
		s.Fatalf("the Services of %s are %+v: %v", m.Key, all, err)
	}

	return all[0]
}

// testKeptAddress checks that later machines with the same path take over a public Service.
func testKeptAddress(s *sandbox) {
	h := s.handler()
	m := s.spec("/vm", withPort, "kubernetes.service=LoadBalancer")
	s.converge(m, target.Up)
	first := s.onlyService(m)
	port := fmt.Sprint(first.Spec.Ports[0].NodePort)
	for _, ports := range []string{"8080:80, 8443:443", "8080:81"} {
		previous := m
		m.Key.Gen++
		m.Properties[target.PortsKey] = ports
		planned := m
		planned.ID = nameOf(previous)
		r := s.review(planned)
		if r.Blockers != nil || strings.Contains(fmt.Sprint(r.Notes), "Service "+serviceNameOf(m)) {
			s.Errorf("the plan is %v", r)
		}
		s.converge(previous, target.Gone)
		s.must(h.Destroy(s.Context(), previous))
		s.converge(m, target.Up)
		s.must(h.Destroy(s.Context(), previous))
		s.assertEqual(s.onlyService(m).UID, first.UID)
		s.assertContains(fmt.Sprint(h.Facts(s.Context(), m)), " "+port+" ")
		s.assertEqual(fmt.Sprint(h.Compare(s.Context(), m)), "[] <nil>")
	}
	s.assertEqual(s.leftovers(), "[]")
	m.Properties["kubernetes.service"] = "ClusterIP"
	s.assertContains(fmt.Sprint(h.Compare(s.Context(), m)), "{ports ClusterIP")
	s.must(h.Relabel(s.Context(), m))
	s.assertEqual(s.onlyService(m).Spec.Type, "ClusterIP")

	s.converge(m, target.Gone)
	m.Key.Gen++
	delete(m.Properties, target.PortsKey)
	s.converge(m, target.Up)
	s.assertEqual(s.objectKinds(), "[StatefulSet Pod Secret]")
}

// testReleasedAddress checks that a kept Service is only removed when its path is no longer wanted.
func testReleasedAddress(s *sandbox) {
	m := s.spec("/vm", withPort, "kubernetes.service=NodePort")
	release := func(domain string, wanted bool) {
		s.must(s.handler().ReleaseAddresses(s.Context(), m.Properties, domain, func(target.Key) bool { return wanted }))
	}
	s.converge(m, target.Up)
	s.converge(m, target.Gone)
	release(m.Key.Domain, true)
	release("other", false)
	s.assertContains(s.leftovers(), "service "+serviceNameOf(m))
	release(m.Key.Domain, false)
	s.assertEqual(s.objectKinds(), "[]")
}

// testSlowLoadBalancer simulates the controller of a cloud, which holds a Service until its load balancer is gone.
func testSlowLoadBalancer(s *sandbox) {
	m := s.spec("/vm", withPort, "kubernetes.service=LoadBalancer")
	s.converge(m, target.Up)
	service := "/services/" + serviceNameOf(m)
	s.adminRequest("PATCH", service, `{"metadata": {"finalizers": ["service.kubernetes.io/load-balancer-cleanup"]}}`)
	s.converge(m, target.Gone)

	for range 2 {
		s.must(s.handler().Remove(s.Context(), m.Properties, target.Leftover{
			Key:  m.Key,
			Kind: "service",
			ID:   serviceNameOf(m),
		}))
		s.assertContains(s.leftovers(), "service "+serviceNameOf(m))
	}

	s.adminRequest("PATCH", service, `{"metadata": {"finalizers": null}}`)
	s.assertEqual(s.leftovers(), "[]")
}
