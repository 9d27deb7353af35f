package managerd

import (
	"context"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/message"
)

// maxSecretRequests limits the queued requests for secrets. Further requests are dropped, because agents ask again.
const maxSecretRequests = 1024

// secretServer answers the requests of agents for secrets (MS-66). It works outside the state machine, which only knows
// references to secrets. Only the goroutine of serveSecrets uses its fields.
type secretServer struct {
	m       *Manager
	from    message.From
	ids     message.IDs
	indexes map[string]secretIndex // by application
}

// secretIndex maps each secret reference in a model to the variables that contain it.
type secretIndex struct {
	graph     *model.Graph
	instances []*model.Instance
	uses      map[string][]model.SecretUse
}

// serveSecrets answers requests for secrets until ctx is cancelled.
func (m *Manager) serveSecrets(ctx context.Context) {
	own := randomUUID()
	s := secretServer{
		m:       m,
		from:    message.From{Kind: message.FromManager, Epoch: own},
		ids:     message.NewIDs(own, 0),
		indexes: map[string]secretIndex{},
	}

	for {
		select {
		case <-ctx.Done():
			return
		case request := <-m.secretRequests:
			s.answerRequest(request)
		}
	}
}

// answerRequest seals the requested secrets, and sends them to the queue of the agent that the request names. An agent
// that pretends to be another agent therefore receives nothing.
func (s *secretServer) answerRequest(request *message.Envelope) {
	m := s.m
	want := request.Body.(*message.SecretWant)

	from := request.From
	app, _ := m.App(from.App)
	if st, _ := app.Status(from.Scope); !st.Machine || request.Domain != m.cfg.Domain {
		return
	}

	give := &message.SecretGive{}
	for _, id := range want.Secrets {
		sealed := message.SealedSecret{SecretID: id}
		value, err := s.valueFor(app, from.Scope, id)
		if err == nil {
			sealed.Sealed, err = want.Seal(id, value)
		}

		if err != nil {
			sealed.Refused = err.Error()
			m.log.Warn("an agent gets no secret", "app", from.App,
				"instance", from.Scope, "secret", id.Ref, "error", err)
		}

		give.Secrets = append(give.Secrets, sealed)
	}

	s.from.Seq++

	err := m.bus.Publish(message.Agent(from.App, from.Scope), &message.Envelope{
		ID:     s.ids.Next(),
		Type:   give.Type(),
		Time:   m.cfg.Now(),
		Domain: m.cfg.Domain,
		From:   s.from,
		Corr:   request.Corr,
		Cause:  request.ID,
		Body:   give,
	})
	if err != nil {
		m.log.Warn("send secrets to an agent", "app", from.App, "instance", from.Scope, "error", err)
	}
}

// valueFor returns the value of a secret, or an error unless the recipes on the machine need it.
func (s *secretServer) valueFor(app App, machine string, id message.SecretID) (string, error) {
	owner := app
	if id.App != app.Name {
		owner, _ = s.m.App(id.App)
	}

	uses := s.secretUses(owner)[id.Ref]
	if !slices.ContainsFunc(uses, func(u model.SecretUse) bool { return machineNeedsSecret(app, machine, owner, u) }) {
		return "", i18n.Errorf("no instance on %s exports or imports it", machine)
	}

	ref := uses[0].Ref
	switch cfg := &s.m.cfg; {
	case ref.Generated() && cfg.GeneratedSecret != nil:
		ref.Path = permanentPath(owner, ref.Path)
		if members := membersOf(owner, ref); members != nil {
			return s.clusterValue(id.App, ref, members)
		}

		return cfg.GeneratedSecret(id.App, ref, replicasOf(owner, ref.Path)...)
	case !ref.Generated() && cfg.InstanceSecret != nil:
		return cfg.InstanceSecret(id.App, uses)
	}

	return "", i18n.Errorf("this manager has no store of secrets")
}

// permanentPath returns the path of the instance that a temporary replica stands in for, whose sessions and data it must
// be able to use. It returns any other path unchanged.
func permanentPath(app App, path string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	root := "/" + name
	if st, _ := app.Status(root); st.Surge && st.CopyOf != "" {
		return st.CopyOf + strings.TrimPrefix(path, root)
	}

	return path
}

// replicasOf returns the permanent instances that may get the requests for an instance.
func replicasOf(app App, path string) (replicas []string) {
	g := app.Graph
	own := model.Find(app.Instances, path)
	if own == nil || !sharesRequests(g, own.Component) {
		return nil
	}

	for other, i := range model.Walk(app.Instances) {
		isAlike := i.Component == own.Component && slices.Equal(model.Consumers(g, i), model.Consumers(g, own))
		if isAlike && permanentPath(app, other) == other {
			replicas = append(replicas, other)
		}
	}

	return replicas
}

// sharesRequests reports whether any instance of a component may get a request: it is an image, or it is behind a load
// balancer. Each instance must then accept the passwords of the others, and the sessions and tokens that they have signed.
func sharesRequests(g *model.Graph, component string) bool {
	facet := g.Facet(agent.BackendPrefix)
	isBackend := facet != nil && g.HasFacet(g.Component(component), facet)

	return isBackend || g.ExportsVariable(component, model.LoadBalancing) || g.Policy(component).Image
}

// secretUses returns the variables of an application that contain secrets, by reference. The result is cached until the
// model changes.
func (s *secretServer) secretUses(app App) map[string][]model.SecretUse {
	if app.Graph == nil {
		return nil
	}

	index := s.indexes[app.Name]
	if index.graph != app.Graph || !slices.Equal(index.instances, app.Instances) {
		index = secretIndex{app.Graph, app.Instances, map[string][]model.SecretUse{}}
		for _, u := range model.SecretUses(app.Graph, app.Instances) {
			index.uses[u.Ref.String()] = append(index.uses[u.Ref.String()], u)
		}
		s.indexes[app.Name] = index
	}

	return index.uses
}

// machineNeedsSecret reports whether any recipe on a machine of app gets the variable that u describes. The variable
// belongs to owner, which may be another application.
func machineNeedsSecret(app App, machine string, owner App, u model.SecretUse) bool {
	g := app.Graph
	bound := slices.Contains(app.Bindings[owner.ExportsPrefix], owner.Name)
	var below func(path string, i *model.Instance) bool
	below = func(path string, i *model.Instance) bool {
		c := g.Component(i.Component)
		switch {
		case g.IsMachine(c) && path != machine:
			return false
		case app.Name == owner.Name && u.Reaches(g, path, i.Component),
			bound && u.ReachesExternal(owner.ExportsPrefix, owner.Exports, g.Imports(c)):
			return true
		}

		return slices.ContainsFunc(i.Children, func(child *model.Instance) bool {
			return below(path+"/"+child.Name, child)
		})
	}

	root := model.Find(app.Instances, machine)
	return root != nil && below(machine, root)
}
