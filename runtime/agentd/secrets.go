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

// These durations limit how long an agent waits for the answer to a secret.want. After secretReplyTimeout it uses its
// stored values, or asks again at intervals of up to maxSecretRetryInterval.
const (
	secretReplyTimeout     = 3 * time.Second
	maxSecretRetryInterval = 30 * time.Second
)

// secretClient asks the manager for secrets (MS-66). It bypasses the state machine, which only knows references to
// secrets.
type secretClient struct {
	store   *secretStore
	pending atomic.Pointer[secretRequest]
	// unanswered means that nothing has arrived from the manager since a request timed out. Recipes then do not wait
	// again.
	unanswered atomic.Bool
}

// secretRequest is a secret.want that waits for its answer.
type secretRequest struct {
	corr   string
	answer chan *message.SecretGive // capacity 1
}

// consumeMessage passes the manager's answer to the pending request. It reports whether the message was meant for the
// secret client.
func (s *secretClient) consumeMessage(m *message.Envelope) bool {
	if m.From.Kind == message.FromManager {
		s.unanswered.Store(false)
	}

	give, ok := m.Body.(*message.SecretGive)
	if r := s.pending.Load(); ok && r != nil && r.corr == m.Corr {
		select {
		case r.answer <- give:
		default: // The request was repeated, and already has an answer.
		}
	}

	return ok
}

// fetchSecrets gets the secrets of a recipe before it runs. It also asks for secrets that are already stored, because
// they may have changed. A recipe that stops or removes something runs without a secret that the manager refuses,
// because the exporter may have been deleted.
//
// unused lists the secrets that the instance no longer has after this recipe, and that the manager now refuses. The
// secrets of an exporter that is only stopped are kept, because it may come back while the manager is unreachable.
func (h *effectHandler) fetchSecrets(
	ctx context.Context, r agent.Run, out *outputSender,
) (unused []message.SecretID, err error) {
	store := h.secrets.store
	ids := secretsOf(h.cfg.App, r)
	asked := slices.Concat(ids, withoutIDs(store.usedBy(r.View.Path), ids))
	if len(asked) == 0 {
		return nil, nil
	}

	values, refused, err := h.receiveSecrets(ctx, r, asked, out)
	if err == nil {
		err = store.update(r.View.Path, ids, values)
	}

	if err != nil {
		return nil, err
	}

	losesImport := r.Change != nil && r.Change.Status != lifecycle.DeployedStarted
	toleratesRefusal := r.Op == lifecycle.Stop || r.Op == lifecycle.Undeploy || losesImport
	for _, id := range store.missingIDs(ids) {
		problem := fmt.Sprintf("the manager refuses the secret %s: %s", id.Ref, refused[id])
		if !toleratesRefusal {
			return nil, errors.New(problem)
		}
		out.addLine(plugin.Line{Stream: "err", Text: "warning: " + problem + "; it is empty for this recipe"})
	}

	return withoutIDs(slices.Collect(maps.Keys(refused)), secretsOf(h.cfg.App, agent.Run{View: r.View})), nil
}

// withoutIDs removes the IDs in others from ids. It modifies ids.
func withoutIDs(ids, others []message.SecretID) []message.SecretID {
	return slices.DeleteFunc(ids, func(id message.SecretID) bool { return slices.Contains(others, id) })
}

// dropSecrets records that an instance no longer uses the given secrets.
func (h *effectHandler) dropSecrets(path string, ids []message.SecretID) {
	if err := h.secrets.store.release(path, ids); err != nil {
		h.cfg.Log.Warn("delete secrets", "path", path, "error", err)
	}
}

// receiveSecrets requests secrets from the manager. It returns the decrypted values, and the reason for each secret
// that the manager refuses.
func (h *effectHandler) receiveSecrets(
	ctx context.Context, r agent.Run, ids []message.SecretID, out *outputSender,
) (values, refused map[message.SecretID]string, err error) {
	key, err := message.NewSecretKey()
	if err != nil {
		return nil, nil, err
	}

	limit := cmp.Or(r.Timeout(), h.cfg.Timeout)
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

// askForSecrets sends a request until the manager answers, and returns the answer. It returns nothing if the manager is
// unreachable and all values are already stored.
func (h *effectHandler) askForSecrets(
	ctx context.Context, r agent.Run, want *message.SecretWant, out *outputSender,
) ([]message.SealedSecret, error) {
	s := &h.secrets
	startTime := time.Now()

	missing := joinRefs(s.store.missingIDs(want.Secrets))
	useStored := missing == "" && !h.online.Load()
	if useStored || h.bus == nil { // A replaced agent has no bus.
		return nil, nil
	}

	request := &secretRequest{corr: rand.Text(), answer: make(chan *message.SecretGive, 1)}
	s.pending.Store(request)
	defer s.pending.Store(nil)

	ids := message.NewIDs(request.corr, 0)
	from := message.From{Kind: message.FromAgent, App: h.cfg.App, Scope: h.cfg.Scope, Epoch: request.corr}
	for interval := secretReplyTimeout; ; interval = min(2*interval, maxSecretRetryInterval) {
		from.Seq++

		err := h.bus.Publish(message.Manager(h.cfg.App), &message.Envelope{
			ID:     ids.Next(),
			Type:   want.Type(),
			Time:   time.Now(),
			Domain: h.cfg.Domain,
			From:   from,
			Corr:   request.corr,
			Body:   want,
		})
		if err != nil {
			h.cfg.Log.Warn("ask the manager for secrets", "error", err)
		}

		if missing == "" && s.unanswered.Load() {
			return nil, nil
		}

		select {
		case give := <-request.answer:
			return give.Secrets, nil
		case <-ctx.Done():
			return nil, i18n.Errorf("wait for secrets from the manager: %s", plugin.WhyOver(ctx, startTime))
		case <-time.After(interval):
		}

		if missing == "" {
			s.unanswered.Store(true)
			return nil, nil
		}

		if from.Seq == 1 {
			h.cfg.Log.Warn("a recipe waits for secrets from the manager", "path", r.View.Path, "secrets", missing)
			out.addLine(plugin.Line{Stream: "out", Text: "waiting for the manager to send " + missing})
		}
	}
}

// joinRefs returns the references of the secrets, separated by commas.
func joinRefs(ids []message.SecretID) string {
	refs := make([]string, len(ids))
	for k, id := range ids {
		refs[k] = id.Ref
	}
	return strings.Join(refs, ", ")
}

// secretsOf returns the secrets that the values of a recipe refer to, without duplicates.
func secretsOf(app string, r agent.Run) (ids []message.SecretID) {
	replaceSecrets(app, r, func(id message.SecretID) string {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
		return ""
	})
	return ids
}

// replaceSecrets returns a recipe in which the references to secrets are replaced by their values. It copies whatever
// it changes, because the state machine shares that data.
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
		change.Vars = replace(change.App, change.Vars)
		r.Change = &change
	}

	return r
}

// textsToMask returns the texts that no output may contain.
func (h *effectHandler) textsToMask() []string {
	return slices.Concat(h.cfg.Secrets, h.secrets.store.allEncodings())
}
