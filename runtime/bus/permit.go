package bus

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/runtime/message"
)

// AgentAccount returns the account of one agent, without its password. It may declare its own queue and the exchanges
// of its application and domain, publish to these exchanges, and read only its own queue. A binding needs the
// permission to write to the queue, so it can neither read nor bind the queues of other agents or of the manager. On
// the exchange of its application it may bind only its own routing key and those of broadcasts, so it gets no copies
// of messages for other agents.
func AgentAccount(domain, app, scope string) Account {
	domain = domainOrDefault(domain)
	own := message.Agent(app, scope).Queue(domain)
	application := message.Importers(app, "", false).Exchange(domain)

	shared := []string{
		message.Manager("").Exchange(domain), message.Importers("", "", true).Exchange(domain),
		message.DeadExchange(domain), message.UnroutedExchange(domain),
	}

	return Account{
		Name:      message.UserName(domain, app, scope),
		Configure: exactMatchPattern(append([]string{own, application}, shared...)...),
		Write:     exactMatchPattern(append([]string{own, application}, shared...)...),
		// The manager's exchange is not readable, because an agent could then bind it and receive the reports of
		// others.
		Read: exactMatchPattern(own, application, message.Importers("", "", true).Exchange(domain)),
		// Messages of exporters and importers are for all agents; messages for one agent are only for that agent.
		Topic: application,
		Keys:  exactMatchPattern(message.Agent(app, scope).Key()) + "|" + broadcastKeys,
	}
}

// broadcastKeys matches the routing keys that every agent of an application may bind.
const broadcastKeys = `^(import|export)\..*$`

// ManagerAccount returns the account of the manager of a domain, without its password. It has all permissions for the
// objects of the domain. It does not separate domains whose first 140 bytes are equal.
func ManagerAccount(domain string) Account {
	prefix := message.Prefix(domainOrDefault(domain))
	all := "^" + regexp.QuoteMeta(prefix) + ".*$"
	return Account{Name: strings.TrimSuffix(prefix, ".") + "/manager", Configure: all, Write: all, Read: all}
}

func domainOrDefault(domain string) string {
	if domain == "" {
		return "default"
	}
	return domain
}

// exactMatchPattern returns a regular expression that matches exactly the given names.
func exactMatchPattern(names ...string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	return "^(" + strings.Join(quoted, "|") + ")$"
}
