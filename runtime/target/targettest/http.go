package targettest

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// Loopback returns a dial function that only connects to this host. Any other address fails the test before a socket is
// opened.
func Loopback(t testing.TB) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
			t.Errorf("a connection to %s was refused", address)
			return nil, errors.New("tests reach this host only")
		}
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}
}

var errDied = errors.New("the process died")

// crashingTransport simulates a process that dies before it sends a request, or before it receives the response.
type crashingTransport struct {
	http.RoundTripper
	stepsLeft atomic.Int32 // a request and its response are one step each
	isStep    func(*http.Request) bool
}

func (m *crashingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if m.isStep != nil && m.stepsLeft.Load() >= 0 && !m.isStep(r) {
		return m.RoundTripper.RoundTrip(r)
	}
	if m.stepsLeft.Add(-1) < 0 {
		return nil, errDied
	}

	answer, err := m.RoundTripper.RoundTrip(r)
	if m.stepsLeft.Add(-1) < 0 && err == nil {
		_ = answer.Body.Close()
		return nil, errDied
	}

	return answer, err
}

// DoUntilRequest is like [Do], for a handler that uses client. It aborts the operation at its n-th step as if the
// process were killed, so nothing is undone. Each request is a step, and so is its response. isStep selects the
// requests that count, and nil means all.
func DoUntilRequest(
	t *testing.T, h target.Handler, client *http.Client, isStep func(*http.Request) bool, n int, op Op, s target.Spec,
) (died bool) {
	t.Helper()

	m := &crashingTransport{RoundTripper: client.Transport, isStep: isStep}
	m.stepsLeft.Store(int32(n))
	client.Transport = m

	err := Do(t.Context(), h, op, s)
	died = m.stepsLeft.Load() < 0
	if !died && err != nil {
		t.Errorf("%s: %v", op, err)
	}

	return died
}
