package message

import (
	"crypto/ecdh"
	"crypto/hpke"
	"fmt"
)

// These messages deliver secrets to an agent (MS-66). The state machines never see them, so they appear in no journal.
type (
	// SecretWant asks the manager for the values of secret references.
	SecretWant struct {
		Key     []byte // see SecretKey.Public
		Secrets []SecretID
	}
	// SecretGive answers a SecretWant, and has the same Corr.
	SecretGive struct{ Secrets []SealedSecret }
)

// SecretID identifies a secret in a domain.
type SecretID struct {
	App string // the application whose model has the reference
	Ref string // see model.SecretRef
}

// SealedSecret holds the encrypted value of a secret, or the reason why the manager refuses to send it.
type SealedSecret struct {
	SecretID
	Sealed  []byte
	Refused string
}

func (*SecretWant) Type() string { return "secret.want" }
func (*SecretGive) Type() string { return "secret.give" }

func (b *SecretWant) codeFields(c *coder) {
	c.Bytes("key", &b.Key, required)
	codeList(c, "secrets", &b.Secrets, required, func(id *SecretID) { id.codeFields(c) })
}

func (b *SecretGive) codeFields(c *coder) {
	codeList(c, "secrets", &b.Secrets, required, func(s *SealedSecret) {
		s.codeFields(c)
		c.Bytes("sealed", &s.Sealed, omitempty)
		c.Opt("refused", &s.Refused)
	})
}

func (id *SecretID) codeFields(c *coder) {
	c.Text("app", &id.App)
	c.Text("ref", &id.Ref)
}

// hpkeInfo returns the HPKE context information that binds an encrypted value to its secret. NUL is a safe separator,
// because no field of a message contains it.
func (id *SecretID) hpkeInfo() []byte { return []byte(id.App + "\x00" + id.Ref) }

// SecretKey is the key pair of one SecretWant. It exists only in the memory of the agent, because brokers write
// messages to their disks and keep dead letters. The encryption is HPKE in base mode (RFC 9180).
type SecretKey struct{ private hpke.PrivateKey }

// NewSecretKey generates a key pair.
func NewSecretKey() (SecretKey, error) {
	private, err := hpke.DHKEM(ecdh.X25519()).GenerateKey()
	return SecretKey{private}, err
}

// Public returns the public key.
func (k SecretKey) Public() []byte { return k.private.PublicKey().Bytes() }

// Open decrypts a value.
func (k SecretKey) Open(s SealedSecret) (string, error) {
	value, err := hpke.Open(k.private, hpke.HKDFSHA256(), hpke.AES128GCM(), s.hpkeInfo(), s.Sealed)
	if err != nil {
		return "", fmt.Errorf("decrypt the value: %w", err)
	}
	return string(value), nil
}

// Seal encrypts the value of a secret for the sender of the message.
func (b *SecretWant) Seal(id SecretID, value string) ([]byte, error) {
	public, err := hpke.DHKEM(ecdh.X25519()).NewPublicKey(b.Key)
	if err != nil {
		return nil, fmt.Errorf("read the key of the agent: %w", err)
	}
	return hpke.Seal(public, hpke.HKDFSHA256(), hpke.AES128GCM(), id.hpkeInfo(), []byte(value))
}
