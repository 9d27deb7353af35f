package secret

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// sealingPrefix is the prefix of the names of the secrets that are keys for sealed values.
const sealingPrefix = "sealing-key-"

// IsSealingKey reports whether a name is the name of a key for sealed values. Such a key decrypts nothing else, so a
// manager gets it without the user being asked.
func IsSealingKey(name string) bool {
	return strings.HasPrefix(name, sealingPrefix) && checkName(name) == nil
}

// Seal encrypts a value, and returns a reference that Resolve replaces with that value: ${sealed:KEY:CIPHERTEXT}. KEY
// names a secret of the store, which Seal creates if it is missing. Equal values give equal references, so that a plan
// sees what has changed.
func (s Store) Seal(value string) (string, error) {
	name, key, err := s.ensureSealingKey()
	if err != nil {
		return "", i18n.Errorf("seal a value: %w", err)
	}

	box, err := sealingCipher(key)
	if err != nil {
		return "", i18n.Errorf("seal a value: %w", err)
	}

	// The nonce is a MAC of the value, as in SIV (RFC 5297), so only equal values share one.
	nonce := deriveKey(deriveKey([]byte(key), "nonce"), value)[:box.NonceSize()]
	sealed := append(nonce, box.Seal(nil, nonce, []byte(value), []byte(name))...)
	return "${" + Sealed + ":" + name + ":" + base64.RawURLEncoding.EncodeToString(sealed) + "}", nil
}

// ensureSealingKey returns the sealing key of this user, and saves it in the store if necessary. The key is derived
// from the random key of the store. Processes thus agree on it without a lock, and the keys of several users have
// different names on the host of a manager.
func (s Store) ensureSealingKey() (name, key string, err error) {
	storeKey, err := os.ReadFile(s.Key)
	if errors.Is(err, fs.ErrNotExist) {
		storeKey, err = s.generateKey()
	}

	if err != nil {
		return "", "", err
	}

	name = sealingPrefix + hex.EncodeToString(deriveKey(storeKey, "name of the sealing key")[:6])
	key = hex.EncodeToString(deriveKey(storeKey, "sealing key"))
	if stored, _ := s.Value(name); stored != key {
		err = s.Set(name, key)
	}

	return name, key, err
}

func deriveKey(key []byte, purpose string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

func sealingCipher(key string) (cipher.AEAD, error) {
	block, err := aes.NewCipher(deriveKey([]byte(key), "cipher"))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// unseal decrypts a text of the form KEY:CIPHERTEXT. It gets the key from getSecret.
func unseal(text string, getSecret func(name string) (string, error)) (string, error) {
	name, encoded, _ := strings.Cut(text, ":")
	if !IsSealingKey(name) || getSecret == nil {
		return "", i18n.Errorf("open a sealed value: %q is no key that is available here", name)
	}

	key, err := getSecret(name)
	if errors.Is(err, ErrNone) {
		return "", i18n.Errorf("open a sealed value: its key %s: %w; roboconf up or push stores it again",
			name, ErrNone)
	} else if err != nil {
		return "", i18n.Errorf("open a sealed value: %w", err)
	}

	box, err := sealingCipher(key)
	if err != nil {
		return "", i18n.Errorf("open a sealed value: %w", err)
	}

	if sealed, err := base64.RawURLEncoding.DecodeString(encoded); err == nil && len(sealed) >= box.NonceSize() {
		if plain, err := box.Open(nil, sealed[:box.NonceSize()], sealed[box.NonceSize():], []byte(name)); err == nil {
			return string(plain), nil
		}
	}

	return "", i18n.Errorf("open a sealed value: it is damaged, or its key %s was changed", name)
}
