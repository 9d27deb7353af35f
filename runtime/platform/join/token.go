package join

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// tokenLifetime is how long a token may be used for the first time, even if the manager is not waiting for its machine.
const tokenLifetime = 15 * time.Minute

// These errors are the reasons to refuse a token. They reveal nothing about other machines.
var (
	errInvalidToken = i18n.Errorf("the token is wrong")
	errExpired      = i18n.Errorf("the token has expired")
	errTokenUsed    = i18n.Errorf("another machine has used the token; if that was not yours, undeploy this machine")
)

// issueToken returns a token that consists of the name of a machine, the expiry of the token, and a signature of both.
func (s *Server) issueToken(machine string, now time.Time) string {
	text := machine + "." + strconv.FormatInt(now.Add(tokenLifetime).Unix(), 10)
	return text + "." + s.sign(text)
}

func (s *Server) sign(text string) string {
	key, _ := s.authority.key.Bytes() // it was valid when it was read
	h := hmac.New(sha256.New, key)
	h.Write([]byte("token " + text)) // a hash never fails
	return hex.EncodeToString(h.Sum(nil))
}

// invitation is the content of a token whose signature was verified.
type invitation struct {
	// name is unique for each token. The machine is not, because it gets the same key again if its application is
	// removed and deployed again.
	name    string
	machine string
	expires time.Time
}

// verifyToken checks the signature of a token, and returns its content.
func (s *Server) verifyToken(token string) (i invitation, err error) {
	at := strings.LastIndexByte(token, '.')
	if at < 0 || subtle.ConstantTimeCompare([]byte(s.sign(token[:at])), []byte(token[at+1:])) != 1 {
		return i, errInvalidToken
	}
	return parseInvitation(token[:at])
}

func parseInvitation(name string) (invitation, error) {
	machine, end, _ := strings.Cut(name, ".")
	seconds, err := strconv.ParseInt(end, 10, 64)
	return invitation{name, machine, time.Unix(seconds, 0)}, err
}

// redeemToken binds a token to the first secret that is sent with it, and stores that on disk. Later requests only
// succeed with the same secret.
func (s *Server) redeemToken(i invitation, secret string, now time.Time) error {
	sum := sha256.Sum256([]byte(secret))
	mark := hex.EncodeToString(sum[:])
	file := filepath.Join(s.Dir, joinedDir, i.name)

	s.joinedMu.Lock()
	defer s.joinedMu.Unlock()

	was, err := os.ReadFile(file)
	switch {
	case err == nil && subtle.ConstantTimeCompare(was, []byte(mark)) == 1:
		return nil
	case err == nil:
		return errTokenUsed
	case !errors.Is(err, fs.ErrNotExist):
		return err
	case now.After(i.expires):
		if err := s.checkStillAwaited(i); err != nil {
			return err
		}
	}

	if err := atomicfile.Write(file, []byte(mark), 0o600); err != nil {
		return i18n.Errorf("store who joined: %w", err)
	}

	return nil
}

// checkStillAwaited returns errExpired unless the manager is still waiting for the machine of a token. Cloning a
// machine or upgrading it at its first boot can take arbitrarily long. The wait is over when the machine is gone, or
// has joined with a later token.
func (s *Server) checkStillAwaited(i invitation) error {
	used, err := os.ReadDir(filepath.Join(s.Dir, joinedDir))
	if err != nil {
		return err
	}

	for _, file := range used {
		other, err := parseInvitation(file.Name())
		if err == nil && other.machine == i.machine && other.expires.After(i.expires) {
			return errExpired
		}
	}

	awaited, err := s.Awaits(i.machine)
	if err == nil && !awaited {
		return errExpired
	}

	return err
}
