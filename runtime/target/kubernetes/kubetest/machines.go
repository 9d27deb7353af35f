package kubetest

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// testOneWriter checks that no second machine can use the volume of a running machine.
func testOneWriter(s *sandbox) {
	h := s.handler()
	first := s.spec("/db", withVolume)
	s.converge(first, target.Up)
	s.assertEqual(s.shell(first, "ls -A /data; echo kept >/data/file"), "")
	second := first
	elsewhere := first
	second.Key.Gen = 2
	elsewhere.Key.Domain = "other"
	_, err := h.Create(s.Context(), second)
	s.assertContains(err, "is in use by the StatefulSet "+nameOf(first))
	s.assertContains(s.review(elsewhere).Blockers, "is in use by the StatefulSet "+nameOf(first))

	// A manager that has checked just too early is stopped by the scheduler.
	s.intercept = func(r *http.Request, next roundTrip) (*http.Response, error) {
		if r.URL.Query().Has("limit") {
			r = r.Clone(r.Context())
			r.URL.RawQuery += "&labelSelector=nothing"
		}
		return next(r)
	}
	_, err = h.Create(s.Context(), elsewhere)
	s.must(err)
	s.intercept = nil
	s.awaitContains("anti-affinity", func() any { return fmt.Sprint(h.Observe(s.Context(), elsewhere)) })
	s.converge(elsewhere, target.Gone)

	s.adminRequest("DELETE", "/statefulsets/"+nameOf(first)+"?propagationPolicy=Orphan", "")
	s.awaitContains("is in use by the Pod", func() any { return fmt.Sprint(h.Create(s.Context(), second)) })
	s.must(h.Destroy(s.Context(), first))
	s.converge(second, target.Up)
	s.assertEqual(s.shell(second, "cat /data/file"), "kept\n")
}

// testDrift checks that Compare reports changes that others have made to the objects of a machine, and that labels and
// the Service are repaired. A machine whose Secret is gone must be replaced.
func testDrift(s *sandbox) {
	m := s.spec("/vm", withPort, withVolume, "engine.memory=1024m", "engine.cpus=0.1", "engine.label.team=sales")
	m.Origin.Expires = s.now
	address := s.converge(m, target.Up).Address
	h := s.handler()
	name := nameOf(m)
	compare := func() []target.Difference {
		all, err := h.Compare(s.Context(), m)
		s.must(err)
		return all
	}
	s.assertEqual(compare(), "[]")
	s.adminRequest("PATCH", "/statefulsets/"+name, `{"metadata": {"labels": null, "annotations": {"rbc.app": null}}}`)
	s.adminRequest("DELETE", "/services/"+serviceNameOf(m), "")
	s.assertContains(
		compare(), "{label team sales none}", "{labels test/lamp/vm#1 none}", "{service "+serviceNameOf(m)+" none}")
	s.assertEqual(s.leftovers(), "[]")
	m.Origin.Expires = time.Time{}
	m.UserData = ""
	s.must(h.Relabel(s.Context(), m))
	repaired := s.converge(m, target.Up)
	s.assertEqual(repaired.Address, address)
	s.assertEqual(repaired.Origin.Expires.IsZero(), "true")
	s.assertEqual(compare(), "[]")

	for _, kind := range []string{"LoadBalancer", "NodePort", "ClusterIP"} {
		m.Properties["kubernetes.service"] = kind
		s.assertContains(compare(), "{ports "+kind)
		s.must(h.Relabel(s.Context(), m))
		s.assertEqual(compare(), "[]")
	}

	s.adminRequest("PATCH", "/services/"+serviceNameOf(m), `{"spec": {"type": "NodePort"}}`)
	s.adminRequest("PATCH", "/statefulsets/"+name,
		`{"spec": {"replicas": 2, "template": {"spec": {"containers": [{"name": "machine", "image": "other"}]}}}}`)
	s.adminRequest("DELETE", "/secrets/"+name, "")
	s.assertContains(compare(), "{replicas 1 2}",
		"{image "+cluster.StockImage+" other}", "{cpu 100m none}", "{memory 1Gi none}",
		"{mounts /data=", "{ports ClusterIP 8080:80 NodePort 8080:80}", "{secret "+name+" none}")
	_, _, err := h.Advance(s.Context(), m, repaired)
	s.assertContains(err, "with the settings of the agent is gone; replace the machine")
}

func (s *sandbox) leftovers() []target.Leftover {
	all, err := s.handler().Leftovers(s.Context(), s.properties(), "")
	s.must(err)
	return all
}

// testOrphans checks that the objects that a deleted StatefulSet leaves behind are listed as leftovers and can be
// removed, but not while they are in use. The Secret of a manager must stay.
func testOrphans(s *sandbox) {
	h := s.handler()
	m := s.spec("/vm", withPort, withVolume)
	s.converge(m, target.Up)

	s.must(s.client().Create(s.Context(), &kubeapi.Secret{Meta: kubeapi.Meta{
		Name:        "manager",
		Labels:      map[string]string{"rbc.role": "manager"},
		Annotations: s.spec("/manager").Labels(),
	}}))

	s.assertContains(h.Remove(s.Context(), m.Properties, target.Leftover{Key: m.Key, Kind: "secret", ID: nameOf(m)}),
		"needs it")
	s.adminRequest("DELETE", "/statefulsets/"+nameOf(m)+"?propagationPolicy=Orphan", "")
	s.awaitContains("[Pod", func() any { return s.objectKinds() })

	left := s.leftovers()
	found := ""
	for _, l := range left {
		found += fmt.Sprint(l.Kind, " ", l.Kept, ", ")
	}

	if found != "pod false, service false, secret false, volume true, " {
		s.Fatalf("the leftovers are %s", found)
	}

	s.assertContains(h.Remove(s.Context(), m.Properties, left[3]), "is in use by the Pod")

	for _, l := range left {
		s.awaitContains("<nil>", func() any { return h.Remove(s.Context(), m.Properties, l) })
	}

	s.awaitContains("[Secret]", func() any { return s.objectKinds() })
}

// testAccess checks the facts, the shell and the log of a running machine, and that an evicted machine comes back
// without its files.
func testAccess(s *sandbox) {
	h := s.handler()
	m := s.spec("/vm", "machine.ports=30853:53/udp, 127.0.0.1:81:81", "kubernetes.service=NodePort",
		"engine.memory=64m", "engine.constraint=kubernetes.io/hostname=node2")
	s.converge(m, target.Up)
	facts, err := h.Facts(s.Context(), m)
	s.must(err)
	s.assertEqual(facts,
		"{pod "+nameOf(m)+"-0 on node2 node2 "+cluster.StockImage+" 67108864 [{10.77.0.12 30853 53 udp}] }")
	s.assertEqual(s.shell(m, "id -u; stat -Lc %a "+cluster.SettingsFile+"; test ! -e /var/run/secrets"), "0\n400\n")

	var out, errs strings.Builder
	t := cluster.Terminal{In: strings.NewReader("in"), Out: &out, Err: &errs}
	exit, err := h.Shell(s.Context(), m, t, []string{"sh", "-c", "cat; printf err >&2; exit 7"})
	s.assertEqual(fmt.Sprintln(exit, err, &out, &errs), "7 <nil> in err\n")
	_, err = h.Shell(s.Context(), m, cluster.Terminal{}, []string{"missing"})
	s.assertContains(err, "executable file not found")

	o := kubeapi.LogOptions{Container: "machine"}
	news := func() any {
		text := ""
		s.must(s.client().Log(s.Context(), nameOf(m)+"-0", o, func(at time.Time, line string) {
			o.After = at
			text = text + "<" + line + ">"
		}))
		return text
	}
	s.awaitContains("<roboconf: ", news)
	s.shell(m, "touch /file; echo a line >/proc/1/fd/1")
	s.awaitContains("<a line>", news)
	s.assertEqual(news(), "")

	s.must(h.Evict(s.Context(), m))
	s.converge(m, target.Up)
	s.shell(m, "test ! -e /file")
	s.converge(m, target.Gone)
}

// testProposal checks that Propose derives the settings from a kubeconfig, and that it stops at a question whose answer
// is invalid.
func testProposal(s *sandbox) {
	s.Setenv("KUBECONFIG", s.kubeconfig)
	p, err := s.handler().Propose(s.Context(), target.Answers{target.TopicPublish: "nodeport"})
	s.must(err)
	s.assertContains(p.Settings, "kubernetes.context bed", "kubernetes.server "+s.client().Server,
		"kubernetes.namespace "+s.namespace, "kubernetes.service NodePort")
	s.login(admin)

	for _, c := range []struct {
		topic target.Topic
		words string
	}{
		{target.TopicContext, "has no context missing; it has bed"},
		{target.TopicNamespace, "the namespace missing does not exist"},
		{target.TopicPublish, "write none, NodePort or LoadBalancer"},
	} {
		p, err := s.handler().Propose(s.Context(), target.Answers{c.topic: "missing"})
		s.assertContains(err, c.words)
		s.assertEqual(p.Questions[len(p.Questions)-1].Topic, string(c.topic))
	}
}
