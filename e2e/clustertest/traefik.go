//go:build linux

package clustertest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Certificate is a self-signed certificate for the names below example.org, with its key, in PEM.
type Certificate struct{ Chain, Key []byte }

// NewCertificate returns a certificate that is valid for 90 days.
func NewCertificate(t testing.TB) Certificate {
	t.Helper()

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)

	template := &x509.Certificate{
		DNSNames:  []string{"*.example.org"},
		NotBefore: time.Now().Add(-time.Hour),
		NotAfter:  time.Now().Add(90 * 24 * time.Hour),
	}
	chain, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)

	private, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)

	return Certificate{
		Chain: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: chain}),
		Key:   pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}),
	}
}

// AddTLSSecret stores a certificate in a namespace.
func (k *Kubernetes) AddTLSSecret(t testing.TB, namespace, name string, c Certificate) {
	t.Helper()

	encode := base64.StdEncoding.EncodeToString
	k.Do(t, "POST", "/api/v1/namespaces/"+namespace+"/secrets", fmt.Sprintf(
		"{metadata: {name: %s}, type: kubernetes.io/tls, data: {tls.crt: %q, tls.key: %q}}",
		name, encode(c.Chain), encode(c.Key)))
}

// TraefikNetwork is the overlay network of StartTraefik.
const TraefikNetwork = "traefik-public"

// StartTraefik runs Traefik as a service on the manager node until the end of the test, with a certificate. It has
// Traefik's default interval of polling, and opens ports 80 and 443 of that node.
func (s *Swarm) StartTraefik(t testing.TB, c Certificate) {
	t.Helper()

	dir := t.TempDir()
	mustRun(t, exec.Command("cp", e2e.Traefik.Require(t), dir))

	for name, text := range map[string]string{
		"Dockerfile":   "FROM " + cluster.StockImage + "\nCOPY . /\nENTRYPOINT [\"/traefik\"]\n",
		"dynamic.yaml": "tls: {certificates: [{certFile: /tls.crt, keyFile: /tls.key}]}\n",
		"tls.crt":      string(c.Chain),
		"tls.key":      string(c.Key),
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}

	manager := s.Nodes[0]
	s.Docker(t, manager, "pull", cluster.StockImage)
	s.Docker(t, manager, "build", "--tag", "traefik:bed", dir)
	s.Docker(t, manager, "network", "create", "--driver", "overlay", TraefikNetwork)
	t.Cleanup(func() { s.Run(t, manager, "docker service rm traefik; docker network rm "+TraefikNetwork) })

	s.Docker(t, manager, "service", "create", "--quiet", "--name", "traefik", "--no-resolve-image",
		"--constraint", "node.role == manager", "--network", TraefikNetwork, "--endpoint-mode", "dnsrr",
		"--mount", "type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock",
		"--publish", "mode=host,published=80,target=80", "--publish", "mode=host,published=443,target=443",
		"traefik:bed", "--global.checknewversion=false", "--global.sendanonymoususage=false",
		"--providers.swarm.exposedbydefault=false", "--providers.file.filename=/dynamic.yaml",
		"--entrypoints.web.address=:80", "--entrypoints.websecure.address=:443")
}
