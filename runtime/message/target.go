package message

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// TargetKind is a kind of recipient.
type TargetKind uint8

// The kinds of recipients.
const (
	ToManager   TargetKind = iota // the manager, for messages about an application
	ToAgent                       // one agent: the scoped instance at Path
	ToImporters                   // the importers of Prefix
	ToExporters                   // the exporters of Prefix
)

// Target is a destination of messages. Clients publish and subscribe to it. It is comparable.
type Target struct {
	Kind     TargetKind
	External bool
	App      string // "" for external (inter-application) prefixes
	Path     string // ToAgent
	Prefix   string // ToImporters, ToExporters
}

// Manager returns the target of messages to the manager about an application.
func Manager(app string) Target { return Target{Kind: ToManager, App: app} }

// Agent returns the target of messages to the agent of a scoped instance.
func Agent(app, path string) Target { return Target{Kind: ToAgent, App: app, Path: path} }

// Importers returns the target of messages to the importers of a prefix. An external prefix belongs to no
// application.
func Importers(app, prefix string, external bool) Target {
	return broadcastTarget(ToImporters, app, prefix, external)
}

// Exporters returns the target of messages to the exporters of a prefix. An external prefix belongs to no
// application.
func Exporters(app, prefix string, external bool) Target {
	return broadcastTarget(ToExporters, app, prefix, external)
}

// broadcastTarget returns the target of the importers or exporters of a prefix. It drops app if the prefix is external.
func broadcastTarget(kind TargetKind, app, prefix string, external bool) Target {
	if external {
		app = ""
	}
	return Target{Kind: kind, App: app, Prefix: prefix, External: external}
}

// Direct reports whether the target has exactly one receiver.
func (t Target) Direct() bool { return t.Kind == ToManager || t.Kind == ToAgent }

// Compare defines an order of targets. It is used wherever a set of them is traversed, so that the result is
// deterministic.
func (t Target) Compare(o Target) int {
	if t.Kind != o.Kind {
		return int(t.Kind) - int(o.Kind)
	}

	if t.External != o.External {
		if o.External {
			return -1
		}
		return 1
	}

	if c := strings.Compare(t.App, o.App); c != 0 {
		return c
	}

	if c := strings.Compare(t.Path, o.Path); c != 0 {
		return c
	}

	return strings.Compare(t.Prefix, o.Prefix)
}

// Exchange returns the name of the exchange that routes to the target.
func (t Target) Exchange(domain string) string {
	switch {
	case t.Kind == ToManager:
		return shortenName("rbc." + escapeName(domain) + ".manager")
	case t.External:
		return shortenName("rbc." + escapeName(domain) + ".interapp")
	}
	return shortenName("rbc." + escapeName(domain) + ".app." + escapeName(t.App))
}

// Key returns the routing key of the target. It is unique within its exchange.
func (t Target) Key() string {
	switch t.Kind {
	case ToManager:
		return shortenName("app." + escapeName(t.App))
	case ToAgent:
		return shortenName("machine." + escapePath(t.Path))
	case ToImporters:
		return shortenName("import." + escapeName(t.Prefix))
	}

	return shortenName("export." + escapeName(t.Prefix))
}

// BeatKey returns the routing key of heartbeats to the manager. It is separate, so that heartbeats that expire
// without a manager can be distinguished from dead letters.
func BeatKey(app string) string { return shortenName("beat." + escapeName(app)) }

// Queue returns the name of the receiver's queue; "" for a target with several receivers.
func (t Target) Queue(domain string) string {
	switch t.Kind {
	case ToManager:
		return shortenName("rbc." + escapeName(domain) + ".q.manager")
	case ToAgent:
		return shortenName("rbc." + escapeName(domain) + ".q.agent." + escapeName(t.App) + "." + escapePath(t.Path))
	}
	return ""
}

const hexDigits = "0123456789ABCDEF"

// escapeName percent-encodes every byte that could have a meaning in a name or a routing key.
func escapeName(s string) string {
	plain := true
	for i := 0; i < len(s) && plain; i++ {
		plain = isUnreservedByte(s[i])
	}

	if plain {
		return s
	}

	b := make([]byte, 0, len(s)+16)
	for i := 0; i < len(s); i++ {
		if isUnreservedByte(s[i]) {
			b = append(b, s[i])
		} else {
			b = append(b, '%', hexDigits[s[i]>>4], hexDigits[s[i]&15])
		}
	}

	return string(b)
}

func isUnreservedByte(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-'
}

// escapePath joins the escaped names of a path with dots. Different paths have different results.
func escapePath(path string) string {
	names := strings.Split(strings.TrimPrefix(path, "/"), "/")
	for i, name := range names {
		names[i] = escapeName(name)
	}
	return strings.Join(names, ".")
}

// shortenName limits a name to the length that brokers accept. escapeName never returns "~", so a shortened name cannot
// equal another name.
func shortenName(name string) string {
	const longest, kept = 200, 150
	if len(name) <= longest {
		return name
	}

	sum := sha256.Sum256([]byte(name))
	return name[:kept] + "~" + hex.EncodeToString(sum[:16])
}
