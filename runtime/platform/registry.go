package platform

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

// Registry lists the platforms of a program. Among the local ones, the first is preferred.
type Registry []Platform

// Find returns the platform of a kind. If there is none, it returns one whose provider fails.
func (r Registry) Find(kind Kind) Platform {
	for _, p := range r {
		if p.Kind == kind {
			return p
		}
	}
	return Platform{Kind: kind, Open: func(Deployment) Provider { return unknownProvider(kind) }}
}

// HandlerOf returns the name of the handler of a target.
func HandlerOf(properties map[string]string) string { return strings.ToLower(properties["handler"]) }

// ForTarget returns the platform that has the handler of a target, or the zero value if there is none.
func (r Registry) ForTarget(properties map[string]string) Platform {
	for _, p := range r {
		if slices.Contains(p.Handlers, HandlerOf(properties)) {
			return p
		}
	}
	return Platform{}
}

// Local returns the kinds that need no environment.
func (r Registry) Local() (kinds []string) {
	for _, p := range r {
		if p.Local {
			kinds = append(kinds, string(p.Kind))
		}
	}
	return kinds
}

// Default returns the first local platform that works on this host. reason says why a preferred platform was skipped.
func (r Registry) Default(ctx context.Context) (p Platform, reason error) {
	for _, p := range r {
		if !p.Local {
			continue
		}
		if p.FindEngine == nil {
			return p, reason
		}

		_, err := p.FindEngine(ctx, Deployment{})
		if err == nil {
			return p, reason
		}

		reason = err
	}

	return Platform{}, reason
}

// ForEnvironment returns the platform for all targets of an environment.
func (r Registry) ForEnvironment(environment map[string]string) (Platform, error) {
	var chosen Platform
	mixed := r.combiningPlatform(environment)
	for element, properties := range target.Each(environment) {
		own := r.ForTarget(properties)
		handler := HandlerOf(properties)
		if slices.Contains(mixed.Includes, handler) {
			own = mixed
		}

		switch {
		case own.Kind == "":
			return Platform{}, i18n.Errorf("its target has the handler %q; use %s", handler, r.describeHandlers())
		case element != "" && !own.Remote:
			return Platform{}, i18n.Errorf("%s has a target of its own; "+
				"that is only possible for hosts and machines of clouds, and for containers beside those", element)
		case chosen.Kind == "":
			chosen = own
		case own.Kind != chosen.Kind:
			return Platform{}, i18n.Errorf("%s has the handler %s, which cannot be combined with the others",
				element, handler)
		}
	}

	return chosen, nil
}

// combiningPlatform returns the platform that can combine the targets of an environment, because the environment mixes
// its own handlers with handlers that it includes, or uses several of the included ones. It returns the zero value if
// there is none.
func (r Registry) combiningPlatform(environment map[string]string) Platform {
	for _, p := range r {
		own := false
		included := map[string]bool{}
		for _, properties := range target.Each(environment) {
			handler := HandlerOf(properties)
			own = own || slices.Contains(p.Handlers, handler)
			if slices.Contains(p.Includes, handler) {
				included[handler] = true
			}
		}

		if (own && len(included) > 0) || len(included) > 1 {
			return p
		}
	}

	return Platform{}
}

// describeHandlers describes the handlers of all platforms for users.
func (r Registry) describeHandlers() i18n.Text {
	var parts []i18n.Text
	for _, p := range r {
		parts = append(parts, i18n.Textf("%s for %s", strings.Join(p.Handlers, ", "), p.Noun))
	}
	return i18n.Join(", ", parts...)
}

// unknownProvider is the provider for a kind of machines that this program does not support. All its operations fail.
type unknownProvider Kind

func (u unknownProvider) err() error {
	return i18n.Errorf("this roboconf has no machines of the kind %q", Kind(u))
}

func (u unknownProvider) Prepare(context.Context) (Network, error) { return Network{}, u.err() }
func (u unknownProvider) Remove(context.Context) error             { return u.err() }
func (u unknownProvider) Close()                                   {}

// Handler returns an empty Mux, which refuses every call.
func (u unknownProvider) Handler() target.Handler { return target.Mux{} }

func (u unknownProvider) Targets() []map[string]string {
	return []map[string]string{{"handler": string(u)}}
}

func (u unknownProvider) Properties(manager.Machine, []string) map[string]string {
	return u.Targets()[0]
}

func (u unknownProvider) Shell(context.Context, Machine, Terminal, []string) (int, error) {
	return 0, u.err()
}

func (u unknownProvider) Check(context.Context, Check) (i18n.Text, []api.Requirement) {
	return i18n.Raw(string(u)), []api.Requirement{{Name: "machines", Problem: i18n.FromError(u.err())}}
}
