package drivers

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/roboconf/workbench/runtime/deployment/brokers"
)

// messaging.md 15.6: the certificate of a client may be a PKCS#12 file; its passphrase may be a reference (MG-55).
func TestPackedCertificate(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	about := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		Subject:      pkix.Name{CommonName: "client"},
		NotAfter:     time.Now().Add(time.Hour),
	}
	raw, err := x509.CreateCertificate(rand.Reader, about, about, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(raw)
	if err != nil {
		t.Fatal(err)
	}
	packed, err := pkcs12.Modern.Encode(key, cert, nil, "hunter2")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "client.p12")
	if err := os.WriteFile(file, packed, 0o600); err != nil {
		t.Fatal(err)
	}
	address := brokers.Choice("amqps://h?certfile=" + url.QueryEscape(file))
	find := func(string) (string, error) { return "hunter2", nil }

	t.Setenv("ROBOCONF_BROKER_KEY_PASSWORD", "${secret:p12}")
	s, err := All().Resolve(address, find)
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair([]byte(s.Cert), []byte(s.Key))
	if err != nil || pair.Leaf.Subject.CommonName != "client" {
		t.Errorf("it is no pair: %v", err)
	}
	t.Setenv("ROBOCONF_BROKER_KEY_PASSWORD", "wrong")
	if _, err := All().Resolve(address, find); err == nil ||
		!strings.Contains(err.Error(), "ROBOCONF_BROKER_KEY_PASSWORD") {
		t.Errorf("with another passphrase: %v", err)
	}
}
