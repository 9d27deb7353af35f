package userdata

import (
	"encoding/base64"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Join is the user data of a cloud machine. Others may be able to read them there, so they contain no password. The
// agent exchanges the token for its real settings.
type Join struct {
	URL   string // the URL of the manager, https://HOST:PORT
	CA    string // the certificate authority of the manager, PEM
	Token string
}

const (
	keyJoinURL   = "join.url"
	keyJoinCA    = "join.ca"
	keyJoinToken = "join.token"
)

// Format returns the user data as Java properties.
func (j Join) Format() string {
	return formatProperty(keyJoinURL, j.URL) + formatProperty(keyJoinToken, j.Token) +
		formatProperty(embeddedPrefix+keyJoinCA, base64.StdEncoding.EncodeToString([]byte(j.CA)))
}

// ParseJoin parses the user data of a machine that joins. ok is false if they are complete settings instead of an
// invitation.
func ParseJoin(text string) (j Join, ok bool, err error) {
	if !strings.Contains(text, keyJoinURL) {
		return j, false, nil
	}

	keys, err := Keys(text)
	if err != nil {
		return j, false, err
	}

	ca, err := base64.StdEncoding.DecodeString(keys[embeddedPrefix+keyJoinCA])
	if err != nil {
		return j, true, i18n.Errorf("read user data: %s: %w", keyJoinCA, err)
	}

	j = Join{URL: keys[keyJoinURL], CA: string(ca), Token: keys[keyJoinToken]}
	return j, j.URL != "", nil
}
