package target

import (
	"context"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Mux is a handler for machines on several infrastructures. It passes each call to the handler that the property
// "handler" selects.
type Mux map[string]Handler

var (
	_ Handler       = Mux{}
	_ Priced        = Mux{}
	_ QuotaReporter = Mux{}
	_ Cleaner       = Mux{}
	_ Comparer      = Mux{}

	_ Networked    = Mux{}
	_ ArchReporter = Mux{}
	_ Relabeler    = Mux{}

	_ VolumeKeeper = Mux{}
)

// SeveralName is the value of the property "handler" for the targets of a manager that uses Mux.
const SeveralName = "several"

// handlerFor returns the handler that the properties select.
func (s Mux) handlerFor(properties map[string]string) (Handler, error) {
	name := strings.ToLower(properties["handler"])
	if h := s[name]; h != nil {
		return h, nil
	}

	return nil, &Error{
		Op:    i18n.Key("create machines"),
		Class: Invalid,
		Err:   i18n.Errorf("this roboconf has no handler %q", name),
	}
}

// Describe returns a description that has only the name SeveralName.
func (s Mux) Describe() Description { return Description{Handler: SeveralName} }

// Check validates properties with the selected handler.
func (s Mux) Check(properties map[string]string) []Finding {
	h, err := s.handlerFor(properties)
	if err != nil {
		return []Finding{{Key: "handler", Text: err.Error(), Severe: true}}
	}
	return h.Check(properties)
}

// Probe probes the infrastructure of the selected handler.
func (s Mux) Probe(ctx context.Context, properties map[string]string) error {
	h, err := s.handlerFor(properties)
	if err != nil {
		return err
	}
	return h.Probe(ctx, properties)
}

// Create requests a machine from the selected handler.
func (s Mux) Create(ctx context.Context, spec Spec) (Machine, error) {
	h, err := s.handlerFor(spec.Properties)
	if err != nil {
		return Machine{Key: spec.Key}, err
	}
	return h.Create(ctx, spec)
}

// Observe returns the state of a machine from the selected handler.
func (s Mux) Observe(ctx context.Context, spec Spec) (Machine, error) {
	h, err := s.handlerFor(spec.Properties)
	if err != nil {
		return Machine{Key: spec.Key}, err
	}
	return h.Observe(ctx, spec)
}

// Advance lets the selected handler take the next step. It returns whether the machine is ready, and otherwise when to
// observe it again.
func (s Mux) Advance(ctx context.Context, spec Spec, seen Machine) (bool, time.Duration, error) {
	h, err := s.handlerFor(spec.Properties)
	if err != nil {
		return false, 0, err
	}
	return h.Advance(ctx, spec, seen)
}

// Destroy removes a machine with the selected handler.
func (s Mux) Destroy(ctx context.Context, spec Spec) error {
	h, err := s.handlerFor(spec.Properties)
	if err != nil {
		return err
	}
	return h.Destroy(ctx, spec)
}

// List returns the machines that the selected handler has for a domain.
func (s Mux) List(ctx context.Context, properties map[string]string, domain string) ([]Machine, error) {
	h, err := s.handlerFor(properties)
	if err != nil {
		return nil, err
	}
	return h.List(ctx, properties, domain)
}

// Parts returns the billable parts of a machine, or nil if its handler is not Priced.
func (s Mux) Parts(properties map[string]string) []Part {
	if h, err := s.handlerFor(properties); err == nil {
		if priced, ok := h.(Priced); ok {
			return priced.Parts(properties)
		}
	}
	return nil
}

// Usages returns the quotas of a target, or nil if its handler is not a QuotaReporter.
func (s Mux) Usages(ctx context.Context, properties map[string]string) ([]Usage, error) {
	h, err := s.handlerFor(properties)
	if limited, ok := h.(QuotaReporter); ok {
		return limited.Usages(ctx, properties)
	}
	return nil, err
}

// Leftovers returns the unused resources of a domain, or nil if the selected handler is not a Cleaner.
func (s Mux) Leftovers(ctx context.Context, properties map[string]string, domain string) ([]Leftover, error) {
	h, err := s.handlerFor(properties)
	if cleaner, ok := h.(Cleaner); ok {
		return cleaner.Leftovers(ctx, properties, domain)
	}
	return nil, err
}

// Remove removes a leftover with the selected handler.
func (s Mux) Remove(ctx context.Context, properties map[string]string, l Leftover) error {
	h, err := s.handlerFor(properties)
	if cleaner, ok := h.(Cleaner); ok {
		return cleaner.Remove(ctx, properties, l)
	}
	return err
}

// Volumes returns the volumes that a new machine would get, if its handler is a VolumeKeeper.
func (s Mux) Volumes(ctx context.Context, spec Spec) (VolumePlan, error) {
	h, err := s.handlerFor(spec.Properties)
	if keeper, ok := h.(VolumeKeeper); ok {
		return keeper.Volumes(ctx, spec)
	}
	return VolumePlan{}, err
}

// Compare returns how a machine differs from its properties, if its handler is a Comparer.
func (s Mux) Compare(ctx context.Context, spec Spec) ([]Difference, error) {
	h, err := s.handlerFor(spec.Properties)
	if comparer, ok := h.(Comparer); ok {
		return comparer.Compare(ctx, spec)
	}
	return nil, err
}

// Network returns the network of the machines of a target, see NetworkOf.
func (s Mux) Network(properties map[string]string) Network {
	h, _ := s.handlerFor(properties) // Check reports errors
	if networked, ok := h.(Networked); ok {
		return networked.Network(properties)
	}
	return Network{Name: properties["handler"]}
}

// Processor returns the CPU architecture of the machines of a target, or "" if its handler is not an ArchReporter.
func (s Mux) Processor(ctx context.Context, properties map[string]string) (string, error) {
	h, err := s.handlerFor(properties)
	if processed, ok := h.(ArchReporter); ok {
		return processed.Processor(ctx, properties)
	}
	return "", err
}

// Relabel updates the labels of a machine. It does nothing if its handler is not a Relabeler.
func (s Mux) Relabel(ctx context.Context, spec Spec) error {
	h, err := s.handlerFor(spec.Properties)
	if relabeler, ok := h.(Relabeler); ok {
		return relabeler.Relabel(ctx, spec)
	}
	return err
}

// Close closes the handlers that keep connections.
func (s Mux) Close() {
	for _, h := range s {
		if open, ok := h.(interface{ Close() }); ok {
			open.Close()
		}
	}
}
