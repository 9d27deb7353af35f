//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Gateway is the address by which nodes and containers reach the outer network.
const Gateway = "10.77.0.1"

// IngressAddress is the address of Traefik in a Kubernetes bed. In a bed, the names below example.org resolve to it.
const IngressAddress = "10.77.0.2"

// openInNamespace calls open in the network namespace that namespaceFile refers to. The resulting socket stays in that
// namespace, whichever thread uses it.
func openInNamespace[S any](namespaceFile string, open func() (S, error)) (socket S, err error) {
	bed, err := os.Open(namespaceFile)
	if err != nil {
		return socket, err
	}
	defer bed.Close()

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	host, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return socket, err
	}
	defer host.Close()

	if err := unix.Setns(int(bed.Fd()), unix.CLONE_NEWNET); err != nil {
		return socket, fmt.Errorf("enter the network of the bed: %w", err)
	}

	socket, err = open()
	if err := unix.Setns(int(host.Fd()), unix.CLONE_NEWNET); err != nil {
		panic(fmt.Errorf("leave the network of the bed: %w", err)) // Other goroutines would run in it.
	}

	return socket, err
}

// DialContext connects from the outer network to an IP address and a port.
func (b *Bed) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	// A fallback connection would be dialed in another thread, and therefore from the host's network.
	dialer := net.Dialer{FallbackDelay: -1}
	return openInNamespace(b.namespaceFile, func() (net.Conn, error) {
		return dialer.DialContext(ctx, network, address)
	})
}

// Listen listens on a TCP address of the outer network, such as Gateway+":0".
func (b *Bed) Listen(address string) (net.Listener, error) {
	return openInNamespace(b.namespaceFile, func() (net.Listener, error) { return net.Listen("tcp", address) })
}

// HTTPClient returns a client in the outer network. Each request has its own connection.
func (b *Bed) HTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: b.DialContext, DisableKeepAlives: true}}
}

// Cut disconnects a node from the network until Reconnect or the end of the test. The node's processes keep running,
// and still have access to the shared folders.
func (b *Bed) Cut(t testing.TB, n Node) {
	t.Helper()
	t.Cleanup(func() { b.Reconnect(t, n) })
	mustRun(t, b.Command(uncanceledContext(t), "ip", "link", "set", n.Name, "down"))
}

// Reconnect undoes Cut.
func (b *Bed) Reconnect(t testing.TB, n Node) {
	t.Helper()
	mustRun(t, b.Command(uncanceledContext(t), "ip", "link", "set", n.Name, "up"))
}

// startPackageRelay starts a proxy at Gateway for the apt sources of this host. Inside the bed, the names of Debian's
// mirrors resolve to that address. The proxy selects a source by the last element of its path, such as debian-security.
// No other traffic leaves the bed.
func (b *Bed) startPackageRelay(ctx context.Context) error {
	// Without apt, the relay has no source.
	list, _ := exec.CommandContext(ctx, "apt-get", "indextargets",
		"--no-release-info", "--format", "$(REPO_URI)").Output()
	routes := http.NewServeMux()
	seen := map[string]bool{"": true}
	for address := range strings.FieldsSeq(string(list)) {
		source, err := url.Parse(strings.TrimSuffix(address, "/"))
		if err != nil || !strings.HasPrefix(source.Scheme, "http") {
			continue
		}

		if _, name := path.Split(source.EscapedPath()); !seen[name] {
			seen[name] = true
			relay := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(source) }}
			routes.Handle("GET /"+name+"/", http.StripPrefix("/"+name, relay))
		}
	}

	listener, err := b.Listen(Gateway + ":80")
	if err != nil {
		return err
	}

	server := &http.Server{Handler: routes}
	go func() { _ = server.Serve(listener) }() // It stops when the bed is closed.
	b.closers = append(b.closers, server.Close)

	return nil
}

// sendRequest sends a request and returns the body and the header of the response. A status of 300 or above is an
// error.
func sendRequest(client *http.Client, request *http.Request) ([]byte, http.Header, error) {
	answer, err := client.Do(request)
	if err != nil {
		return nil, nil, err
	}
	defer answer.Body.Close()

	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s", request.Method, request.URL.Path, answer.Status, body)
	}

	return body, answer.Header, err
}
