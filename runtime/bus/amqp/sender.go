package amqp

import (
	"strings"

	"github.com/roboconf/workbench/runtime/message"
)

// senderVerifier returns a function that reports whether a broker account may send messages on behalf of a sender. It
// returns nil if senders are not verified.
//
// Agents may publish to each other, and routing keys do not prove that a request comes from the manager. So the account
// that published a message, which the broker guarantees, must belong to the agent that the message names. Accounts that
// do not belong to an agent are trusted. These are the accounts of managers and of users who replay dead letters,
// because no others have permission to publish.
func (d *dialer) senderVerifier() func(message.From, string) bool {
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

// isAgent reports whether an account was created by bus.AgentAccount. The encoded name of such an account contains no
// slash, whereas the name of a bus.ManagerAccount does.
func isAgent(user string) bool {
	return strings.HasPrefix(user, "rbc.") && !strings.Contains(user, "/")
}
