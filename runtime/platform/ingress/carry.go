package ingress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
)

// KeyPair is the certificate of a name with its private key, both in the format PEM.
type KeyPair struct {
	Name        string `json:"name"`
	Certificate []byte `json:"certificate"`
	Key         []byte `json:"key"`
}

// EncodeKeyPair returns a certificate and its key as separate texts, also if they were read from one file.
func EncodeKeyPair(name string, c tls.Certificate) (KeyPair, error) {
	key, err := x509.MarshalPKCS8PrivateKey(c.PrivateKey)
	if err != nil {
		return KeyPair{}, err
	}

	pair := KeyPair{Name: name, Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})}
	for _, link := range c.Certificate {
		pair.Certificate = append(pair.Certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: link})...)
	}

	return pair, nil
}

// CertificateCarrier is a Site whose certificates can follow its environment to another place. No authority issues a
// certificate for that place before the DNS records point there.
type CertificateCarrier interface {
	// ExportCertificates returns the certificate of each name that has one.
	ExportCertificates(ctx context.Context, s Settings) ([]KeyPair, error)
	// ImportCertificates stores certificates for the next Serve, which uses them until they are renewed. It replaces no
	// valid certificate.
	ImportCertificates(ctx context.Context, s Settings, pairs []KeyPair) error
}

// Addresser is a Site that visitors do not reach at the address of its manager's host.
type Addresser interface {
	// PublicAddresses returns the addresses or host names for the DNS records of the site, as far as they are known.
	PublicAddresses(ctx context.Context) ([]string, error)
}
