// Package agefile encrypts files with a passphrase, in the format of https://age-encryption.org/v1.
package agefile

import (
	"errors"
	"io"

	"filippo.io/age"

	"github.com/roboconf/workbench/internal/i18n"
)

// ErrEncrypted reports that a file needs a passphrase.
var ErrEncrypted = i18n.Errorf("it is encrypted")

// workFactor is the logarithm of the cost of scrypt. It needs 256 MiB; tests lower it.
var workFactor = 18

// Encrypt passes a writer to write that encrypts with a passphrase, unless that is "".
func Encrypt(w io.Writer, passphrase string, write func(io.Writer) error) error {
	if passphrase == "" {
		return write(w)
	}

	to, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return err
	}

	to.SetWorkFactor(workFactor)
	sealed, err := age.Encrypt(w, to)
	if err == nil {
		err = write(sealed)
	}

	if err != nil {
		return err
	}

	return sealed.Close()
}

// Decrypt returns a function that reads the content of a file from its start. With a passphrase the file must be
// encrypted, because that also proves who wrote it.
func Decrypt(file io.ReaderAt, size int64, passphrase string) (open func() io.Reader, err error) {
	const magic = "age-encryption.org/"
	start := make([]byte, len(magic))
	_, _ = file.ReadAt(start, 0) // reading the content reports the error
	switch encrypted := string(start) == magic; {
	case encrypted && passphrase == "":
		return nil, ErrEncrypted
	case !encrypted && passphrase != "":
		return nil, i18n.Errorf("it is not encrypted, but a passphrase was given")
	case encrypted:
		key, _ := age.NewScryptIdentity(passphrase) // it only refuses an empty one
		key.SetMaxWorkFactor(20)
		if file, size, err = age.DecryptReaderAt(file, size, key); errors.As(err, new(*age.NoIdentityMatchError)) {
			return nil, i18n.Errorf("the passphrase is wrong")
		} else if err != nil {
			return nil, i18n.Errorf("it is truncated or damaged: %w", err)
		}
	}

	return func() io.Reader { return io.NewSectionReader(file, 0, size) }, nil
}
