package target

import (
	"context"

	"github.com/roboconf/workbench/internal/i18n"
)

// Reviewer is implemented by handlers that create or check the network and the firewall of their machines.
type Reviewer interface {
	// Review says what a new machine would get, and what is wrong with the network and the firewall that its
	// properties name, see cloud.FirewallOf. It only reads.
	Review(ctx context.Context, s Spec) (Review, error)
}

// Review has the lines of a plan about a network and a firewall.
type Review struct {
	// Created lists the shared resources that the deployment creates and later removes, such as "a network" or
	// "security groups".
	Created []i18n.Text
	// OwnFirewall is set if the handler opens exactly the ports of cloud.FirewallOf.
	OwnFirewall bool
	// PublicMembers is set if that firewall also knows the public addresses of its members.
	PublicMembers bool
	Cautions      []i18n.Text // such as a rule that a given group lacks, written so that users can add it
	Refusals      []i18n.Text // why the machine would not work, such as a group that blocks the manager

	// These fields add untranslated texts to Created, Cautions and Refusals. They are for handlers in other modules.
	Creates, Warnings, Blockers []string
}

// ConsoleReader is implemented by handlers that can read what a machine printed while it booted.
type ConsoleReader interface {
	// Console returns the end of that output, which may contain any bytes; "" if there is none yet.
	Console(ctx context.Context, s Spec) (string, error)
}

// As returns the handler as the optional interface T, and reports whether it implements T. If h is a Mux, As uses the
// handler that the properties select.
func As[T any](h Handler, properties map[string]string) (T, bool) {
	if mux, ok := h.(interface {
		handlerFor(map[string]string) (Handler, error)
	}); ok {
		h, _ = mux.handlerFor(properties) // an unknown handler has no interface
	}
	optional, ok := h.(T)
	return optional, ok
}
