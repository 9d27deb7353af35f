package ssh

import (
	"cmp"
	"regexp"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/i18n"
)

// sshLog parses what ssh logs until it has logged in. Its fields may be read after the login, or after ssh has exited.
// The texts come from clientloop.c, sshconnect.c and sshconnect2.c of OpenSSH.
type sshLog struct {
	entered     chan struct{} // closed when the socket of ssh answers
	fingerprint string        // the fingerprint of the host key
	errors      []string
	partialLine string // an incomplete last line
	complete    bool
}

var (
	shownKey     = regexp.MustCompile(`^debug1: Server host (?:key|certificate): \S+ (SHA256:[\w+/]+)`)
	offendingKey = regexp.MustCompile(`(?m)^Offending \S+ key in (.+):\d+$`)
	invalidKey   = regexp.MustCompile(`(?m)^(Certificate invalid: .*|.* (marked as revoked|revoked by file .*))`)
)

// Write parses the complete lines of ssh's log, and records the fingerprint of the host key and the error messages.
// When ssh has logged in, it closes l.entered and discards all further output. It never fails.
func (l *sshLog) Write(p []byte) (int, error) {
	for l.partialLine += string(p); !l.complete; {
		line, rest, whole := strings.Cut(l.partialLine, "\n")
		if !whole {
			return len(p), nil
		}

		l.partialLine = rest
		line = strings.TrimSpace(line)
		switch key := shownKey.FindStringSubmatch(line); {
		case key != nil:
			l.fingerprint = key[1]
		case strings.HasPrefix(line, "debug1: Entering interactive session"):
			l.complete = true
			close(l.entered)
		case line != "" && !strings.HasPrefix(line, "debug") && !strings.HasPrefix(line, "OpenSSH_"):
			l.errors = append(l.errors, line)
		}
	}

	l.partialLine = ""
	return len(p), nil
}

// explainFailure returns why ssh has exited without a login. stderr holds the error output of its proxy, and the
// banners of servers.
func (l login) explainFailure(log *sshLog, stderr string) error {
	text := strings.Join(log.errors, "\n")
	switch {
	case strings.Contains(text, "Host key verification failed"),
		invalidKey.MatchString(text) && !isPermissionDenied(text):
		return l.untrustedKeyError(log.fingerprint, text)
	case strings.Contains(text, "no matching host key type") && l.pinned != nil:
		return i18n.Errorf("%w: it has no key of the known type, %s", errHostKey, l.pinned.Type())
	case strings.Contains(text, tooManyKeys):
		return i18n.Errorf("%w: %s", errDenied, tooManyKeys)
	case isPermissionDenied(text):
		return errDenied
	case l.isProxied() && log.fingerprint == "" && proxyFailure(stderr) != nil:
		return proxyFailure(stderr)
	}

	reason := cmp.Or(lastLine(text), lastLine(stderr), "ssh has ended")
	return i18n.Errorf("%w: %s", errUnreachable, strings.TrimPrefix(reason, "ssh: "))
}

func isPermissionDenied(log string) bool { return strings.Contains(log, "Permission denied (") }

// untrustedKeyError returns why ssh does not accept the key of the host.
func (l login) untrustedKeyError(fingerprint, log string) error {
	if l.pinned != nil {
		return wrongKeyError(fingerprint, ssh.FingerprintSHA256(l.pinned))
	}

	if reason := invalidKey.FindString(log); reason != "" {
		return i18n.Errorf("%w: %s", errHostKey, reason)
	}

	if file := offendingKey.FindStringSubmatch(log); file != nil {
		return l.changedKeyError(file[1])
	}

	return l.unknownKeyError(fingerprint)
}
