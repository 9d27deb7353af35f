package deployment

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/roboconf/workbench/runtime/bus"
)

// convertPKCS12 converts the client certificate from PKCS#12 to PEM, which is what agents read, so that their program needs no reader for
// PKCS#12. Settings with PEM do not change.
func convertPKCS12(s *bus.Settings, passphrase string) error {
	if s.Cert == "" || strings.Contains(s.Cert, "-----BEGIN ") {
		return nil
	}
	key, own, above, err := pkcs12.DecodeChain([]byte(s.Cert), passphrase)
	if err != nil {
		return fmt.Errorf("read the certificate of the client, which is neither PEM nor a PKCS#12 file that ROBOCONF_BROKER_KEY_PASSWORD opens: %w", err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return fmt.Errorf("read the key of the client: %w", err)
	}
	var text strings.Builder
	for _, c := range append([]*x509.Certificate{own}, above...) {
		text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
	}
	s.Cert, s.Key = text.String(), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	return nil
}
