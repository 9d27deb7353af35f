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
func oneWriter(s *site) {
	h := s.handler()
	first := s.spec("/db", withVolume)
	s.converge(first, target.Up)
	s.equal(s.shell(first, "ls -A /data; echo kept >/data/file"), "")
	second := first
	elsewhere := first
	second.Key.Gen = 2
	elsewhere.Key.Domain = "other"
	_, err := h.Create(s.Context(), second)
	s.says(err, "is in use by the StatefulSet "+nameOf(first))
	s.says(s.review(elsewhere).Blockers, "is in use by the StatefulSet "+nameOf(first))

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
	s.await("anti-affinity", func() any { return fmt.Sprint(h.Observe(s.Context(), elsewhere)) })
	s.converge(elsewhere, target.Gone)

	s.change("DELETE", "/statefulsets/"+nameOf(first)+"?propagationPolicy=Orphan", "")
	s.await("is in use by the Pod", func() any { return fmt.Sprint(h.Create(s.Context(), second)) })
	s.must(h.Destroy(s.Context(), first))
	s.converge(second, target.Up)
	s.equal(s.shell(second, "cat /data/file"), "kept\n")
}

func drift(s *site) {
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
	s.equal(compare(), "[]")
	s.change("PATCH", "/statefulsets/"+name, `{"metadata": {"labels": null, "annotations": {"rbc.app": null}}}`)
	s.change("DELETE", "/services/"+name, "")
	s.says(compare(), "{label team sales none}", "{labels test/lamp/vm#1 none}", "{service "+name+" none}")
	s.equal(s.leftovers(), "[]")
	m.Origin.Expires = time.Time{}
	m.UserData = ""
	s.must(h.Relabel(s.Context(), m))
	repaired := s.converge(m, target.Up)
	s.equal(repaired.Address, address)
	s.equal(repaired.Origin.Expires.IsZero(), "true")
	s.equal(compare(), "[]")

	for _, kind := range []string{"LoadBalancer", "NodePort", "ClusterIP"} {
		m.Properties["kubernetes.service"] = kind
		s.says(compare(), "{ports "+kind)
		s.must(h.Relabel(s.Context(), m))
		s.equal(compare(), "[]")
	}

	s.change("PATCH", "/services/"+name, `{"spec": {"type": "NodePort"}}`)
	s.change("PATCH", "/statefulsets/"+name,
		`{"spec": {"replicas": 2, "template": {"spec": {"containers": [{"name": "machine", "image": "other"}]}}}}`)
	s.change("DELETE", "/secrets/"+name, "")
	s.says(compare(), "{replicas 1 2}", "{image "+cluster.StockImage+" other}", "{cpu 100m none}", "{memory 1Gi none}",
		"{mounts /data=", "{ports ClusterIP 8080:80 NodePort 8080:80}", "{secret "+name+" none}")
	_, _, err := h.Advance(s.Context(), m, repaired)
	s.says(err, "with the settings of the agent is gone; replace the machine")
}

func (s *site) leftovers() []target.Leftover {
	all, err := s.handler().Leftovers(s.Context(), s.properties(), "")
	s.must(err)
	return all
}

func orphans(s *site) {
	h := s.handler()
	m := s.spec("/vm", withPort, withVolume)
	s.converge(m, target.Up)

	s.must(s.client().Create(s.Context(), &kubeapi.Secret{Meta: kubeapi.Meta{
		Name:        "manager",
		Labels:      map[string]string{"rbc.role": "manager"},
		Annotations: s.spec("/manager").Labels(),
	}}))

	s.says(h.Remove(s.Context(), m.Properties, target.Leftover{Key: m.Key, Kind: "secret", ID: nameOf(m)}), "needs it")
	s.change("DELETE", "/statefulsets/"+nameOf(m)+"?propagationPolicy=Orphan", "")
	s.await("[Pod", func() any { return s.objects() })

	left := s.leftovers()
	found := ""
	for _, l := range left {
		found += fmt.Sprint(l.Kind, " ", l.Kept, ", ")
	}

	if found != "pod false, service false, secret false, volume true, " {
		s.Fatalf("the leftovers are %s", found)
	}

	s.says(h.Remove(s.Context(), m.Properties, left[3]), "is in use by the Pod")

	for _, l := range left {
		s.await("<nil>", func() any { return h.Remove(s.Context(), m.Properties, l) })
	}

	s.await("[Secret]", func() any { return s.objects() })
}

func access(s *site) {
	h := s.handler()
	m := s.spec("/vm", "machine.ports=30853:53/udp, 127.0.0.1:81:81", "kubernetes.service=NodePort",
		"engine.memory=64m", "engine.constraint=kubernetes.io/hostname=node2")
	s.converge(m, target.Up)
	facts, err := h.Facts(s.Context(), m)
	s.must(err)
	s.equal(facts, "{pod "+nameOf(m)+"-0 on node2 node2 "+cluster.StockImage+" 67108864 [{10.77.0.12 30853 53 udp}] }")
	s.equal(s.shell(m, "id -u; stat -Lc %a "+cluster.SettingsFile+"; test ! -e /var/run/secrets"), "0\n400\n")

	var out, errs strings.Builder
	t := cluster.Terminal{In: strings.NewReader("in"), Out: &out, Err: &errs}
	exit, err := h.Shell(s.Context(), m, t, []string{"sh", "-c", "cat; printf err >&2; exit 7"})
	s.equal(fmt.Sprintln(exit, err, &out, &errs), "7 <nil> in err\n")
	_, err = h.Shell(s.Context(), m, cluster.Terminal{}, []string{"missing"})
	s.says(err, "executable file not found")

	o := kubeapi.LogOptions{Container: "machine"}
	news := func() any {
		text := ""
		s.must(s.client().Log(s.Context(), nameOf(m)+"-0", o, func(at time.Time, line string) {
			o.After = at
			text = text + "<" + line + ">"
		}))
		return text
	}
	s.await("<roboconf: ", news)
	s.shell(m, "touch /file; echo a line >/proc/1/fd/1")
	s.await("<a line>", news)
	s.equal(news(), "")

	s.must(h.Evict(s.Context(), m))
	s.converge(m, target.Up)
	s.shell(m, "test ! -e /file")
	s.converge(m, target.Gone)
}

func proposal(s *site) {
	s.Setenv("KUBECONFIG", s.kubeconfig)
	p, err := s.handler().Propose(s.Context(), target.Answers{target.TopicPublish: "nodeport"})
	s.must(err)
	s.says(p.Settings, "kubernetes.context bed", "kubernetes.server "+s.client().Server,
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
		s.says(err, c.words)
		s.equal(p.Questions[len(p.Questions)-1].Topic, string(c.topic))
	}
}
