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
	"strings"
	"testing"
	"time"

	azcloud "github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/resourcemanager/compute/armcompute/v7"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// handler returns a handler for the service behind a transport. Nothing may open a connection.
func handler(t *testing.T, to policy.Transporter) *Handler {
	t.Helper()
	h := New(func(_ context.Context, _, address string) (net.Conn, error) {
		t.Errorf("a connection to %s is opened", address)
		return nil, errors.New("tests open no connection")
	})
	h.transport, h.cloud = to, services(loginHost, serviceHost)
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
		keySubscription: subscription, keyLocation: "westeurope", keySize: "Standard_B2s", keyImage: "debian:debian-12:12:latest",
		keyTenant: "tenant", keyClient: "client", keySecret: "a secret of the account",
	}
	for i := 0; i < len(more); i += 2 {
		p[more[i]] = more[i+1]
	}
	return p
}

// options move the clock of the world instead of waiting.
func (w *world) options() target.Options {
	return target.Options{
		Now: func() time.Time {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.now
		},
		Pause: func(ctx context.Context, d time.Duration) error {
			w.wait(d)
			return ctx.Err()
		},
		Chance: func() float64 { return 0 },
	}
}

func TestContract(t *testing.T) {
	targettest.Run(t, func(*testing.T) targettest.Fixture {
		w := newWorld()
		return targettest.Fixture{
			New:        func(t *testing.T) target.Handler { return handler(t, w) },
			Properties: properties(keyVolumes, "data", "azure.delete-volume-on-termination.data", "true"),
			Options:    w.options(), UserData: w.userData, Left: w.left, Sources: ".",
			Blind: func(*testing.T) (map[string]string, func()) {
				return nil, w.refusing(func(*http.Request) (*http.Response, error) {
					return nil, &net.OpError{Op: "dial", Err: errors.New("the network is unreachable")}
				})
			},
			Failures: w.failures(), KeptVolume: properties(keyVolumes, "data"),
			Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
				return w.dying(t, n, func(h *Handler) error { return targettest.Do(t.Context(), h, op, s) })
			},
			Stop: func(_ *testing.T, s target.Spec) {
				w.mu.Lock()
				defer w.mu.Unlock()
				r, _ := w.find("rbc-lamp", typeMachine, nameOf(s.Key))
				r.power = "deallocated"
			},
		}
	})
}

// userData returns what cloud-init reads on the machine.
func (w *world) userData(t *testing.T, m target.Machine) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	vm := w.all[strings.ToLower(m.ID)].body.(armcompute.VirtualMachine)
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

// left returns all resources but the group of the application with its network. They stay, see Leftovers.
func (w *world) left(*testing.T) (list []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.all {
		if r.kind != typeGroup && r.kind != typeNetwork {
			list = append(list, r.id+" "+r.state)
		}
	}
	return list
}

// refusing answers all requests until the result is called.
func (w *world) refusing(with func(*http.Request) (*http.Response, error)) (undo func()) {
	set := func(f func(*http.Request) (*http.Response, error)) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.refuse = f
	}
	set(with)
	return func() { set(nil) }
}

// dying runs something in a goroutine that ends before its n-th change, as a killed process does.
func (w *world) dying(t *testing.T, n int, do func(h *Handler) error) bool {
	died := make(chan bool, 1)
	go func() {
		ended := false
		defer func() { died <- !ended }()
		changes := 0
		h := handler(t, transport(func(r *http.Request) (*http.Response, error) {
			if r.Method != http.MethodGet && r.URL.Host != loginHost {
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
func (w *world) failures() map[target.Class]func(*testing.T) (map[string]string, func()) {
	all := map[target.Class]func(*testing.T) (map[string]string, func()){}
	for class, a := range map[target.Class]struct {
		status        int
		code, message string
	}{
		target.Credentials: {http.StatusForbidden, "AuthorizationFailed", "The client does not have authorization to perform the action."},
		target.Quota:       {http.StatusBadRequest, "PublicIPCountLimitReached", "Cannot create more than 3 public IP addresses for this subscription in this region."},
		target.NotFound:    {http.StatusNotFound, "SubscriptionNotFound", "The subscription could not be found."},
		target.Conflict:    {http.StatusConflict, "ResourceGroupBeingDeleted", "The resource group is in deprovisioning state."},
		target.Invalid:     {http.StatusBadRequest, "LocationNotAvailableForResourceGroup", "The provided location is not available."},
		target.Throttled:   {http.StatusTooManyRequests, "TooManyRequests", "The request is being throttled."},
		target.Unavailable: {http.StatusServiceUnavailable, "ServerTimeout", "The request timed out. Please try again."},
	} {
		all[class] = func(*testing.T) (map[string]string, func()) {
			return nil, w.refusing(func(r *http.Request) (*http.Response, error) {
				if r.URL.Host == loginHost {
					return nil, nil
				}
				return answer(r, a.status, a.code, a.message), nil
			})
		}
	}
	return all
}
