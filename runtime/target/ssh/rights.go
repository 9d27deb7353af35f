package ssh

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/shellword"
)

// rightsTimeout is how long a plan waits for the answer to MissesSudo.
const rightsTimeout = 5 * time.Second

// missedSudoScript prints missedMark if an account leased its host without sudo, but now has a password ($1) or may use
// sudo.
const missedSudoScript = `[ ! -O / ] && [ -f "$HOME/.roboconf/lease" ] && { $1 || sudo -n true 2>/dev/null; } || exit 0
echo ` + missedMark

const missedMark = "roboconf-misses-sudo"

// MissesSudo reports whether the machine on a host runs without sudo, although a new machine would use it. hasPassword
// says whether the target has a password, which is not tried. The result is false if the host does not answer in time.
func (h *Handler) MissesSudo(ctx context.Context, properties map[string]string, id string, hasPassword bool) bool {
	s, r := h.readSettings(properties)
	at := slices.IndexFunc(s.hosts, func(on host) bool { return on.ID() == id })
	if at < 0 || s.pretend || r.Err("", "") != nil {
		return false
	}

	h.mu.Lock()
	silent := h.silent[s.hosts[at].Address()]
	h.mu.Unlock()

	if silent {
		return false
	}

	answer := make(chan string, 1)
	go func() { // it is not cancelled after the timeout, because others share the connection
		text := ""
		if c, err := h.connect(ctx, s, s.hosts[at]); err == nil {
			line := shellword.Remote("sh", "-c", missedSudoScript, "sh", strconv.FormatBool(hasPassword))
			text, _ = c.run(ctx, line, nil) // the manager reports hosts that fail
		}
		answer <- text
	}()

	select {
	case text := <-answer:
		return strings.Contains(text, missedMark)
	case <-time.After(rightsTimeout):
		return false
	}
}
