package agentd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin"
)

// How long an agent waits for the answer to a secret.want.
const (
	keptAfter = 3 * time.Second // then it uses the values that it has kept, or asks again
	maxAskGap = 30 * time.Second
)

// secretClient asks the manager for secrets (MS-66). It works beside the state machine, which only knows references.
type secretClient struct {
	kept    *keptSecrets
	pending atomic.Pointer[secretRequest]
	// unanswered means that nothing came from the manager since a request timed out. Recipes do not wait again then.
	unanswered atomic.Bool
}

// secretRequest is a secret.want that waits for its answer.
type secretRequest struct {
	corr   string
	answer chan *message.SecretGive // capacity 1
}

// take reports whether a message from the bus was for the client.
func (s *secretClient) take(m *message.Envelope) bool {
	if m.From.Kind == message.FromManager {
		s.unanswered.Store(false)
	}

	give, ok := m.Body.(*message.SecretGive)
	if r := s.pending.Load(); ok && r != nil && r.corr == m.Corr {
		select {
		case r.answer <- give:
		default: // the request was repeated
		}
	}

	return ok
}

// fetchSecrets gets the secrets of a recipe before it runs. It asks for those that it has too, because they may have
// changed. A recipe that ends something runs without a secret that is refused, because its exporter may be deleted.
//
// unused are the secrets that the instance has no more after this recipe, and that the manager refuses now. Those of an
// exporter that is only stopped stay, because it may come back while the manager is away.
func (h *effectHandler) fetchSecrets(
	ctx context.Context, r agent.Run, out *outputSender,
) (unused []message.SecretID, err error) {
	kept, ids := h.secrets.kept, secretsOf(h.c.App, r)
	asked := slices.Concat(ids, without(kept.usedBy(r.View.Path), ids))
	if len(asked) == 0 {
		return nil, nil
	}

	values, refused, err := h.receiveSecrets(ctx, r, asked, out)
	if err == nil {
		err = kept.update(r.View.Path, ids, values)
	}

	if err != nil {
		return nil, err
	}

	ends := r.Op == lifecycle.Stop || r.Op == lifecycle.Undeploy ||
		(r.Change != nil && r.Change.Status != lifecycle.DeployedStarted)
	for _, id := range kept.missing(ids) {
		problem := fmt.Sprintf("the manager refuses the secret %s: %s", id.Ref, refused[id])
		if !ends {
			return nil, errors.New(problem)
		}
		out.line(plugin.Line{Stream: "err", Text: "warning: " + problem + "; it is empty for this recipe"})
	}

	return without(slices.Collect(maps.Keys(refused)), secretsOf(h.c.App, agent.Run{View: r.View})), nil
}

func without(ids, others []message.SecretID) []message.SecretID {
	return slices.DeleteFunc(ids, func(id message.SecretID) bool { return slices.Contains(others, id) })
}

// dropSecrets ends the use of secrets by an instance.
func (h *effectHandler) dropSecrets(path string, ids []message.SecretID) {
	if err := h.secrets.kept.release(path, ids); err != nil {
		h.c.Log.Warn("delete secrets", "path", path, "error", err)
	}
}

// receiveSecrets returns the values that the manager sends, and its reasons for the others.
func (h *effectHandler) receiveSecrets(
	ctx context.Context, r agent.Run, ids []message.SecretID, out *outputSender,
) (values, refused map[message.SecretID]string, err error) {
	key, err := message.NewSecretKey()
	if err != nil {
		return nil, nil, err
	}

	limit := cmp.Or(r.Timeout(), h.c.Timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, i18n.Errorf("timeout after %v", limit))
	defer cancel()

	given, err := h.askForSecrets(ctx, r, &message.SecretWant{Key: key.Public(), Secrets: ids}, out)
	values = map[message.SecretID]string{}
	refused = map[message.SecretID]string{}
	for _, s := range given {
		if s.Refused != "" {
			refused[s.SecretID] = s.Refused
		} else if values[s.SecretID], err = key.Open(s); err != nil {
			return nil, nil, i18n.Errorf("get the secret %s: %w", s.Ref, err)
		}
	}

	return values, refused, err
}

// askForSecrets returns the answer of the manager. It returns nothing if the manager is away and all values are kept.
func (h *effectHandler) askForSecrets(
	ctx context.Context, r agent.Run, want *message.SecretWant, out *outputSender,
) ([]message.SealedSecret, error) {
	s := &h.secrets
	began := time.Now()

	missing := refsOf(s.kept.missing(want.Secrets))
	if (missing == "" && !h.online.Load()) || h.bus == nil { // a replaced agent has no bus
		return nil, nil
	}

	request := &secretRequest{corr: rand.Text(), answer: make(chan *message.SecretGive, 1)}
	s.pending.Store(request)
	defer s.pending.Store(nil)

	ids := message.NewIDs(request.corr, 0)
	from := message.From{Kind: message.FromAgent, App: h.c.App, Scope: h.c.Scope, Epoch: request.corr}
	for gap := keptAfter; ; gap = min(2*gap, maxAskGap) {
		from.Seq++

		err := h.bus.Publish(message.Manager(h.c.App), &message.Envelope{
			ID:     ids.Next(),
			Type:   want.Type(),
			Time:   time.Now(),
			Domain: h.c.Domain,
			From:   from,
			Corr:   request.corr,
			Body:   want,
		})
		if err != nil {
			h.c.Log.Warn("ask the manager for secrets", "error", err)
		}

		if missing == "" && s.unanswered.Load() {
			return nil, nil
		}

		select {
		case give := <-request.answer:
			return give.Secrets, nil
		case <-ctx.Done():
			return nil, i18n.Errorf("wait for secrets from the manager: %s", plugin.WhyOver(ctx, began))
		case <-time.After(gap):
		}

		if missing == "" {
			s.unanswered.Store(true)
			return nil, nil
		}

		if from.Seq == 1 {
			h.c.Log.Warn("a recipe waits for secrets from the manager", "path", r.View.Path, "secrets", missing)
			out.line(plugin.Line{Stream: "out", Text: "waiting for the manager to send " + missing})
		}
	}
}

func refsOf(ids []message.SecretID) string {
	refs := make([]string, len(ids))
	for k, id := range ids {
		refs[k] = id.Ref
	}
	return strings.Join(refs, ", ")
}

// secretsOf returns the secrets in the values of a recipe, each once.
func secretsOf(app string, r agent.Run) (ids []message.SecretID) {
	replaceSecrets(app, r, func(id message.SecretID) string {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
		return ""
	})
	return ids
}

// replaceSecrets returns a recipe of an application with values in place of references. It copies what it changes,
// because the state machine shares it.
func replaceSecrets(app string, r agent.Run, value func(message.SecretID) string) agent.Run {
	replace := func(app string, vars []model.Variable) []model.Variable {
		if !slices.ContainsFunc(vars, func(v model.Variable) bool { return model.HasSecretRef(v.Value.Text) }) {
			return vars
		}

		vars = slices.Clone(vars)
		for k := range vars {
			vars[k].Value.Text = model.ReplaceSecretRefs(vars[k].Value.Text, func(ref model.SecretRef) string {
				return value(message.SecretID{App: app, Ref: ref.String()})
			})
		}

		return vars
	}

	v := &r.View
	v.Policy.Variables = v.Policy.Variables.WithSecrets(func(ref model.SecretRef) string {
		return value(message.SecretID{App: app, Ref: ref.String()})
	})
	v.Exports = replace(app, v.Exports)

	v.Ancestors = slices.Clone(v.Ancestors)
	v.Imports = slices.Clone(v.Imports)
	for k := range v.Ancestors {
		v.Ancestors[k].Exports = replace(app, v.Ancestors[k].Exports)
	}

	for k := range v.Imports {
		from := slices.Clone(v.Imports[k].From)
		for n := range from {
			from[n].Vars = replace(from[n].App, from[n].Vars)
		}
		v.Imports[k].From = from
	}

	if r.Change != nil {
		change := *r.Change
		change.Vars, r.Change = replace(change.App, change.Vars), &change
	}

	return r
}

// masked returns the texts that no output may contain.
func (h *effectHandler) masked() []string { return slices.Concat(h.c.Secrets, h.secrets.kept.forms()) }
