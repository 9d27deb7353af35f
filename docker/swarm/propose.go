package swarm

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"strings"

	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

// Propose returns the questions for setting up a swarm target (endpoint, image and publishing of ports), and the
// settings that follow from the answers so far. It implements target.Proposer.
func (h *Handler) Propose(ctx context.Context, answers target.Answers) (p target.Proposal, err error) {
	endpoint := target.Question{Topic: target.TopicEndpoint, Value: answers[target.TopicEndpoint]}
	for _, address := range h.discovery.Candidates() {
		endpoint.Value = cmp.Or(endpoint.Value, address)
		endpoint.Choices = append(endpoint.Choices, target.Choice{Value: address})
	}

	p.Questions = []target.Question{endpoint}

	if endpoint.Value == "" {
		return p, nil
	}

	spec := target.Spec{Properties: map[string]string{keyEndpoint: endpoint.Value}}
	if h.Check(spec.Properties) != nil {
		return p, i18n.Errorf("the address of an engine starts with unix://, tcp:// or ssh://, unlike %q",
			endpoint.Value)
	}

	err = h.withSession(ctx, "read the swarm", spec, func(_ context.Context, s session) error {
		return proposeManager(&p, endpoint.Value, answers[target.TopicManager], s.node)
	})
	if err != nil {
		return p, err
	}

	image := answers[target.TopicImage]
	publish := strings.ToLower(cmp.Or(answers[target.TopicPublish], publishNone))
	p.Questions = append(p.Questions, target.Question{Topic: target.TopicImage, Value: image, Optional: true},
		target.Question{
			Topic:   target.TopicPublish,
			Value:   publish,
			Choices: []target.Choice{{Value: publishNone}, {Value: publishHost}},
		})

	if publish != publishNone && publish != publishHost {
		return p, i18n.Errorf("write %s or %s, not %q", publishNone, publishHost, publish)
	}

	p.Settings = append(p.Settings, target.Setting{Key: keyPublish, Value: publish})
	if image != "" {
		p.Settings = append(p.Settings, target.Setting{Key: cluster.ImageKey, Value: image})
	}

	if answers[target.TopicDomain] == "" {
		return p, nil
	}

	err = h.withSession(ctx, "look for Traefik", spec, func(ctx context.Context, s session) error {
		return s.proposeEntrance(ctx, answers, &p)
	})

	return p, err
}

// proposeManager records in p where the manager runs, how it reaches the engine, and how machines reach the manager.
// chosen is the user's answer. If it is empty and the engine is reached over SSH, the manager runs on the node of that
// engine.
func proposeManager(p *target.Proposal, endpoint, chosen string, node swarm.Info) error {
	u, err := url.Parse(endpoint)
	if err != nil {
		return err
	}

	if u.Scheme == "ssh" {
		p.Manager = (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String()
	}

	switch manager := cmp.Or(chosen, p.Manager); {
	case !strings.HasPrefix(manager, "ssh://"):
		// Dialing UDP sends nothing. It only selects a route.
		route, err := net.Dial("udp", net.JoinHostPort(node.NodeAddr, target.ManagerPort))
		if err != nil {
			return classifiedErrorf(target.Invalid,
				"this host has no route to the node at %s, so machines would not reach "+
					"a manager here; choose ssh://USER@HOST of a manager node for it", node.NodeAddr)
		}
		defer route.Close()
		p.ManagerAddress = net.JoinHostPort(route.LocalAddr().(*net.UDPAddr).IP.String(), target.ManagerPort)
	case manager == p.Manager:
		endpoint = "unix://" + cmp.Or(strings.TrimSuffix(u.Path, "/"), "/var/run/docker.sock")
		p.ManagerAddress = net.JoinHostPort(node.NodeAddr, target.ManagerPort)
	}

	p.Settings = []target.Setting{{Key: keyEndpoint, Value: endpoint}, {Key: keyID, Value: node.Cluster.ID}}
	return nil
}
