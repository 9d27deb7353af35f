package kubetest

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

const oneOfEach = "[StatefulSet Pod Secret Service PersistentVolumeClaim]"

func testExpiredToken(s *sandbox) {
	s.login(expired)
	h := s.handler()
	m := s.spec("/vm", withPort, withVolume)
	seen, err := target.Converge(s.Context(), h, m, target.Up, s.options())
	s.assertEqual(seen.Phase, "unknown")
	s.assertEqual(err,
		"look at the machine /vm: the token or certificate of the context bed has expired or is not valid; "+
			"log in to the cluster again")
	s.login(user) // the same handler continues
	_, err = target.Converge(s.Context(), h, m, target.Up, s.options())
	s.must(err)
	s.assertEqual(s.objectKinds(), oneOfEach)
}

// testForbiddenVerb checks that the probe, the review, a creation and a command name the permissions that the role
// lacks, and that the machine comes up once they are granted.
func testForbiddenVerb(s *sandbox) {
	h := s.handler()
	m := s.spec("/vm", withPort, withVolume)
	allow := func(rules []kubeapi.Rule, probe string) {
		s.adminRequest("PATCH", "/roles/user", string(kubeapi.Manifest(&kubeapi.Role{Rules: rules})))
		s.awaitContains(probe, func() any { return h.Probe(s.Context(), m.Properties) })
	}

	fewer := kubeapi.Rules()
	fewer[0].Verbs = []string{"get", "list", "patch", "delete"}
	fewer[3].Verbs = []string{"watch"}

	const denied = "may not create statefulsets, get pods/exec, create pods/exec; roboconf env role ENV"
	allow(fewer, denied)
	s.assertContains(s.review(m).Blockers, denied)

	_, err := target.Converge(s.Context(), h, m, target.Up, s.options())
	s.assertEqual(err, "create the machine /vm: user may not create statefulsets in the namespace "+s.namespace+"; "+
		kubeapi.RoleAdvice)
	_, err = s.client().Exec(s.Context(), "pod", "machine", []string{"true"}, cluster.Terminal{})
	s.assertContains(err, "user may not get pods/exec")
	allow(kubeapi.Rules(), "<nil>")
	s.converge(m, target.Up)
	s.assertEqual(s.objectKinds(), oneOfEach)
}

// testLostAnswers drops the response to every request that changes something.
func testLostAnswers(s *sandbox) {
	lost := 0
	s.intercept = func(r *http.Request, next roundTrip) (*http.Response, error) {
		answer, err := next(r)
		if isWrite(r) && !strings.Contains(r.URL.Path, "/poddisruptionbudgets/") { // Each try applies the budget.
			lost++
			return nil, io.ErrUnexpectedEOF
		}
		return answer, err
	}

	m := s.spec("/vm", withPort, withVolume)
	s.converge(m, target.Up)
	s.assertEqual(s.objectKinds(), oneOfEach)
	s.assertEqual(lost, "4")
	s.converge(m, target.Gone)
	s.assertEqual(s.objectKinds(), "[Service PersistentVolumeClaim]")
}

// testServerOutage kills the API server for a minute, in the middle of a creation.
func testServerOutage(s *sandbox) {
	var stopped time.Time
	away := false
	s.intercept = func(r *http.Request, next roundTrip) (*http.Response, error) {
		if r.Method == http.MethodPatch && stopped.IsZero() {
			stopped = s.now
			away = true
			if s.bed != nil {
				s.bed.StopAPIServer(s)
			}
		} else if away && s.now.Sub(stopped) >= time.Minute {
			away = false
			if s.bed != nil {
				s.bed.StartAPIServer(s)
			}
		}

		return next(r)
	}

	o := s.options()
	o.Limits = target.DefaultLimits()
	o.Tell = func(p target.Progress) {
		if away {
			s.assertContains(p.Why, "try again: ", "the API server https://", " does not answer: ")
		}
	}

	_, err := target.Converge(s.Context(), s.handler(), s.spec("/vm", withPort, withVolume), target.Up, o)
	s.must(err)
	s.assertEqual(stopped.IsZero() || away, "false")
	s.assertEqual(s.objectKinds(), oneOfEach)
}

var revisionPattern = regexp.MustCompile(`"rv":\d+`)

// testPagedLists checks that List returns all machines when the server sends pages of two, even if the token for the
// next page has expired.
func testPagedLists(s *sandbox) {
	for _, scope := range []string{"/a", "/b", "/c", "/d", "/e"} {
		_, err := s.handler().Create(s.Context(), s.spec(scope, "engine.constraint=node=none"))
		s.must(err)
	}

	if s.bed != nil {
		s.bed.Compact(s)
	}

	for _, want := range []int{http.StatusOK, http.StatusGone} {
		continued := 0
		s.intercept = func(r *http.Request, next roundTrip) (*http.Response, error) {
			token, _ := base64.RawURLEncoding.DecodeString(r.URL.Query().Get("continue"))
			if want == http.StatusGone { // as if the list had begun long ago
				token = revisionPattern.ReplaceAll(token, []byte(`"rv":1`))
				r = withParameter(r, "continue", base64.RawURLEncoding.EncodeToString(token))
			}

			answer, err := next(withParameter(r, "limit", "2"))
			if err == nil && len(token) > 0 && answer.StatusCode == want {
				continued++
			}

			return answer, err
		}

		all, err := s.handler().List(s.Context(), s.properties(), "test")
		s.must(err)

		scopes := ""
		for _, m := range all {
			scopes += m.Key.Scope
		}

		s.assertEqual(scopes, "/a/b/c/d/e")

		if continued == 0 {
			s.Errorf("no further page had the status %d", want)
		}
	}
}

// testObstacles checks that a machine without a running pod counts as being created, and says why.
func testObstacles(s *sandbox) {
	s.createQuota("small", "hard: {pods: 3}")

	for _, c := range []struct{ scope, property, words string }{
		{"/a", "engine.memory=900g", "Insufficient memory"},
		{"/b", "engine.constraint=disk=ssd", "waiting for a node: 0/2 nodes are available"},
		{"/c", "engine.image=missing:1", "waiting for the image missing:1 on node"},
		{"/d", withPort, "exceeded quota: small"},
	} {
		m := s.spec(c.scope, c.property)
		_, err := s.handler().Create(s.Context(), m)
		s.must(err)
		s.awaitContains(c.words, func() any {
			seen, err := s.handler().Observe(s.Context(), m)
			s.must(err)
			s.assertEqual(seen.Phase, "creating")
			return seen.Waiting
		})

		_, err = s.handler().Shell(s.Context(), m, cluster.Terminal{}, nil)
		s.assertContains(err, "it does not run", c.words)
	}

	s.assertContains(s.review(s.spec("/e", "engine.image=missing:1")).Notes, "cannot pull the image missing:1")
}

// testLostNode checks that a pod on a silent node keeps its volume until an administrator acts.
func testLostNode(s *sandbox) {
	const shared = "kubernetes.storage-class=shared"
	h := s.handler()
	m := s.spec("/db", withVolume, shared, "engine.constraint=kubernetes.io/hostname=node2")
	s.converge(m, target.Up)

	giveUp := func() {}
	if s.bed != nil {
		giveUp = s.bed.LoseNode(s)
	}

	state := func() any {
		seen, err := h.Observe(s.Context(), m)
		return fmt.Sprint(seen.Phase, ", ", seen.Waiting, err)
	}

	s.awaitContains("creating, waiting for the node node2, which does not answer", state)
	s.must(h.Destroy(s.Context(), m))
	s.awaitContains("deleting, waiting for the node node2", state)

	next := s.spec("/db", withVolume, shared)
	next.Key.Gen++
	s.awaitContains("kubectl taint node node2", func() any { return fmt.Sprint(h.Create(s.Context(), next)) })
	s.assertEqual(s.objectKinds(), "[Pod PersistentVolumeClaim]")
	giveUp()
	s.converge(next, target.Up)
}
