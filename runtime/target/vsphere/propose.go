package vsphere

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var _ target.Proposer = (*Handler)(nil)

var errNoTemplate = i18n.Errorf("the account sees no template in this data center")

// Propose derives a target from the user's vCenter. The variables of govc give the defaults. If there are several data
// centers or clusters, it chooses none, because nothing says which one is meant for tests.
func (h *Handler) Propose(ctx context.Context, answers target.Answers) (target.Proposal, error) {
	const op = "read the inventory of vSphere"
	login, err := accountOf(answers)
	p := target.Proposal{Questions: []target.Question{
		{Topic: target.TopicEndpoint, Value: cmp.Or(login.url, answers[target.TopicEndpoint])},
		{Topic: target.TopicUser, Value: login.user},
		{Topic: target.TopicPassword, Value: login.password},
	}}

	if err != nil {
		return target.Proposal{Questions: p.Questions[:1]}, err
	}
	if login.url == "" || login.user == "" || login.password == "" {
		return p, nil
	}

	p.Settings = []target.Setting{
		{Key: keyURL, Value: login.url},
		{Key: keyUser, Value: login.user},
		{Key: keyPassword, Value: login.password, Secret: true},
	}

	if login.anyCertificate {
		p.Settings = append(p.Settings, target.Setting{
			Key:     keyIgnoreCert,
			Value:   "true",
			Comment: "from GOVC_INSECURE",
		})
	}

	var rest proposer
	err = h.withSession(ctx, settings{account: login.account}, func(c *client) error {
		rest = proposer{client: c, answers: answers, login: login}
		return rest.run(ctx)
	})

	if _, answered := errors.AsType[*fault](err); err != nil && !answered && rest.Questions == nil {
		p.Questions = p.Questions[:1] // the address is at fault, not the account
	}

	p.Questions = append(p.Questions, rest.Questions...)
	p.Settings = append(p.Settings, rest.Settings...)
	return p, withProposalAdvice(classifyError(op, target.Spec{}, err))
}

// withProposalAdvice replaces advice in err that names property keys, because there is no file yet. It modifies and
// returns err.
func withProposalAdvice(err error) error {
	e, ok := errors.AsType[*target.Error](err)
	switch _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); {
	case !ok:
	case untrusted:
		e.Fix = "install the certificate of its authority on this host, or set GOVC_INSECURE=true"
	case isFault(err, "InvalidLogin"):
		e.Fix = "check the password, and write the user with its domain: roboconf@vsphere.local"
	case e.Class == target.Invalid && errors.As(err, new(statusError)):
		e.Fix = "check the address"
	}

	return err
}

// proposer asks the questions that need a session.
type proposer struct {
	target.Proposal
	*client
	answers target.Answers
	login   govcLogin
}

// addQuestion adds a question and its setting, and returns the value. Without an answer, the value is the default, or
// else the only choice.
func (p *proposer) addQuestion(topic target.Topic, key, usual string, choices []target.Choice) string {
	value := cmp.Or(strings.Trim(p.answers[topic], " /"), usual)
	if value == "" && len(choices) == 1 {
		value = choices[0].Value
	}

	p.Questions = append(p.Questions, target.Question{Topic: topic, Value: value, Choices: choices})

	if value != "" {
		p.Settings = append(p.Settings, target.Setting{Key: key, Value: value})
	}

	return value
}

// run adds the questions and the settings for the data center, the cluster and the template, and stops early if no data
// center is chosen. It also proposes the datastore of GOVC_DATASTORE, if the data center is govc's default or the only
// one.
func (p *proposer) run(ctx context.Context) error {
	if err := p.checkVCenter(); err != nil {
		return err
	}

	choices, err := p.listChoices(ctx, p.managerRef("rootFolder"), "Datacenter")
	if err != nil {
		return err
	}

	datacenter := p.addQuestion(target.TopicDatacenter, keyDatacenter, pathOf(p.login.datacenter, "", choices), choices)
	if datacenter == "" {
		return checkHasChoices(choices, "data center")
	}

	if err := p.askCluster(ctx, datacenter); err != nil {
		return err
	}

	if err := p.askTemplate(ctx, datacenter); err != nil {
		return err
	}

	if datacenter == pathOf(p.login.datacenter, "", choices) || len(choices) == 1 {
		if name := pathOf(p.login.datastore, path.Join(datacenter, "datastore"), nil); name != "" {
			store := target.Setting{Key: keyDatastore, Value: name, Comment: "from GOVC_DATASTORE"}
			p.Settings = append(p.Settings, store)
		}
	}

	return nil
}

// checkHasChoices returns an error if the user has nothing to choose from.
func checkHasChoices(choices []target.Choice, what i18n.Text) error {
	if len(choices) > 0 {
		return nil
	}
	return i18n.Errorf("the account sees no %s; give it the role Read-only there", what)
}

// pathOf returns the path, relative to a folder, of the object that a variable of govc names by its full path or by its
// last element.
func pathOf(variable, folder string, choices []target.Choice) string {
	name := strings.TrimPrefix(strings.Trim(variable, "/"), folder+"/")
	found := slices.DeleteFunc(slices.Clone(choices), func(c target.Choice) bool { return path.Base(c.Value) != name })
	if len(found) == 1 {
		return found[0].Value
	}

	return name
}

// askCluster adds the question and the setting for the cluster of a data center. It fails if there is nothing to choose
// from, or if the answer names nothing that can run machines.
func (p *proposer) askCluster(ctx context.Context, datacenter string) error {
	folder, err := p.datacenterFolder(ctx, datacenter, "host")
	if err != nil {
		return err
	}

	choices, err := p.listChoices(ctx, folder, "ClusterComputeResource", "ComputeResource")
	if err != nil {
		return err
	}

	root := path.Join(datacenter, "host")
	usual := pathOf(p.login.cluster, root, choices)
	if !slices.Contains(choices, target.Choice{Value: usual}) { // it is in another data center
		usual = ""
	}

	cluster := p.addQuestion(target.TopicCluster, keyCluster, usual, choices)
	if cluster == "" {
		return checkHasChoices(choices, "cluster")
	}

	found, err := p.findByPath(ctx, path.Join(root, cluster))
	if err == nil && !slices.Contains(strings.Fields(poolKinds), found.kind) {
		return notFoundError{keyCluster, path.Join(root, cluster)}
	}

	return err
}

// askTemplate adds the question and the setting for the template to clone. It only has a default if a Debian template
// or exactly one template exists. If the chosen template has too little memory, it also adds a setting for the memory.
func (p *proposer) askTemplate(ctx context.Context, datacenter string) error {
	all, err := p.listCloneSources(ctx, datacenter, p.answers.Debian())
	if err != nil {
		return err
	}

	var choices []target.Choice
	for _, o := range all {
		choices = append(choices, o.choice())
	}

	usual := ""
	if len(all) > 0 && all[0].template && (all[0].debian || len(all) == 1 || !all[1].template) {
		usual = all[0].path
	}

	if usual == "" && p.answers[target.TopicImage] == "" { // a machine that is switched off may contain anything
		p.Questions = append(p.Questions, target.Question{Topic: target.TopicImage, Choices: choices})
		if len(all) == 0 {
			return errNoTemplate
		}
		return nil
	}

	var chosen placement
	s := settings{datacenter: datacenter, template: p.addQuestion(target.TopicImage, keyTemplate, usual, choices)}
	if err := p.resolveSource(ctx, s, &chosen); err != nil {
		return err
	}

	o, err := p.getObject(ctx, chosen.template, propMemory)
	memory := o.values[propMemory].asInt()
	minimum := p.answers.Memory()
	if err == nil && memory < minimum {
		p.Settings = append(p.Settings, target.Setting{
			Key:     keyMemory,
			Value:   strconv.Itoa(minimum),
			Comment: fmt.Sprintf("the template has %d MB", memory),
		})
	}

	return err
}
