package agent

import (
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/message"
)

// asProtocol0 returns a message without the fields that agents of protocol 0 did not know. Their journals contain the
// bytes that they received, even from a newer manager, and a replay must not act on fields that they ignored.
func asProtocol0(m *message.Envelope) *message.Envelope {
	read := *m
	switch b := m.Body.(type) {
	case *message.ModelSet:
		set := *b
		policies := map[string]model.Policy{}
		for component, p := range b.Graph.Policies() {
			policies[component] = model.Policy{Job: p.Job, Retries: p.Retries, Delay: p.Delay, KeepLost: p.KeepLost}
		}

		set.KeepVersions = false
		set.Graph = b.Graph.WithPolicies(policies)
		read.Body = &set

	case *message.InstanceRequest:
		read.Body = &message.InstanceRequest{
			Path:    b.Path,
			Status:  b.Status,
			Files:   b.Files,
			DryRun:  b.DryRun,
			Timeout: b.Timeout,
		}

	case *message.ProbesSet:
		read.Body = &message.ProbesSet{Path: b.Path, Files: b.Files}
	}

	return &read
}
