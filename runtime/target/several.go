package target

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// Several is a handler for machines on several infrastructures: the property "handler" says which one has a machine.
type Several map[string]Handler

var (
	_ Handler  = Several{}
	_ Priced   = Several{}
	_ Limited  = Several{}
	_ Cleaner  = Several{}
	_ Comparer = Several{}

	_ Networked = Several{}
	_ Processed = Several{}
	_ Relabeler = Several{}

	_ VolumeKeeper = Several{}
)

// SeveralName is the value of the property "handler" for the targets of a manager that uses Several.
const SeveralName = "several"

// of returns the handler of properties.
func (s Several) of(properties map[string]string) (Handler, error) {
	name := strings.ToLower(properties["handler"])
	if h := s[name]; h != nil {
		return h, nil
	}
	return nil, &Error{Op: "create machines", Class: Invalid, Err: fmt.Errorf("this roboconf has no handler %q", name)}
}

// Describe implements Handler.
func (s Several) Describe() Description { return Description{Handler: SeveralName} }

// Check implements Handler.
func (s Several) Check(properties map[string]string) []Finding {
	h, err := s.of(properties)
	if err != nil {
		return []Finding{{Key: "handler", Text: err.Error(), Severe: true}}
	}
	return h.Check(properties)
}

// Probe implements Handler.
func (s Several) Probe(ctx context.Context, properties map[string]string) error {
	h, err := s.of(properties)
	if err != nil {
		return err
	}
	return h.Probe(ctx, properties)
}

// Create implements Handler.
func (s Several) Create(ctx context.Context, spec Spec) (Machine, error) {
	h, err := s.of(spec.Properties)
	if err != nil {
		return Machine{Key: spec.Key}, err
	}
	return h.Create(ctx, spec)
}

// Observe implements Handler.
func (s Several) Observe(ctx context.Context, spec Spec) (Machine, error) {
	h, err := s.of(spec.Properties)
	if err != nil {
		return Machine{Key: spec.Key}, err
	}
	return h.Observe(ctx, spec)
}

// Advance implements Handler.
func (s Several) Advance(ctx context.Context, spec Spec, seen Machine) (bool, time.Duration, error) {
	h, err := s.of(spec.Properties)
	if err != nil {
		return false, 0, err
	}
	return h.Advance(ctx, spec, seen)
}

// Destroy implements Handler.
func (s Several) Destroy(ctx context.Context, spec Spec) error {
	h, err := s.of(spec.Properties)
	if err != nil {
		return err
	}
	return h.Destroy(ctx, spec)
}

// List implements Handler.
func (s Several) List(ctx context.Context, properties map[string]string, domain string) ([]Machine, error) {
	h, err := s.of(properties)
	if err != nil {
		return nil, err
	}
	return h.List(ctx, properties, domain)
}

// Parts implements Priced. Machines without a price have none.
func (s Several) Parts(properties map[string]string) []Part {
	if h, err := s.of(properties); err == nil {
		if priced, is := h.(Priced); is {
			return priced.Parts(properties)
		}
	}
	return nil
}

// Usages implements Limited. Infrastructures without quotas have none.
func (s Several) Usages(ctx context.Context, properties map[string]string) ([]Usage, error) {
	h, err := s.of(properties)
	if limited, is := h.(Limited); is {
		return limited.Usages(ctx, properties)
	}
	return nil, err
}

// Leftovers implements Cleaner.
func (s Several) Leftovers(ctx context.Context, properties map[string]string, domain string) ([]Leftover, error) {
	h, err := s.of(properties)
	if cleaner, is := h.(Cleaner); is {
		return cleaner.Leftovers(ctx, properties, domain)
	}
	return nil, err
}

// Remove implements Cleaner.
func (s Several) Remove(ctx context.Context, properties map[string]string, l Leftover) error {
	h, err := s.of(properties)
	if cleaner, is := h.(Cleaner); is {
		return cleaner.Remove(ctx, properties, l)
	}
	return err
}

// Volumes implements VolumeKeeper.
func (s Several) Volumes(ctx context.Context, spec Spec) (VolumePlan, error) {
	h, err := s.of(spec.Properties)
	if keeper, is := h.(VolumeKeeper); is {
		return keeper.Volumes(ctx, spec)
	}
	return VolumePlan{}, err
}

// Compare implements Comparer.
func (s Several) Compare(ctx context.Context, spec Spec) ([]Difference, error) {
	h, err := s.of(spec.Properties)
	if comparer, is := h.(Comparer); is {
		return comparer.Compare(ctx, spec)
	}
	return nil, err
}

// Network implements Networked.
func (s Several) Network(properties map[string]string) Network {
	h, _ := s.of(properties) // Check reports errors
	if networked, is := h.(Networked); is {
		return networked.Network(properties)
	}
	return Network{Name: properties["handler"]}
}

// Processor implements Processed.
func (s Several) Processor(ctx context.Context, properties map[string]string) (string, error) {
	h, err := s.of(properties)
	if processed, is := h.(Processed); is {
		return processed.Processor(ctx, properties)
	}
	return "", err
}

// Relabel implements Relabeler. Machines without labels have none to change.
func (s Several) Relabel(ctx context.Context, spec Spec) error {
	h, err := s.of(spec.Properties)
	if relabeler, is := h.(Relabeler); is {
		return relabeler.Relabel(ctx, spec)
	}
	return err
}

// Close closes the handlers that keep connections.
func (s Several) Close() {
	for _, h := range s {
		if open, is := h.(interface{ Close() }); is {
			open.Close()
		}
	}
}
