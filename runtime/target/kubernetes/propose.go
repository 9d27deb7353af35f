package kubernetes

import (
	"cmp"
	"context"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/kubernetes/kubeapi"
)

// Propose derives a target from the user's kubeconfig. It accepts a user without permissions, who needs the environment
// in order to print the Role.
func (h *Handler) Propose(ctx context.Context, answers target.Answers) (p target.Proposal, err error) {
	ask := func(topic target.Topic, usual string, choices ...target.Choice) string {
		q := target.Question{Topic: topic, Value: cmp.Or(answers[topic], usual), Choices: choices}
		q.Optional = topic == target.TopicImage
		p.Questions = append(p.Questions, q)
		return q.Value
	}

	contexts, current, err := kubeapi.Contexts()
	if err != nil {
		return p, err
	}

	if len(contexts) == 1 {
		current = contexts[0].Value
	}

	chosen := map[string]string{
		kubeapi.ContextKey:   ask(target.TopicContext, current, contexts...),
		kubeapi.NamespaceKey: answers[target.TopicNamespace],
	}

	c, err := h.clientFor(chosen)
	if err != nil {
		return p, err
	}

	err = h.withClient("check the cluster", target.Spec{Properties: chosen}, func(c *kubeapi.Client) error {
		return checkNamespace(ctx, c)
	})
	if err == nil || kubeapi.ReasonOf(err) == kubeapi.NoNamespace {
		ask(target.TopicNamespace, c.Namespace)
	}

	if err != nil {
		return p, err
	}

	image := ask(target.TopicImage, "", target.Choice{Value: debian.Newest.Image()})
	service, err := serviceTypeFor(ask(target.TopicPublish, "none", target.Choice{Value: "none", Detail: clusterIP},
		target.Choice{Value: nodePort}, target.Choice{Value: loadBalancer}))
	p.Settings = []target.Setting{
		{Key: kubeapi.ContextKey, Value: c.Context},
		{Key: kubeapi.ServerKey, Value: c.Server},
		{Key: kubeapi.NamespaceKey, Value: c.Namespace},
		{Key: ServiceKey, Value: service},
	}

	if image != "" {
		p.Settings = append(p.Settings, target.Setting{Key: cluster.ImageKey, Value: image})
	}

	if err == nil {
		err = proposeSharedStorage(ctx, c, answers, &p)
	}

	if err == nil && answers[target.TopicDomain] != "" {
		err = proposeEntrance(ctx, c, answers, &p)
	}

	return p, err
}

// proposeSharedStorage adds the question for the storage class of shared folders to p, unless the cluster has none.
func proposeSharedStorage(ctx context.Context, c *kubeapi.Client, answers target.Answers, p *target.Proposal) error {
	classes, isKnown, err := SharedStorageClasses(ctx, c)

	if len(classes) > 0 || answers[target.TopicSharedStorage] != "" {
		p.Offer(target.TopicSharedStorage, SharedStorageClassKey, answers, classes)
	} else if isKnown {
		p.Lacks = append(p.Lacks, lacksSharedStorage)
	}

	return err
}

// proposeEntrance adds the questions and the settings for a domain to p.
func proposeEntrance(ctx context.Context, c *kubeapi.Client, answers target.Answers, p *target.Proposal) error {
	found, err := readEquipment(ctx, c)
	if err != nil {
		return err
	}

	p.Offer(target.TopicIngress, targetkeys.IngressClass, answers, found.classNames())
	if found.knowsClasses && len(found.classes) == 0 {
		p.Lacks = append(p.Lacks, lacksController)
	}

	var secrets []string
	if answers[target.TopicIssuer] == "" {
		secrets, err = findTLSSecrets(ctx, c, targetkeys.Items(answers[target.TopicDomain]))
	}

	// A certificate that the user has prepared for these names goes before an issuer.
	secret := p.Offer(target.TopicTLSSecret, targetkeys.TLSSecret, answers, secrets)
	if secret != "" {
		found.issuers = nil
	}

	switch issuer := p.Offer(target.TopicIssuer, targetkeys.TLSIssuer, answers, found.issuers); {
	case secret != "" || issuer != "":
	case found.hasCertManager:
		p.Lacks = append(
			p.Lacks, "no issuer of cert-manager was found, and no Secret with a certificate for the domain")
	default:
		p.Lacks = append(p.Lacks, "the cluster has no cert-manager, and no Secret with a certificate for the domain")
	}

	return err
}

// serviceTypeFor returns the type of Services for an answer to TopicPublish.
func serviceTypeFor(answer string) (string, error) {
	switch strings.ToLower(answer) {
	case "none", "clusterip":
		return clusterIP, nil
	case "nodeport", "host": // "host" is Swarm's word for it
		return nodePort, nil
	case "loadbalancer":
		return loadBalancer, nil
	}

	return "", i18n.Errorf("write none, NodePort or LoadBalancer, not %q", answer)
}
