package azure

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"runtime"
	"slices"
	"testing"

	azcloud "github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// handler returns a handler for the service behind a transport. Nothing may open a connection.
func handler(t *testing.T, to policy.Transporter) *Handler {
	t.Helper()
	h := New(func(_ context.Context, _, address string) (net.Conn, error) {
		t.Errorf("a connection to %s is opened", address)
		return nil, errors.New("tests open no connection")
	})
	h.transport = to
	return h
}

// services returns the addresses of services on this host.
func services(login, service string) azcloud.Configuration {
	return azcloud.Configuration{
		ActiveDirectoryAuthorityHost: "https://" + login + "/",
		Services: map[azcloud.ServiceName]azcloud.ServiceConfiguration{
			azcloud.ResourceManager: {Endpoint: "https://" + service, Audience: "https://" + service},
		},
	}
}

func properties(more ...string) map[string]string {
	p := map[string]string{
		keySubscription: azuretest.Subscription, keyLocation: "westeurope", keySize: "Standard_B2s",
		keyImage:  "debian:debian-12:12:latest",
		keyTenant: "tenant", keyClient: "client", keySecret: "a secret of the account",
	}

	for i := 0; i < len(more); i += 2 {
		p[more[i]] = more[i+1]
	}

	return p
}

func TestContract(t *testing.T) {
	for _, connect := range []string{"join", target.ConnectSSH} {
		t.Run(connect, func(t *testing.T) {
			targettest.Run(t, func(*testing.T) targettest.Fixture { return fixture(connect) })
		})
	}
}

func fixture(connect string) targettest.Fixture {
	w := azuretest.New()
	f := targettest.Fixture{
		FewCuts: testing.Short(),
		New:     func(t *testing.T) target.Handler { return handler(t, w) },
		Properties: properties(target.ConnectKey, connect,
			keyVolumes, "data", "azure.delete-volume-on-termination.data", "true"),
		KeptVolume: properties(target.ConnectKey, connect, keyVolumes, "data"),
		Options:    w.Options(), Sources: ".", Failures: failures(w),
		UserData: func(t *testing.T, m target.Machine) string { return userData(t, w, m) },
		Left:     func(*testing.T) []string { return left(w) },
		Blind: func(*testing.T) (map[string]string, func()) {
			return nil, w.Intercept(func(*http.Request) (*http.Response, error) {
				return nil, &net.OpError{Op: "dial", Err: errors.New("the network is unreachable")}
			})
		},
		Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
			return dying(t, w, n, func(h *Handler) error { return targettest.Do(t.Context(), h, op, s) })
		},
		Stop: func(t *testing.T, s target.Spec) {
			w.Deallocate(t, azuretest.ID("rbc-lamp", typeMachine, resourceName(s.Key)))
		},
	}

	if connect == target.ConnectSSH {
		f.Left = func(*testing.T) []string { return w.IDs("") }
		f.Open = func(_ *testing.T, m target.Machine) []string { return w.Open(m.ID) }
	}

	return f
}

// userData returns what cloud-init reads on the machine.
func userData(t *testing.T, w *azuretest.Cloud, m target.Machine) string {
	vm := azuretest.Sent[armcompute.VirtualMachine](t, w, m.ID)
	data, err := base64.StdEncoding.DecodeString(*vm.Properties.OSProfile.CustomData)
	if err != nil {
		t.Fatal(err)
	}

	if r, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		if data, err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}

	return string(data)
}

// left returns all resources but groups and networks, which stay until Remove.
func left(w *azuretest.Cloud) []string {
	shared := append(w.IDs(azuretest.Group), w.IDs(typeNetwork)...)
	return slices.DeleteFunc(w.IDs(""), func(id string) bool { return slices.Contains(shared, id) })
}

// dying runs something in a goroutine that ends before its n-th change, as a killed process does.
func dying(t *testing.T, w *azuretest.Cloud, n int, do func(h *Handler) error) bool {
	died := make(chan bool, 1)
	go func() {
		ended := false
		defer func() { died <- !ended }()

		changes := 0
		h := handler(t, transport(func(r *http.Request) (*http.Response, error) {
			if r.Method != http.MethodGet && r.URL.Host != azuretest.LoginHost {
				if changes == n {
					runtime.Goexit()
				}
				changes++
			}
			return w.Do(r)
		}))

		if err := do(h); err != nil {
			t.Errorf("before change %d: %v", n, err)
		}

		ended = true
	}()

	return <-died
}

type transport func(*http.Request) (*http.Response, error)

func (f transport) Do(r *http.Request) (*http.Response, error) { return f(r) }

// failures are answers of the service at a creation.
func failures(w *azuretest.Cloud) map[target.Class]func(*testing.T) (map[string]string, func()) {
	all := map[target.Class]func(*testing.T) (map[string]string, func()){}
	for class, a := range map[target.Class]struct {
		status        int
		code, message string
	}{
		target.Credentials: {
			http.StatusForbidden, "AuthorizationFailed",
			"The client does not have authorization to perform the action.",
		},
		target.Quota: {
			http.StatusBadRequest, "PublicIPCountLimitReached",
			"Cannot create more than 3 public IP addresses for this subscription in this region.",
		},
		target.NotFound: {http.StatusNotFound, "SubscriptionNotFound", "The subscription could not be found."},
		target.Conflict: {
			http.StatusConflict, "ResourceGroupBeingDeleted", "The resource group is in deprovisioning state.",
		},
		target.Invalid: {
			http.StatusBadRequest, "LocationNotAvailableForResourceGroup", "The provided location is not available.",
		},
		target.Throttled: {http.StatusTooManyRequests, "TooManyRequests", "The request is being throttled."},
		target.Unavailable: {
			http.StatusServiceUnavailable, "ServerTimeout", "The request timed out. Please try again.",
		},
	} {
		all[class] = func(*testing.T) (map[string]string, func()) {
			return nil, w.Intercept(func(r *http.Request) (*http.Response, error) {
				if r.URL.Host == azuretest.LoginHost {
					return nil, nil
				}
				return azuretest.Refusal(r, a.status, a.code, a.message), nil
			})
		}
	}

	return all
}
