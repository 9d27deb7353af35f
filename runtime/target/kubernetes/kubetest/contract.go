package kubetest

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

const (
	withPort   = "machine.ports=8080:80"
	withVolume = "machine.volumes=data:/data"
)

func nameOf(m target.Spec) string { return m.Key.Name(52) }

// serviceNameOf returns the name of the Service of a machine.
func serviceNameOf(m target.Spec) string { return m.Key.App + "-" + m.Key.Scope[1:] }

// markingHandler marks the requests of Destroy in recordings, because the contract runs Destroy at the same time as
// Create.
type markingHandler struct{ *kubernetes.Handler }

func (m markingHandler) Destroy(ctx context.Context, s target.Spec) error {
	return m.Handler.Destroy(context.WithValue(ctx, callerKey{}, "destroy"), s)
}

// runContract runs the contract of package targettest, with a namespace for each part.
func (suite Suite) runContract(top *testing.T) {
	targettest.Run(top, func(t *testing.T) targettest.Fixture {
		if t == top { // this call only determines which parts apply
			return (&sandbox{}).fixture(suite.Dir)
		}
		t.Parallel()
		return suite.newSandbox(t).fixture(suite.Dir)
	})
}

// fixture returns the fixture that runs the contract tests of handlers in the sandbox.
func (s *sandbox) fixture(sources string) targettest.Fixture {
	return targettest.Fixture{
		New:        func(*testing.T) target.Handler { return markingHandler{s.handler()} },
		Properties: s.properties(), // The Service of a port outlives its machine; see testReleasedAddress.
		KeptVolume: s.properties(withVolume),
		Options:    s.options(),
		Sources:    sources,
		Domain:     "contract",
		Dying:      s.dieAtRequest,
		Failures:   s.errorSetups(),
		Left:       func(*testing.T) []string { return s.objectKinds() },
		UserData: func(_ *testing.T, m target.Machine) string {
			text := s.shell(target.Spec{Key: m.Key, Properties: s.properties()}, "cat "+cluster.SettingsFile)
			given, _, _ := strings.Cut(text, "\nagent.ends-with-machine")
			return given
		},
		Blind: func(*testing.T) (map[string]string, func()) { return nil, s.disconnect() },
		Stop: func(_ *testing.T, m target.Spec) {
			s.adminRequest("PATCH", "/statefulsets/"+nameOf(m), `{"spec": {"replicas": 0}}`)
			s.awaitContains("StatefulSet Secret", func() any { return s.objectKinds() })
		},
		DropFilters: func(*testing.T) {
			s.intercept = func(r *http.Request, next roundTrip) (*http.Response, error) {
				return next(withParameter(r, "labelSelector", ""))
			}
		},
	}
}

// withParameter changes a parameter, if the request has it.
func withParameter(r *http.Request, name, value string) *http.Request {
	if query := r.URL.Query(); query.Has(name) {
		query.Set(name, value)
		r = r.Clone(r.Context())
		r.URL.RawQuery = query.Encode()
	}
	return r
}

func (s *sandbox) disconnect() (undo func()) {
	s.intercept = func(*http.Request, roundTrip) (*http.Response, error) { return nil, errors.New("no route to host") }
	return func() { s.intercept = nil }
}

func isWrite(r *http.Request) bool { return r.Method != http.MethodGet }

// dieAtRequest runs an operation with a handler that dies at its n-th request. It is the Dying function of the fixture.
func (s *sandbox) dieAtRequest(t *testing.T, n int, op targettest.Op, m target.Spec) bool {
	var onward roundTrip
	mortal := &http.Client{Transport: roundTrip(func(r *http.Request) (*http.Response, error) { return onward(r) })}
	s.intercept = func(r *http.Request, next roundTrip) (*http.Response, error) {
		onward = next
		return mortal.Transport.RoundTrip(r)
	}

	defer func() { s.intercept = nil }()

	return targettest.DoUntilRequest(t, s.handler(), mortal, isWrite, n, op, m)
}

// errorSetups returns, for each class of error, a function that provokes it.
func (s *sandbox) errorSetups() map[target.Class]func(*testing.T) (map[string]string, func()) {
	as := func(who string, more ...string) func(*testing.T) (map[string]string, func()) {
		return func(*testing.T) (map[string]string, func()) {
			s.login(who)
			return s.properties(more...), func() { s.login(user) }
		}
	}

	return map[target.Class]func(*testing.T) (map[string]string, func()){
		target.Credentials: as(expired),
		target.NotFound:    as(admin, "kubernetes.namespace=missing"),
		target.Invalid:     as(user, "engine.label.team="+strings.Repeat("a", 64)),
		target.Unavailable: func(*testing.T) (map[string]string, func()) { return nil, s.disconnect() },
		target.Quota: func(*testing.T) (map[string]string, func()) {
			s.createQuota("none", "hard: {secrets: 0}")
			return nil, func() { s.adminRequest("DELETE", "/resourcequotas/none", "") }
		},
	}
}
