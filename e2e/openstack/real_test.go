//go:build e2e && soak

package openstack_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gophercloud/gophercloud/v2"
	sdk "github.com/gophercloud/gophercloud/v2/openstack"
	"github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/volumes"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/servers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/floatingips"
	"github.com/gophercloud/gophercloud/v2/pagination"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// TestRealServices holds the real services against the same contract as the fake. tools/openstack/run.sh starts them.
func TestRealServices(t *testing.T) {
	keystone := keystoneOf(t)
	fixed := map[string]string{
		"openstack.keystone-url":                      keystone,
		"openstack.tenant-name":                       "demo",
		"openstack.user":                              "demo",
		"openstack.password":                          openstacktest.Password,
		"openstack.image-name":                        openstacktest.Image,
		"openstack.flavor-name":                       "small",
		"openstack.security-group":                    "default",
		"openstack.key-pair":                          "my-key",
		"openstack.server-group":                      "together",
		"openstack.floating-ip-pool":                  "public",
		"openstack.floating-ip-allocate":              "true",
		"openstack.use-block-storage":                 "data",
		"openstack.delete-volume-on-termination.data": "true",
	}

	changed := func(key, value string) func(t *testing.T) (map[string]string, func()) {
		return func(*testing.T) (map[string]string, func()) {
			p := maps.Clone(fixed)
			p[key] = value
			return p, func() {}
		}
	}

	targettest.Run(t, func(t *testing.T) targettest.Fixture {
		return targettest.Fixture{
			New:        func(t *testing.T) target.Handler { return newHandler(t) },
			Properties: fixed, Options: options(), Sources: testenv.Path(t, "runtime", "target", "openstack"),
			UserData: func(t *testing.T, m target.Machine) string {
				admin := projectOf(t, "demo", "admin") // others do not see them
				s, err := servers.Get(t.Context(), admin.compute, m.ID).Extract()
				if err != nil || s == nil || s.Userdata == nil {
					t.Fatalf("no user data: %+v, %v", s, err)
				}

				text, err := base64.StdEncoding.DecodeString(*s.Userdata)
				if err != nil {
					t.Error(err)
				}

				return string(text)
			},
			Left:  func(t *testing.T) []string { return leftIn(t, projectOf(t, "demo", "demo")) },
			Blind: changed("openstack.keystone-url", "http://127.0.0.1:9/v3"),
			Failures: map[target.Class]func(t *testing.T) (map[string]string, func()){
				target.Credentials: changed("openstack.password", "wrong"),
				target.NotFound:    changed("openstack.image-name", "windows"),
				target.Invalid:     changed("openstack.key-pair", "other"),
				target.Quota:       changed("openstack.flavor-name", "huge"),
			},
			Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
				h := newHandler(t)
				return targettest.DoUntilRequest(t, h, h.Client(), changes, n, op, s)
			},
			Stop: func(t *testing.T, s target.Spec) {
				compute := projectOf(t, "demo", "demo").compute
				m, err := newHandler(t).Observe(t.Context(), s)
				if err == nil {
					err = servers.Stop(t.Context(), compute, m.ID).ExtractErr()
				}

				if err != nil {
					t.Fatal(err)
				}

				wait.Until(t, "the server to stop", func() error {
					server, err := servers.Get(t.Context(), compute, m.ID).Extract()
					if err != nil {
						return wait.Stop(err)
					}
					if server.Status != "SHUTOFF" {
						return fmt.Errorf("it is %s", server.Status)
					}

					return nil
				})
			},
		}
	})
}

func keystoneOf(t *testing.T) string {
	t.Helper()
	keystone := os.Getenv("ROBOCONF_OPENSTACK")
	if keystone == "" {
		testenv.Missing(t, "openstack", errors.New("make test-openstack starts its services"))
	}
	return keystone
}

func options() target.Options {
	limits := target.DefaultLimits()
	limits.First = 200 * time.Millisecond
	limits.Longest = time.Second
	limits.Unknown = time.Minute
	return target.Options{Limits: limits}
}

func newHandler(t *testing.T) *openstack.Handler {
	h := openstack.New(targettest.Loopback(t))
	t.Cleanup(h.Client().CloseIdleConnections)
	return h
}

// changes reports whether a request changes something in the cloud.
func changes(r *http.Request) bool {
	return r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "/auth/tokens")
}

// project has the services with which the test looks at a project, without the handler.
type project struct{ compute, network, storage *gophercloud.ServiceClient }

func projectOf(t *testing.T, name, user string) (p project) {
	t.Helper()

	provider, err := sdk.NewClient(keystoneOf(t))
	if err != nil {
		t.Fatal(err)
	}

	provider.HTTPClient = *newHandler(t).Client()

	account := gophercloud.AuthOptions{
		TenantName: name, Username: user, Password: openstacktest.Password, DomainName: "Default",
	}
	var at gophercloud.EndpointOpts
	if err := sdk.AuthenticateV3(t.Context(), provider, &account, at); err != nil {
		t.Fatal(err)
	}

	var errs [3]error
	p.compute, errs[0] = sdk.NewComputeV2(provider, at)
	p.network, errs[1] = sdk.NewNetworkV2(provider, at)
	p.storage, errs[2] = sdk.NewBlockStorageV3(provider, at)
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}

	p.compute.Microversion = "2.79" // user data are shown since 2.3
	return p
}

// leftIn names everything in a project.
func leftIn(t *testing.T, p project) (left []string) {
	t.Helper()

	for _, s := range all(t, servers.List(p.compute, nil), servers.ExtractServers) {
		left = append(left, "server "+s.Name+" "+s.Status)
	}

	for _, a := range all(t, floatingips.List(p.network, floatingips.ListOpts{}), floatingips.ExtractFloatingIPs) {
		left = append(left, "address "+a.FloatingIP)
	}

	for _, v := range all(t, volumes.List(p.storage, volumes.ListOpts{}), volumes.ExtractVolumes) {
		left = append(left, "volume "+v.Name+" "+v.Status)
	}

	return left
}

// all returns the entries of all pages.
func all[T any](t *testing.T, pages pagination.Pager, extract func(pagination.Page) ([]T, error)) (list []T) {
	t.Helper()

	page, err := pages.AllPages(t.Context())
	if err == nil {
		list, err = extract(page)
	}

	if err != nil {
		t.Fatal(err)
	}

	return list
}
