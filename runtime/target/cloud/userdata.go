package cloud

import (
	"bytes"
	"compress/gzip"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// UserData returns user data within the limit of a cloud. Longer text is compressed, which cloud-init accepts (its
// documentation, "User-data formats", gzip compressed content).
func UserData(text string, limit int) ([]byte, error) {
	if len(text) <= limit {
		return []byte(text), nil
	}

	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestCompression) // the level is valid
	_, _ = w.Write([]byte(text))                          // a buffer takes everything
	_ = w.Close()

	if b.Len() > limit {
		return nil, i18n.Errorf("the user data have %d bytes, %d compressed; the limit of this cloud is %d",
			len(text), b.Len(), limit)
	}

	return b.Bytes(), nil
}

// IsJoinUserData reports whether user data are a userdata.Join. The agent reads such user data itself. They contain no
// password, so they may be stored where every program of the machine can read them.
func IsJoinUserData(text string) bool { return strings.HasPrefix(text, "join.url") }
