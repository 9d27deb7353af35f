package front

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/json"
	"slices"
	"time"
)

// challengeProtocol is the protocol with which an authority checks a name on port 443 (RFC 8737).
const challengeProtocol = "acme-tls/1"

func (p *proxy) tlsConfig() *tls.Config {
	return &tls.Config{NextProtos: []string{"h2", "http/1.1", challengeProtocol}, GetCertificate: p.getCertificate}
}

// getCertificate returns the certificate for a handshake. It returns nil for a name without a certificate, which
// crypto/tls reports as an unrecognized name.
func (p *proxy) getCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	_, host := findSite(p.currentSites(), hello.ServerName)

	if slices.Contains(hello.SupportedProtos, challengeProtocol) {
		return challengeCertificate(host.Name, p.keyAuthorization(host))
	}

	c := p.loadPair(host.Pair)
	if c == nil || time.Now().After(c.Leaf.NotAfter) {
		c = cmp.Or(p.loadPair(host.Former), c)
	}

	return c, nil
}

// loadedPair is a parsed certificate, together with the content of the files that it was parsed from.
type loadedPair struct {
	text   string
	parsed *tls.Certificate
}

// loadPair returns the certificate from the last valid content of the files, or nil if there is none. The files can be
// invalid for a moment, because Caddy writes a renewed certificate in place.
func (p *proxy) loadPair(files Pair) *tls.Certificate {
	stored, _ := p.pairs.Load(files)
	last, _ := stored.(loadedPair)
	certificate, _ := p.readFile(files.Certificate) // on an error, the pair is invalid
	key, _ := p.readFile(files.Key)
	if text := string(certificate) + string(key); text != last.text {
		if parsed, err := tls.X509KeyPair(certificate, key); err == nil {
			last = loadedPair{text, &parsed}
			p.pairs.Store(files, last)
		}
	}

	return last.parsed
}

// keyAuthorization returns the answer to the open challenge for a host, or "" if there is none. Caddy stores the answer
// for other servers that get the authority's request (certmagic, distributedSolver.Present).
func (p *proxy) keyAuthorization(h Host) string {
	var challenge struct{ KeyAuthorization string }
	text, _ := p.readFile(h.Challenge) // on an error, there is no challenge
	_ = json.Unmarshal(text, &challenge)
	return challenge.KeyAuthorization
}

// challengeCertificate returns the certificate that answers a challenge (RFC 8737, section 3), or nil if there is no
// challenge.
func challengeCertificate(name, keyAuthorization string) (*tls.Certificate, error) {
	if keyAuthorization == "" {
		return nil, nil
	}

	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}

	sum := sha256.Sum256([]byte(keyAuthorization))
	acmeIdentifier := pkix.Extension{
		Id:       asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 1, 31},
		Critical: true,
		Value:    append([]byte{asn1.TagOctetString, sha256.Size}, sum[:]...),
	}

	c := &x509.Certificate{
		Subject:         pkix.Name{CommonName: challengeProtocol},
		DNSNames:        []string{name},
		NotBefore:       time.Now(),
		NotAfter:        time.Now().Add(time.Hour),
		ExtraExtensions: []pkix.Extension{acmeIdentifier},
	}

	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}
