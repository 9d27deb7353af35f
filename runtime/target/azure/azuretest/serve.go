package azuretest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func serviceHosts() []string { return []string{LoginHost, managerHost, priceHost, blobHost} }

// Serve lets other programs reach the fake until the test is over, and makes its clock advance automatically. It
// returns the environment variables for those programs, as NAME=value. They set a local proxy that leads only to the
// fake, its certificate, and a PATH with [CLI].
func (c *Cloud) Serve(t testing.TB) []string {
	t.Helper()

	c.mu.Lock()
	c.realTime = time.Now()
	c.mu.Unlock()

	file := filepath.Join(t.TempDir(), "azure.pem")
	services := httptest.NewUnstartedServer(http.HandlerFunc(c.serveHTTP))
	services.TLS = &tls.Config{Certificates: []tls.Certificate{writeCertificate(t, file)}, MinVersion: tls.VersionTLS12}
	services.StartTLS()

	proxy := httptest.NewServer(proxyTo(services.Listener.Addr().String()))
	t.Cleanup(func() {
		proxy.Close()
		services.Close()
		c.booting.Wait()

		c.mu.Lock()
		defer c.mu.Unlock()

		if err := errors.Join(c.failures...); err != nil {
			t.Errorf("the machines of the fake: %v", err)
		}
	})

	return []string{
		"HTTPS_PROXY=" + proxy.URL, "https_proxy=" + proxy.URL, "NO_PROXY=", "no_proxy=", "SSL_CERT_FILE=" + file,
		"PATH=" + CLI(t) + string(os.PathListSeparator) + os.Getenv("PATH"),
	}
}

func (c *Cloud) serveHTTP(w http.ResponseWriter, r *http.Request) {
	r.URL.Scheme = "https"
	r.URL.Host = r.Host

	answer, err := c.Do(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer answer.Body.Close()

	maps.Copy(w.Header(), answer.Header)
	w.WriteHeader(answer.StatusCode)
	_, _ = io.Copy(w, answer.Body) // the client may be gone
}

// proxyTo returns a proxy that connects the hosts of Azure to one address, and refuses all other hosts.
func proxyTo(to string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || !slices.Contains(serviceHosts(), r.URL.Hostname()) {
			http.Error(w, "only the fake of Azure is behind this proxy", http.StatusForbidden)
			return
		}

		server, err := new(net.Dialer).DialContext(r.Context(), "tcp", to)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer server.Close()

		client, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer client.Close()

		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n") // a lost connection ends the copies too

		go func() {
			_, _ = io.Copy(server, buffered)
			_ = server.Close()
		}()

		_, _ = io.Copy(client, server)
	}
}

// writeCertificate returns a self-signed certificate for the hosts, and writes it to a file.
func writeCertificate(t testing.TB, file string) tls.Certificate {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	about := &x509.Certificate{
		DNSNames:  serviceHosts(),
		NotBefore: time.Now().Add(-time.Hour),
		NotAfter:  time.Now().AddDate(0, 0, 1),
	}

	der, err := x509.CreateCertificate(rand.Reader, about, about, key.Public(), key)
	if err == nil {
		err = os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600)
	}

	if err != nil {
		t.Fatal(err)
	}

	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

// cliScript stands in for the az commands that the SDK and the handler run.
const cliScript = `#!/bin/sh
here=${0%/*}
echo "$*" >>"$here/calls"
if [ -e "$here/logged-out" ]; then
	echo "Please run 'az login' to setup account." >&2
	[ "$1 $2" = "account list" ] || exit 1
	echo '[]'
	exit
fi
case "$1 $2 $3" in
"account get-access-token "*) echo '{"accessToken": "` + accessToken + `", "expires_on": 4102444800}' ;;
"account list "*) echo '[
	{"cloudName": "AzureCloud", "id": "00000000-0000-0000-0000-000000000002", "name": "Archive",
		"state": "Enabled", "tenantId": "other", "isDefault": false},
	{"cloudName": "AzureCloud", "id": "` + Subscription + `", "name": "Development",
		"state": "Enabled", "tenantId": "` + Tenant + `", "isDefault": true}]' ;;
"config get defaults.location")
	[ -n "$AZURE_DEFAULTS_LOCATION" ] || { echo "ERROR: Configuration 'defaults.location' is not set." >&2; exit 1; }
	echo "{\"name\": \"location\", \"value\": \"$AZURE_DEFAULTS_LOCATION\"}" ;;
"logout "*) : >"$here/logged-out" ;;
*) echo "ERROR: '$*' is not known" >&2; exit 2 ;;
esac
`

// CLI returns a folder with a stand-in for the program az, in which the account is logged in until "az logout". The
// file "calls" in it gets a line with the arguments of each run.
func CLI(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "az"), []byte(cliScript), 0o700); err != nil { //nolint:gosec // a program
		t.Fatal(err)
	}
	return dir
}
