package target

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Registry finds handlers by name. A program creates one with all its handlers. The zero value has none.
type Registry struct {
	byName map[string]Handler
}

// NewRegistry returns a registry of handlers. A missing or duplicate name is an error.
func NewRegistry(handlers ...Handler) (*Registry, error) {
	r := &Registry{byName: map[string]Handler{}}
	for _, h := range handlers {
		name := strings.ToLower(h.Describe().Handler)
		if name == "" {
			return nil, i18n.Errorf("register a target handler: %T has no name", h)
		}

		if _, taken := r.byName[name]; taken {
			return nil, i18n.Errorf("register the target handler %s: the name is used twice", name)
		}

		r.byName[name] = h
	}

	return r, nil
}

// Handler returns a handler by name, ignoring case (TG-1). For an unknown name it returns an Error of class Invalid
// that lists the known names.
func (r *Registry) Handler(name string) (Handler, error) {
	if h := r.byName[strings.ToLower(strings.TrimSpace(name))]; h != nil {
		return h, nil
	}

	return nil, &Error{
		Op:     i18n.Key("find the handler"),
		Class:  Invalid,
		Err:    i18n.Errorf("no handler is called %q", name),
		Advice: "known ones: " + strings.Join(r.Names(), ", "),
		Fix:    i18n.Textf("known ones: %s", strings.Join(r.Names(), ", ")),
	}
}

// Names returns the names of all handlers, in lower case, sorted.
func (r *Registry) Names() []string { return slices.Sorted(maps.Keys(r.byName)) }

// Descriptions returns the descriptions of all handlers, sorted by name, for completion, checks and documents
// (TG-110).
func (r *Registry) Descriptions() []Description {
	all := make([]Description, 0, len(r.byName))
	for _, name := range r.Names() {
		all = append(all, r.byName[name].Describe())
	}
	return all
}
