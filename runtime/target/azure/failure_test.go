package azure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

func spec(properties map[string]string) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: "d", App: "lamp", Scope: "/vm", Gen: 1},
		Properties: properties,
		UserData:   "user data",
	}
}

// TG-113, TG-114
func TestRefusals(t *testing.T) {
	login := func(status int, text string) func(*http.Request) (*http.Response, error) {
		return func(r *http.Request) (*http.Response, error) {
			if !strings.HasSuffix(r.URL.Path, "/token") {
				return nil, nil
			}

			a := azuretest.Refusal(r, status, "", "")
			a.Body = io.NopCloser(strings.NewReader(text))
			return a, nil
		}
	}

	service := func(status int, code, message string, headers ...string) func(*http.Request) (*http.Response, error) {
		return func(r *http.Request) (*http.Response, error) {
			if r.URL.Host == azuretest.LoginHost {
				return nil, nil
			}
			return azuretest.Refusal(r, status, code, message, headers...), nil
		}
	}

	for _, c := range []struct {
		name   string
		answer func(*http.Request) (*http.Response, error)
		class  target.Class
		retry  bool
		wait   time.Duration
		reason string
	}{
		{
			"expired secret",
			login(401, `{"error":"invalid_client","error_description":"AADSTS7000222: The provided client secret `+
				`keys are expired. Trace ID: 1 Correlation ID: 2"}`),
			target.Credentials,
			false,
			0,
			"AADSTS7000222: The provided client secret keys are expired.; check azure.tenant.id",
		},
		{"login service is down", login(503, `{}`), target.Unavailable, true, 0, ""},
		{
			"expired token",
			service(401, "ExpiredAuthenticationToken", "The access token expiry is earlier than now."),
			target.Credentials,
			false,
			0,
			"ExpiredAuthenticationToken: The access token expiry is earlier than now.",
		},
		{
			"throttling",
			service(429, "TooManyRequests", "Try again later.", "Retry-After", "17"),
			target.Throttled,
			true,
			17 * time.Second,
			"TooManyRequests: Try again later.",
		},
		{
			"cores",
			service(409, "OperationNotAllowed",
				"Operation could not be completed as it results in exceeding approved Total Regional Cores quota."),
			target.Quota,
			false,
			0,
			"Total Regional Cores quota.; ask Azure for more",
		},
		{
			"no capacity",
			service(409, "SkuNotAvailable", "The requested size is currently not available."),
			target.Quota,
			false,
			0,
			"choose another azure.vm.size",
		},
		{
			"other operation",
			service(409, "AnotherOperationInProgress", "Another operation on this resource is in progress."),
			target.Conflict,
			true,
			0,
			"in progress",
		},
		{
			"reserved card",
			service(400, "NicReservedForAnotherVm", "Nic(s) in request is reserved for 180 seconds."),
			target.Conflict,
			true,
			0,
			"reserved",
		},
		{
			"unregistered",
			service(409, "MissingSubscriptionRegistration", "The subscription is not registered."),
			target.Invalid,
			false,
			0,
			"az provider register",
		},
		{"proxy", func(r *http.Request) (*http.Response, error) {
			a, err := service(404, "", "")(r)
			if a != nil {
				a.Body = io.NopCloser(strings.NewReader("<html>no such page</html>"))
			}
			return a, err
		}, target.Unavailable, true, 0, "Azure answered 404 Not Found"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := azuretest.New()
			w.Intercept(c.answer)

			m, err := handler(t, w).Observe(t.Context(), spec(properties()))
			var e *target.Error
			if !errors.As(err, &e) || m.Phase != target.Unknown {
				t.Fatalf("%s, %v", m.Phase, err)
			}

			if e.Class != c.class || target.MayRetry(err) != c.retry ||
				e.Wait != c.wait || !strings.Contains(e.Reason(), c.reason) {
				t.Errorf("%s, retry %t, wait %s: %s", e.Class, target.MayRetry(err), e.Wait, e.Reason())
			}

			if strings.Contains(fmt.Sprintf("%v %+v", err, e), "a secret of the account") {
				t.Errorf("the error has the secret: %v", err)
			}
		})
	}
}

// What the SDK refuses before it sends anything is a wrong setting.
func TestWrongTenant(t *testing.T) {
	_, err := handler(t, azuretest.New()).Observe(t.Context(), spec(properties(keyTenant, "my company")))
	if target.ClassOf(err) != target.Invalid {
		t.Errorf("%s: %v", target.ClassOf(err), err)
	}
}

// A real connection, to this host only: to a port that is closed, then to a server that never answers.
func TestNoAnswer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	at := l.Addr().String()
	newHandler := func() *Handler {
		h := New(func(ctx context.Context, network, address string) (net.Conn, error) {
			if address != at {
				t.Errorf("a connection to %s is opened", address)
				return nil, errors.New("only the server of the test may be asked")
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		})

		h.cloud = services(at, at)
		return h
	}

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()

	if m, err := newHandler().Observe(ctx, spec(properties())); m.Phase != target.Unknown || !target.MayRetry(err) {
		t.Errorf("without an answer: %s, %v", m.Phase, err)
	}

	_ = l.Close()

	if m, err := newHandler().Observe(t.Context(), spec(properties())); m.Phase != target.Unknown ||
		target.ClassOf(err) != target.Unavailable {
		t.Errorf("without a server: %s, %s, %v", m.Phase, target.ClassOf(err), err)
	}
}
