//go:build e2e

package ec2_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
	"github.com/roboconf/workbench/runtime/target/ec2"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// The contract of target handlers, held against a service that reads each request with the model of the real one.
func TestContract(t *testing.T) {
	t.Parallel()
	contract(t, "join")
}

func TestContractOverSSH(t *testing.T) {
	t.Parallel()
	contract(t, "ssh")
}

// open returns what the groups of a machine let in from networks.
func (a *account) open(t *testing.T, m target.Machine) (all []string) {
	v := a.View(t)
	i := v.Instances[slices.IndexFunc(v.Instances, func(i ec2test.Instance) bool { return i.InstanceID == m.ID })]
	for _, g := range v.Groups {
		if !slices.Contains(i.SecurityGroups, struct{ GroupID string }{g.GroupID}) {
			continue
		}

		for _, p := range g.IPPermissions {
			for _, from := range p.IPRanges {
				port := cloud.Port{Number: uint16(p.FromPort), Protocol: p.IPProtocol}
				all = append(all, fmt.Sprintf("%s from %s", port, from.CidrIP))
			}
		}
	}

	return all
}

func contract(t *testing.T, connect string) {
	service := ec2test.Start(t, nil)
	targettest.Run(t, func(t *testing.T) targettest.Fixture {
		a := accountOf(t, nil, service)
		var open func(*testing.T, target.Machine) []string
		if connect == "ssh" {
			open = a.open
		}

		properties := a.with("connect", connect,
			"ec2.use-block-storage", "data", "ec2.ebs-delete-on-termination.data", "true")

		during := func(s, after set) func(*testing.T) (map[string]string, func()) {
			return func(t *testing.T) (map[string]string, func()) {
				a.Set(t, s)
				return nil, func() { a.Set(t, after) }
			}
		}

		changed := func(key, value string) func(*testing.T) (map[string]string, func()) {
			return func(*testing.T) (map[string]string, func()) {
				return a.with("connect", connect, key, value), func() {}
			}
		}

		return targettest.Fixture{
			New: func(t *testing.T) target.Handler { return newHandler(t) }, Properties: properties, Options: options(),
			Sources:     testenv.Path(t, "runtime", "target", "ec2"),
			UserData:    func(t *testing.T, m target.Machine) string { return a.userData(t, m.ID) },
			Left:        func(t *testing.T) []string { return a.Left(t) },
			Open:        open,
			KeptVolume:  a.with("connect", connect, "ec2.use-block-storage", "data"),
			DropFilters: func(t *testing.T) { a.Set(t, set{"Unfiltered": true}) },
			Blind:       during(set{"Cut": true}, set{"Cut": false}),
			Failures: map[target.Class]func(*testing.T) (map[string]string, func()){
				target.Credentials: during(set{"Expired": true}, set{"Expired": false}),
				target.Quota:       during(set{"VCPUs": 1}, set{"VCPUs": 32}),
				target.Throttled:   during(set{"Throttled": 1}, set{"Throttled": 0}),
				target.Unavailable: during(set{"Cut": true}, set{"Cut": false}),
				target.NotFound:    changed("ec2.ami", "ami-00000000000000009"),
				target.Invalid:     changed("ec2.instance.type", "huge"),
			},
			Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
				ctx, h, died := mortal(t, n)
				err := targettest.Do(ctx, h, op, s)
				if err != nil && !died() {
					t.Errorf("%s: %v", op, err)
				}

				return died()
			},
			Stop: func(t *testing.T, s target.Spec) {
				if s.ID == "" {
					m, err := newHandler(t).Observe(t.Context(), s)
					if err != nil {
						t.Fatal(err)
					}
					s.ID = m.ID
				}

				a.ChangeInstanceState(t, s.ID, "stopped", "Client.InstanceInitiatedShutdown")
			},
		}
	})
}

var errDied = errors.New("the process died")

// mortal returns a handler whose process dies after some steps: each request is one, and so is its answer.
func mortal(t *testing.T, steps int) (context.Context, *ec2.Handler, func() bool) {
	ctx, die := context.WithCancelCause(t.Context())
	t.Cleanup(func() { die(nil) })

	h := newHandler(t)
	next := h.Client().Transport
	h.Client().Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		steps--
		if steps < 0 {
			die(errDied)
			return nil, errDied
		}

		answer, err := next.RoundTrip(r)
		steps--
		if steps < 0 && err == nil {
			_ = answer.Body.Close()
			die(errDied)
			return nil, errDied
		}

		return answer, err
	})

	return ctx, h, func() bool { return context.Cause(ctx) == errDied }
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// TG-120: whenever the manager dies while it creates a machine with a volume and an address, another one finishes it,
// and nothing is made twice.
func TestCutAnywhere(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	properties := a.with("ec2.use-block-storage", "data",
		"ec2.ebs-delete-on-termination.data", "true", "ec2.elastic.ip", "198.51.100.1")
	for n, died := 0, true; died; n++ {
		s := spec("/vm", properties)
		s.Key.Gen = n
		ctx, h, was := mortal(t, n)
		_, _ = target.Converge(ctx, h, s, target.Up, options()) // its result does not matter
		died = was()

		m, err := target.Converge(t.Context(), newHandler(t), s, target.Up, options())
		if err != nil || m.Address != "198.51.100.1" {
			t.Fatalf("cut %d: %+v, %v", n, m, err)
		}

		if v := a.View(t); len(v.Instances) != 1 || len(v.Volumes) != 2 {
			t.Fatalf("cut %d: %+v", n, v)
		}

		if _, err := target.Converge(t.Context(), newHandler(t), s, target.Gone, options()); err != nil {
			t.Fatalf("cut %d: %v", n, err)
		}

		if left := a.Left(t); left != nil {
			t.Fatalf("cut %d: left %v", n, left)
		}
	}
}

// A service that does not answer is a timeout, not a machine that is gone.
func TestSilence(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Silent": true})
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()

	m, err := newHandler(t).Observe(ctx, spec("/vm", a.properties()))
	if m.Phase != target.Unknown || target.ClassOf(err) != target.Timeout {
		t.Errorf("%s, %v", m.Phase, err)
	}
}
