package docker

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Propose implements target.Proposer. It does not contact an engine, because the manager may run on another host.
func (h *Handler) Propose(_ context.Context, answers target.Answers) (target.Proposal, error) {
	q := target.Question{Topic: target.TopicEndpoint, Value: answers[target.TopicEndpoint], Optional: true}
	for _, address := range h.discovery.Candidates() {
		q.Choices = append(q.Choices, target.Choice{Value: address})
	}

	p := target.Proposal{Questions: []target.Question{q}}

	if q.Value == "" {
		return p, nil
	}

	scheme, rest, _ := strings.Cut(q.Value, "://")
	if rest == "" || !slices.Contains([]string{"unix", "tcp", "ssh", "npipe"}, scheme) {
		return p, i18n.Errorf("the address of an engine starts with unix://, tcp:// or ssh://, unlike %q", q.Value)
	}

	p.Settings = []target.Setting{{Key: keyEndpoint, Value: q.Value}}
	return p, nil
}
