package secret

import (
	"io"

	"github.com/roboconf/workbench/internal/i18n"
)

// MaxSize is the size of the largest secret, in bytes.
const MaxSize = 1 << 20

// ReadAll reads a secret from a reader that may never end. It fails as soon as it has read more than limit bytes.
func ReadAll(r io.Reader, limit int) (string, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err != nil {
		return "", err
	}

	if len(data) > limit {
		return "", i18n.Errorf("it is larger than the limit of %d KiB", limit>>10)
	}

	return string(data), nil
}
