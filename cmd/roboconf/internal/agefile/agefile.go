// Package agefile encrypts files with a passphrase, in the format of https://age-encryption.org/v1.
package agefile

import (
	"errors"
	"io"

	"filippo.io/age"

	"github.com/roboconf/workbench/internal/i18n"
)

// ErrEncrypted is returned for an encrypted file if no passphrase was given.
var ErrEncrypted = i18n.Errorf("it is encrypted")

// workFactor is the base-2 logarithm of the cost of scrypt. This value needs 256 MiB of memory, so tests lower it.
var workFactor = 18

// Encrypt calls write with a writer that encrypts its input with the passphrase and writes it to w. If the passphrase
// is "", write gets w itself.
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

// Decrypt returns a function that opens a reader of the decrypted content of a file, each time from the start. If a
// passphrase is given, the file must be encrypted, because the encryption also proves who wrote it.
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
		key, _ := age.NewScryptIdentity(passphrase) // only an empty passphrase is an error
		key.SetMaxWorkFactor(20)
		if file, size, err = age.DecryptReaderAt(file, size, key); errors.As(err, new(*age.NoIdentityMatchError)) {
			return nil, i18n.Errorf("the passphrase is wrong")
		} else if err != nil {
			return nil, i18n.Errorf("it is truncated or damaged: %w", err)
		}
	}

	return func() io.Reader { return io.NewSectionReader(file, 0, size) }, nil
}
