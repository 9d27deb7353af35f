package join

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

const (
	authorityFile = "authority.pem" // the certificate, then the key
	// authorityLifetime is how long the authority is valid. It is long, because existing machines cannot learn a new
	// authority.
	authorityLifetime = 20 * 365 * 24 * time.Hour
	// machineDomain is the DNS domain of the server names with which machines identify themselves. It only exists in
	// certificates.
	machineDomain = ".machine.roboconf"
)

// authority is the certificate authority that signs the certificate of the server. Machines get its certificate with
// their user data.
type authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pem  string // the certificate
}

// openAuthority reads the authority in a folder, and creates one if there is none.
func openAuthority(dir string) (*authority, error) {
	file := filepath.Join(dir, authorityFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		if text, err = generateAuthority(); err == nil {
			err = atomicfile.Write(file, text, 0o600)
		}
	}

	if err != nil {
		return nil, i18n.Errorf("open the certificate authority: %w", err)
	}

	first, rest := pem.Decode(text)
	second, _ := pem.Decode(rest)
	if first == nil || second == nil {
		return nil, i18n.Errorf("open the certificate authority: %s is damaged; its machines would not trust another one",
			file)
	}

	cert, err := x509.ParseCertificate(first.Bytes)
	if err != nil {
		return nil, i18n.Errorf("open the certificate authority: %w", err)
	}

	key, err := x509.ParseECPrivateKey(second.Bytes)
	if err != nil {
		return nil, i18n.Errorf("open the certificate authority: %w", err)
	}

	return &authority{cert, key, string(pem.EncodeToMemory(first))}, nil
}

// generateAuthority returns the certificate and the key of a new authority, in PEM format.
func generateAuthority() ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	about := certificateTemplate("Roboconf manager", authorityLifetime)
	about.IsCA = true
	about.BasicConstraintsValid = true
	about.KeyUsage = x509.KeyUsageCertSign

	cert, err := x509.CreateCertificate(rand.Reader, about, about, key.Public(), key)
	if err != nil {
		return nil, err
	}

	private, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, err
	}

	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: private})...), nil
}

// certificateTemplate returns an unsigned certificate with a random serial number.
func certificateTemplate(name string, lifetime time.Duration) *x509.Certificate {
	number, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)) // never fails
	return &x509.Certificate{
		SerialNumber: number,
		Subject:      pkix.Name{CommonName: name},
		// The clock of a new machine may be wrong.
		NotBefore: time.Now().Add(-24 * time.Hour),
		NotAfter:  time.Now().Add(lifetime),
	}
}

// issueServerCertificate returns a new certificate that is valid for the host of the server and for the names of
// machines.
func (a *authority) issueServerCertificate(host string) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}

	about := certificateTemplate(host, authorityLifetime)
	about.KeyUsage = x509.KeyUsageDigitalSignature
	about.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}

	about.DNSNames = []string{"*" + machineDomain}
	if ip := net.ParseIP(host); ip != nil {
		about.IPAddresses = []net.IP{ip}
	} else {
		about.DNSNames = append(about.DNSNames, host)
	}

	cert, err := x509.CreateCertificate(rand.Reader, about, a.cert, key.Public(), a.key)
	return tls.Certificate{Certificate: [][]byte{cert}, PrivateKey: key}, err
}
