// Package secret stores encrypted secrets of a user.
//
// Each secret has its own file. The key is in another folder, so that a copied or committed folder of settings
// reveals nothing (MG-55).
package secret

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// Store is a folder of encrypted secrets. If the folder is missing, the store is empty.
type Store struct {
	Dir string // one file for each secret
	Key string // the file with the key, created with the first secret
}

// Own returns the store of the current user: $XDG_CONFIG_HOME/roboconf/secrets, with its key in
// $XDG_STATE_HOME/roboconf.
func Own(env func(string) string) (Store, error) {
	home := env("HOME")
	folder := func(name string, standard ...string) string {
		if dir := env(name); filepath.IsAbs(dir) {
			return dir
		}
		return filepath.Join(append([]string{home}, standard...)...)
	}

	s := Store{
		Dir: filepath.Join(folder("XDG_CONFIG_HOME", ".config"), "roboconf", "secrets"),
		Key: filepath.Join(folder("XDG_STATE_HOME", ".local", "state"), "roboconf", "secrets.key"),
	}
	if !filepath.IsAbs(s.Dir) || !filepath.IsAbs(s.Key) {
		return Store{},
			i18n.Errorf("find the store of secrets: HOME is not set; set it, or XDG_CONFIG_HOME and XDG_STATE_HOME")
	}

	return s, nil
}

// The first line of a file says which format the rest has.
const (
	headerPrefix  = "roboconf secret "
	formatVersion = "1"
	fileHeader    = headerPrefix + formatVersion + "\n"
)

// ErrNone means that no secret has the given name.
var ErrNone = i18n.Errorf("there is no such secret")

// checkName returns an error if a name cannot be used for a file and in ${secret:NAME}.
func checkName(name string) error {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	if name == "" || len(name) > 64 || name[0] == '.' || strings.Trim(name, letters) != "" {
		return i18n.Errorf("%q is not a valid name for a secret: use up to 64 letters, digits, dots, dashes or "+
			"underscores, without a dot at the beginning", name)
	}
	return nil
}

// Set stores a secret. It replaces any secret with the same name.
func (s Store) Set(name, value string) error {
	if err := checkName(name); err != nil {
		return err
	}

	box, err := s.loadCipher(true)
	if err == nil {
		err = os.MkdirAll(s.Dir, 0o700)
	}

	if err == nil {
		// The name is authenticated too, so a renamed file cannot be read.
		err = atomicfile.Write(filepath.Join(s.Dir, name),
			box.Seal([]byte(fileHeader), nil, []byte(value), []byte(name)), 0o600)
	}

	if err != nil {
		return i18n.Errorf("store the secret %s: %w", name, err)
	}

	return nil
}

// Value returns a secret. The error is ErrNone when it does not exist.
func (s Store) Value(name string) (string, error) {
	if err := checkName(name); err != nil {
		return "", err
	}

	sealed, err := os.ReadFile(filepath.Join(s.Dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", i18n.Errorf("read the secret %s: %w; roboconf secret set %s creates it", name, ErrNone, name)
	}
	if err != nil {
		return "", i18n.Errorf("read the secret %s: %w", name, err)
	}

	box, err := s.loadCipher(false)
	if err != nil {
		return "", i18n.Errorf("read the secret %s: %w", name, err)
	}

	sealed, headed := bytes.CutPrefix(sealed, []byte(headerPrefix))
	if headed { // Earlier versions wrote no header.
		number, rest, _ := bytes.Cut(sealed, []byte("\n"))
		if string(number) != formatVersion {
			return "", i18n.Errorf("read the secret %s: its format is %q, this version reads %s: use a newer "+
				"roboconf, or set it again", name, number, formatVersion)
		}
		sealed = rest
	}

	value, err := box.Open(nil, nil, sealed, []byte(name))
	if err != nil {
		return "", i18n.Errorf("read the secret %s: it was written with another key than %s, or it is damaged; set it again",
			name, s.Key)
	}

	return string(value), nil
}

// Names returns the names of all secrets, sorted.
func (s Store) Names() ([]string, error) {
	entries, err := os.ReadDir(s.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, i18n.Errorf("list secrets: %w", err)
	}

	var names []string
	for _, e := range entries {
		if e.Type().IsRegular() && checkName(e.Name()) == nil {
			names = append(names, e.Name())
		}
	}

	slices.Sort(names)
	return names, nil
}

// Remove deletes a secret. The error is ErrNone when it does not exist.
func (s Store) Remove(name string) error {
	err := checkName(name)
	if err == nil {
		err = os.Remove(filepath.Join(s.Dir, name))
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = ErrNone
	}

	if err != nil {
		return i18n.Errorf("remove the secret %s: %w", name, err)
	}

	return nil
}

// loadCipher reads the key of the store and returns its cipher. If create is set, it generates a missing key.
func (s Store) loadCipher(create bool) (cipher.AEAD, error) {
	key, err := os.ReadFile(s.Key)
	if errors.Is(err, fs.ErrNotExist) && create {
		if key, err = s.generateKey(); err != nil {
			return nil, i18n.Errorf("create the key for secrets: %w", err)
		}
	}

	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, i18n.Errorf("the key %s is missing; restore it, or set the secret again", s.Key)
	case err != nil:
		return nil, err
	}

	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, i18n.Errorf("the key %s is damaged; restore it, or remove it and set every secret again", s.Key)
	}

	return cipher.NewGCMWithRandomNonce(block)
}

// generateKey creates the key file with a random key, and returns the key. If two processes do this at the same time,
// both get the same key.
func (s Store) generateKey() ([]byte, error) {
	if err := os.MkdirAll(filepath.Dir(s.Key), 0o700); err != nil {
		return nil, err
	}

	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails

	draft, err := atomicfile.Create(filepath.Dir(s.Key), 0o600)
	if err != nil {
		return nil, err
	}
	defer draft.Discard()

	if _, err = draft.Write(key); err == nil {
		err = draft.Sync()
	}

	if err == nil {
		err = os.Link(draft.Name(), s.Key) // unlike a rename, this keeps an existing key
	}

	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}

	return os.ReadFile(s.Key)
}
