package web

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// certificate is a TLS certificate that is loaded from files. The files are read again once a minute, so that a renewal
// needs no restart.
type certificate struct {
	file, keyFile string

	mu     sync.Mutex
	pair   *tls.Certificate
	readAt time.Time
}

func loadCertificate(file, keyFile string) (*certificate, error) {
	pair, err := tls.LoadX509KeyPair(file, keyFile)
	if err != nil {
		return nil, i18n.Errorf("read the certificate %s and its key %s: %w", file, keyFile, err)
	}
	return &certificate{file: file, keyFile: keyFile, pair: &pair, readAt: time.Now()}, nil
}

// current returns the certificate, after reloading it if a minute has passed. If reloading fails, the previous
// certificate is kept.
func (c *certificate) current() *tls.Certificate {
	c.mu.Lock()
	defer c.mu.Unlock()

	if time.Since(c.readAt) >= time.Minute {
		if pair, err := tls.LoadX509KeyPair(c.file, c.keyFile); err == nil { // otherwise a renewal is half done
			c.pair = &pair
		}
		c.readAt = time.Now()
	}

	return c.pair
}

// coversHost reports whether the certificate is valid for host. c may be nil.
func (c *certificate) coversHost(host string) bool {
	return c != nil && c.current().Leaf.VerifyHostname(host) == nil
}

// ensureSelfSigned returns the self-signed certificate in file, and creates it if necessary. Clients pin the
// certificate, so it is only replaced if it has expired or does not cover host. It is not a certificate authority, so
// trusting it vouches for no other name.
func ensureSelfSigned(file, host string) (*certificate, error) {
	if c, _ := loadCertificate(file, file); c.coversHost(host) && time.Now().Before(c.pair.Leaf.NotAfter) {
		return c, nil
	}

	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Roboconf manager"},
		NotBefore:             time.Now().AddDate(0, 0, -1),
		NotAfter:              time.Now().AddDate(10, 0, 0),
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
		DNSNames:              []string{"localhost"},
		IPAddresses:           []net.IP{{127, 0, 0, 1}},
	}

	if ip := net.ParseIP(host); ip != nil {
		template.IPAddresses = append(template.IPAddresses, ip)
	} else {
		template.DNSNames = append(template.DNSNames, host)
	}

	text, err := selfSign(template)
	if err == nil {
		err = atomicfile.Write(file, text, 0o600)
	}

	if err != nil {
		return nil, i18n.Errorf("make a certificate for %s: %w", host, err)
	}

	return loadCertificate(file, file)
}

// selfSign generates a key, signs the certificate template with it, and returns both in PEM format.
func selfSign(template *x509.Certificate) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}

	private, err := x509.MarshalPKCS8PrivateKey(key)
	return append(certificatePEM(der), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), err
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
