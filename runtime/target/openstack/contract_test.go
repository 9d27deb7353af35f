package openstack

import (
	"maps"
	"net/http"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

func newHandler(t testing.TB) *Handler {
	h := New(targettest.Loopback(t))
	t.Cleanup(h.client.CloseIdleConnections)
	return h
}

// properties returns those of a machine with everything that is removed with it, and more ones.
func properties(c *openstacktest.Cloud, more map[string]string) map[string]string {
	all := map[string]string{
		keyURL:           c.URL,
		keyProject:       openstacktest.Project,
		keyUser:          openstacktest.User,
		keyPassword:      openstacktest.Password,
		keyImage:         "debian-12",
		keyFlavor:        openstacktest.Flavor,
		keySecurityGroup: "default",
		keyKeyPair:       openstacktest.KeyPair,
		keyNetwork:       openstacktest.Network,
		keyPool:          openstacktest.Pool,
		keyAllocate:      "true",
		keyVolumes:       "data",
		keyVolumeDelete[:len(keyVolumeDelete)-len("<volume>")] + "data": "true",
	}

	maps.Copy(all, more)
	return all
}

// fast are limits for a cloud whose clock is the number of requests.
var fast = target.Options{Limits: target.Limits{
	Creating: time.Minute,
	Stopped:  time.Minute,
	Deleting: time.Minute,
	Missing:  time.Second,
	Unknown:  10 * time.Second,
	Finish:   time.Minute,
	First:    100 * time.Microsecond,
	Longest:  time.Millisecond,
}}

// overSSH returns the properties of a machine whose deployment creates what it needs, and more ones.
func overSSH(c *openstacktest.Cloud, more map[string]string) map[string]string {
	all := properties(c, map[string]string{target.ConnectKey: target.ConnectSSH})
	for _, key := range []string{keySecurityGroup, keyKeyPair, keyNetwork, keyPool, keyAllocate} {
		delete(all, key)
	}

	maps.Copy(all, more)
	return all
}

func TestContract(t *testing.T) { runContract(t, properties) }

func TestContractOverSSH(t *testing.T) { runContract(t, overSSH) }

func runContract(t *testing.T, properties func(*openstacktest.Cloud, map[string]string) map[string]string) {
	targettest.Run(t, func(t *testing.T) targettest.Fixture {
		c := openstacktest.Start(t)
		refuse := func(status int, header map[string]string) func(t *testing.T) (map[string]string, func()) {
			return func(*testing.T) (map[string]string, func()) {
				c.Refuse(func(r *http.Request) *openstacktest.Refusal {
					return &openstacktest.Refusal{Status: status, Text: "a proxy", Header: header}
				})
				return nil, func() { c.Refuse(nil) }
			}
		}

		with := func(key, value string) func(t *testing.T) (map[string]string, func()) {
			return func(*testing.T) (map[string]string, func()) {
				return properties(c, map[string]string{key: value}), func() {}
			}
		}

		f := targettest.Fixture{
			FewCuts:    testing.Short(),
			New:        func(t *testing.T) target.Handler { return newHandler(t) },
			Properties: properties(c, nil), Options: fast, Sources: ".",
			UserData: func(_ *testing.T, m target.Machine) (text string) {
				c.Change(m.ID, func(s *openstacktest.Server) { text = s.UserData })
				return text
			},
			Left:  func(*testing.T) []string { return c.Left() },
			Blind: refuse(http.StatusServiceUnavailable, nil),
			Failures: map[target.Class]func(t *testing.T) (map[string]string, func()){
				target.Credentials: with(keyPassword, "wrong"),
				target.NotFound:    with(keyImage, "windows"),
				target.Invalid:     with(keyKeyPair, "other"),
				target.Conflict:    refuse(http.StatusConflict, nil),
				target.Throttled:   refuse(http.StatusTooManyRequests, map[string]string{"Retry-After": "1"}),
				target.Unavailable: refuse(http.StatusBadGateway, nil),
				target.Timeout:     refuse(http.StatusGatewayTimeout, nil),
				target.Quota: func(*testing.T) (map[string]string, func()) {
					c.SetQuota(0)
					return nil, func() { c.SetQuota(50) }
				},
			},
			KeptVolume:  properties(c, map[string]string{"openstack.delete-volume-on-termination.data": "false"}),
			DropFilters: func(*testing.T) { c.DropFilters() },
			Dying:       dies,
			Stop: func(t *testing.T, s target.Spec) {
				m, err := newHandler(t).Observe(t.Context(), s)
				if err != nil {
					t.Fatal(err)
				}
				c.Change(m.ID, func(s *openstacktest.Server) { s.Status = "SHUTOFF" })
			},
		}

		if target.OverSSH(f.Properties) {
			f.Open = func(_ *testing.T, m target.Machine) []string { return c.Open(m.ID) }
		}

		return f
	})
}

// dies ends an operation at its n-th step, as a killed process would.
func dies(t *testing.T, n int, op targettest.Op, s target.Spec) (died bool) {
	t.Helper()
	h := newHandler(t)
	return targettest.DoUntilRequest(t, h, h.client, nil, n, op, s)
}
