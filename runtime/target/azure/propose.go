package azure

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	minGiB          = 2            // the minimum memory of a proposed size
	defaultLocation = "westeurope" // for an account without a preference
)

// proposer asks one question after the other. Its session holds the answers so far.
type proposer struct {
	session
	handler    *Handler
	answers    target.Answers
	proposal   target.Proposal
	chosenSize size
}

// Propose derives a target from the account that the user has logged in to with "az login".
func (h *Handler) Propose(ctx context.Context, answers target.Answers) (target.Proposal, error) {
	p := &proposer{handler: h, answers: answers}
	for _, step := range []func(context.Context) error{p.askSubscription, p.askLocation, p.askSize, p.askImage} {
		if err := step(withRetries(ctx)); err != nil {
			return p.proposal, classifyError("read the account of Azure", target.Spec{}, err)
		}
	}
	return p.proposal, nil
}

// addQuestion adds a question, and returns it so that the caller can add choices. Its value is the user's answer, if
// there is one.
func (p *proposer) addQuestion(topic target.Topic) *target.Question {
	q := target.Question{Topic: topic, Value: strings.TrimSpace(p.answers[topic])}
	p.proposal.Questions = append(p.proposal.Questions, q)
	return &p.proposal.Questions[len(p.proposal.Questions)-1]
}

func (p *proposer) addSetting(key, value, comment string) {
	p.proposal.Settings = append(p.proposal.Settings, target.Setting{Key: key, Value: value, Comment: comment})
}

// askSubscription adds the question for the subscription, whose default is the default subscription of az. It adds the
// settings for the chosen subscription, and creates the clients for the next questions.
func (p *proposer) askSubscription(ctx context.Context) error {
	q := p.addQuestion(target.TopicSubscription)

	list, err := listSubscriptions(ctx)
	if err != nil {
		return err
	}

	for _, s := range list {
		q.Choices = append(q.Choices, target.Choice{Value: s.ID, Detail: s.Name})
	}

	i := slices.IndexFunc(list, func(s subscription) bool {
		return q.Value == "" || strings.EqualFold(s.ID, q.Value) || strings.EqualFold(s.Name, q.Value)
	})
	if i < 0 {
		return i18n.Errorf("%w: %s", errSubscription, q.Value)
	}

	s := list[i]
	q.Value = s.ID
	p.subscription = s.ID
	p.login = login{source: "cli", tenant: s.TenantID}
	p.public = true
	p.addSetting(keyCredentials, p.login.source, "")
	p.addSetting(keyTenant, s.TenantID, "")
	p.addSetting(keySubscription, s.ID, s.Name)
	p.clients, err = p.handler.newClients(p.settings)

	return err
}

// askLocation adds the question and the setting for the region. The default is the location that az is configured with,
// or else the location with the most resource groups. It fails if the subscription does not have the chosen region.
func (p *proposer) askLocation(ctx context.Context) error {
	q := p.addQuestion(target.TopicRegion)

	type location struct {
		Name, DisplayName string
		Metadata          struct{ RegionType, RegionCategory string }
	}

	var answer struct{ Value []location }
	if err := p.get(ctx, "/subscriptions/"+p.subscription+"/locations", locationsVersion, &answer); err != nil {
		return err
	}

	slices.SortFunc(answer.Value, func(a, b location) int { // Recommended before Other
		return cmp.Or(cmp.Compare(b.Metadata.RegionCategory, a.Metadata.RegionCategory), cmp.Compare(a.Name, b.Name))
	})
	for _, l := range answer.Value {
		if l.Metadata.RegionType == "Physical" {
			q.Choices = append(q.Choices, target.Choice{Value: l.Name, Detail: l.DisplayName})
		}
	}

	if q.Value == "" {
		q.Value = configuredLocation(ctx)
	}
	if q.Value == "" {
		q.Value = p.usualLocation(ctx)
	}

	q.Value = regionName(q.Value)
	if !slices.ContainsFunc(q.Choices, func(c target.Choice) bool { return c.Value == q.Value }) {
		return i18n.Errorf("%w: %s", errLocation, q.Value)
	}

	p.location = q.Value
	p.addSetting(keyLocation, p.location, "")
	return nil
}

// usualLocation returns the location with the most resource groups.
func (p *proposer) usualLocation(ctx context.Context) string {
	groups, _ := p.allGroups(ctx) // after an error, the default location is used
	usual := defaultLocation
	count := map[string]int{}
	for _, g := range groups {
		location := stringOf(g.Location)
		count[location]++
		if count[location] > count[usual] {
			usual = location
		}
	}

	return usual
}

// askSize adds the question and the setting for the machine size, and stores the size in p.chosenSize. The default is
// the first offered size with enough memory. It fails if the chosen size is missing or restricted.
func (p *proposer) askSize(ctx context.Context) error {
	q := p.addQuestion(target.TopicSize)

	sizes, err := p.listSizes(ctx)
	if err != nil {
		return err
	}

	quotas, _ := p.listQuotas(ctx) // without them, no size is preferred for its quota
	for _, s := range offeredSizes(sizes, quotas) {
		detail := fmt.Sprintf("%d vCPU, %g GiB", s.cores, s.gib)
		if s.processor == "arm64" {
			detail += ", arm64"
		}

		q.Choices = append(q.Choices, target.Choice{Value: s.name, Detail: detail})

		if s.gib*1024 >= float64(p.answers.Memory()) {
			q.Value = cmp.Or(q.Value, s.name)
		}
	}

	p.size = cmp.Or(q.Value, "any")

	p.chosenSize, err = p.findSize(sizes)
	if err != nil {
		return err
	}

	q.Value = p.chosenSize.name
	p.addSetting(keySize, q.Value, "")
	return nil
}

// offeredSizes returns the sizes with enough memory that the subscription can use. They are sorted to prefer room in
// the quota, then the most common CPU architecture, then burstable sizes, then small sizes.
func offeredSizes(sizes []size, quotas []quota) []size {
	list := slices.DeleteFunc(slices.Clone(sizes), func(s size) bool {
		return s.restricted || s.confidential || s.gib < minGiB
	})
	rank := map[string]int{}
	for _, s := range list {
		for _, unusual := range []bool{
			checkRoom(quotas, s) != nil, s.processor == "arm64", !strings.HasPrefix(s.name, "Standard_B"),
		} {
			rank[s.name] *= 2
			if unusual {
				rank[s.name]++
			}
		}
	}

	slices.SortFunc(list, func(a, b size) int {
		return cmp.Or(cmp.Compare(rank[a.name], rank[b.name]), cmp.Compare(a.gib, b.gib),
			cmp.Compare(a.cores, b.cores), cmp.Compare(a.name, b.name))
	})

	return list
}

// askImage proposes the image of Debian for the size (Debian Wiki, "Cloud/MicrosoftAzure"). Its version is written
// out, so that all machines get the same one.
func (p *proposer) askImage(ctx context.Context) error {
	q := p.addQuestion(target.TopicImage)
	release := p.answers.Debian()

	sku := "-gen2"
	if p.chosenSize.processor == "arm64" {
		sku = "-arm64"
	} else if p.chosenSize.generations == "V1" {
		sku = ""
	}

	name := cmp.Or(q.Value, fmt.Sprintf("Debian:debian-%s:%[1]s%s:latest", release.Number(), sku))
	p.image = parseImage(name)
	if p.image == nil {
		return i18n.Errorf("%w: %q is neither an id nor publisher:offer:sku:version", errImage, name)
	}

	facts, err := p.readImage(ctx)
	if err != nil {
		return err
	}

	if q.Value == "" {
		p.image.Version = &facts.version
		q.Value = nameOfImage(p.image)
		q.Choices = []target.Choice{{Value: q.Value, Detail: release.String()}}
	}

	if err := p.checkCompatible(p.chosenSize, facts); err != nil {
		return err
	}

	p.addSetting(keyImage, q.Value, "")
	return nil
}
