package amqp

import (
	"strings"

	"github.com/roboconf/workbench/runtime/message"
)

// trusts returns the function that checks whether a broker account may send messages for a sender; nil when senders
// are not verified.
//
// Agents may publish to each other, and routing keys do not prove that a request comes from the manager. So the
// account that published a message, which the broker guarantees, must be that of the agent named in the message.
// Other accounts are trusted, such as those of managers and of users who replay dead letters; no others have the
// permission to publish.
func (d *dialer) trusts() func(message.From, string) bool {
	own := !d.id.Manager() && d.cfg.Settings.User == message.UserName(d.id.Domain, d.id.App, d.id.Scope)
	if !own && !d.cfg.VerifySender {
		return nil
	}

	return func(from message.From, user string) bool {
		switch {
		case user == "":
			return false
		case !isAgent(user):
			return true
		}
		return from.Kind == message.FromAgent && user == message.UserName(d.id.Domain, from.App, from.Scope)
	}
}

// isAgent reports whether an account is one of bus.AgentAccount. Its encoded name contains no slash; that of
// bus.ManagerAccount does.
func isAgent(user string) bool {
	return strings.HasPrefix(user, "rbc.") && !strings.Contains(user, "/")
}
