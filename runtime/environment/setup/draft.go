package setup

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

// Draft is an environment that has not been written yet. For the first call to Propose, only its Kind is needed.
type Draft struct {
	Kind Kind
	// Reviewed is set if a user sees the defaults before they are written. Otherwise the manager of SSH hosts stays
	// local by default, because scripts rely on that.
	Reviewed bool
	// OffersSafeguards adds fields for TopicProtected and TopicAlerts, even if there are no answers to them.
	OffersSafeguards bool
	Fields           []Field
	// Summary says what the environment costs, when it expires and who can reach it. It is nil while Err is set.
	Summary []string
	// Err is the reason why the draft cannot be written. It is a *Mistake if a specific field is at fault.
	Err error

	offer  *offer
	size   modelSize
	layout string // see layoutOf
	isMove bool   // the environment exists, and the draft describes its new place
}

// Field is a question with its translated label and hint.
type Field struct {
	target.Question
	Label, Hint string
}

// Shown returns the value to display, with credentials masked, and the detail that the provider gives for that value.
func (f Field) Shown() (value, detail string) {
	if f.Topic == target.TopicPassword && f.Value != "" {
		return "********", ""
	}

	if f.IsSecretURL() {
		u := parseWebURL(f.Value)
		return u.Scheme + "://" + u.Host + "/********", ""
	}

	for _, c := range f.Choices {
		if c.Value == f.Value {
			return f.Value, c.Detail
		}
	}

	return f.Value, ""
}

// Value returns the answer to a question or its default, and "" if the question is not asked.
func (d Draft) Value(topic target.Topic) string {
	f, _ := d.Field(topic)
	return f.Value
}

// Field returns the question about a topic.
func (d Draft) Field(topic target.Topic) (Field, bool) {
	if at := slices.IndexFunc(d.Fields, func(f Field) bool { return f.Topic == topic }); at >= 0 {
		return d.Fields[at], true
	}
	return Field{}, false
}

func (d Draft) oneServer() bool { return d.layout == OneServer }

// managerHost returns the manager's host that the file will name, or "" for a local manager.
func (d Draft) managerHost() string {
	if manager := d.Value(TopicManager); !strings.EqualFold(manager, config.LocalManager) {
		return manager
	}
	return ""
}

// offer is the provider's response to a set of answers.
type offer struct {
	answers target.Answers
	target.Proposal
	err               error
	oneServer         bool
	quote, otherQuote quote // otherQuote is for the layout that is not chosen
}

// Propose returns the draft for a set of answers. It changes nothing. The provider is asked again, unless it has
// accepted the same answers for the last draft.
func (a Application) Propose(ctx context.Context, last Draft, answers target.Answers) Draft {
	d := Draft{Kind: last.Kind, Reviewed: last.Reviewed, offer: last.offer, size: a.measureModel(last.Kind)}
	d.OffersSafeguards = last.OffersSafeguards
	d.isMove = last.isMove

	ownAnswers := target.Answers{}
	handlerAnswers := target.Answers{}
	for topic, value := range answers {
		if topic != target.TopicPassword {
			value = strings.TrimSpace(value)
		}

		switch {
		case value == "", declinesAlerts(topic, value):
		case topic == TopicManager && !strings.Contains(value, "://") && !strings.EqualFold(value, config.LocalManager):
			ownAnswers[topic] = "ssh://" + value // as for ssh
		case topic == TopicDomain:
			ownAnswers[topic] = plainDomains(value)
		case slices.Contains(ownTopics, topic):
			ownAnswers[topic] = value
		default:
			handlerAnswers[topic] = value
		}
	}

	if d.Kind.needsManagerLocation() {
		handlerAnswers[target.TopicManager] = ownAnswers[TopicManager]
	}

	if domain := ownAnswers[TopicDomain]; d.Kind.isCluster() && domain != "" {
		handlerAnswers[TopicDomain] = domain
	}

	d.layout = layoutOf(d.Kind, d.size, ownAnswers, handlerAnswers[target.TopicHosts])

	if o := d.offer; o == nil || o.err != nil ||
		!maps.Equal(o.answers, handlerAnswers) || o.oneServer != d.oneServer() {
		d.offer = a.requestOffer(ctx, d, handlerAnswers)
	}

	name := target.Question{Topic: TopicName, Value: freeName("staging", environment.List(a.Dir))}
	ownQuestions := slices.Concat(a.layoutQuestions(d.layout),
		a.ownQuestions(d, ownAnswers), protectionQuestions(d, ownAnswers), alertQuestions(d, ownAnswers))
	for _, q := range slices.Concat([]target.Question{name}, withDomainQuestion(d), ownQuestions) {
		about := describeTopic(q.Topic)
		q.Value = cmp.Or(ownAnswers[q.Topic], q.Value)
		d.Fields = append(d.Fields, Field{q, a.translate(about.Label), a.translate(about.Hint)})
	}

	var warnings []string
	warnings, d.Err = a.checkDraft(d, ownAnswers)
	if d.Err == nil && d.isMove {
		d.Summary = slices.Concat(a.describeMove(d), warnings)
	} else if d.Err == nil {
		d.Summary = slices.Concat(
			a.summaryLines(d), a.describeLayout(d), a.describeCluster(d), a.describeProtection(d),
			a.describeAlerts(d), warnings,
		)
	}

	return d
}

// requestOffer asks the handler of the draft's kind to propose a target and, once the target is complete, fetches its
// prices.
func (a Application) requestOffer(ctx context.Context, d Draft, answers target.Answers) *offer {
	k := d.Kind
	handler, release := a.openHandler(k.Handler)
	defer release()

	o := &offer{answers: answers, oneServer: d.oneServer()}

	if handler == nil {
		o.err = a.errorf("this roboconf cannot propose a target for %s", k.Name)
		return o
	}

	o.Proposal, o.err = handler.Propose(ctx, d.size.withMemory(a.withDebianRelease(answers), o.oneServer))
	if o.err != nil || slices.ContainsFunc(o.Questions, isUnanswered) {
		return o
	}

	o.err = a.checkReferences(o)
	if o.err == nil && k.isCloud() {
		o.quote = a.quoteProposal(ctx, handler, k, o.Settings, o.oneServer)
		hasOther := !o.oneServer || d.size.images == 0
		if hasOther && o.quote.err == nil { // after an error, the user would wait twice
			o.otherQuote = a.quoteOtherLayout(ctx, handler, d, o)
		}
	}

	return o
}

// withDebianRelease returns a copy of the answers. The copy asks for Debian 12 if a recipe needs a package that only
// that release has.
func (a Application) withDebianRelease(answers target.Answers) target.Answers {
	all := target.Answers{}
	maps.Copy(all, answers)

	g := load.Dir(os.DirFS(a.Dir), load.Options{}, nil).App.Graph
	for _, c := range g.Components() {
		if len(debian.Newest.Lacks(strings.Fields(g.Policy(c.Name).Packages))) > 0 {
			all[target.TopicDebian] = debian.Bookworm.Number()
		}
	}

	return all
}

// isUnanswered reports whether a required question has no answer.
func isUnanswered(q target.Question) bool { return q.Value == "" && !q.Optional }

// checkReferences rejects a value from the provider's account that would run a command or read a file when it is used
// in a target.
func (a Application) checkReferences(o *offer) error {
	typed := slices.Collect(maps.Values(o.answers))
	for _, s := range o.Settings {
		acts := strings.Contains(s.Value, "${exec:") || strings.Contains(s.Value, "${file:")
		if acts && !s.Secret && !slices.Contains(typed, s.Value) {
			return a.errorf("%q cannot be the value of %s, because it would be read as a reference", s.Value, s.Key)
		}
	}

	return nil
}

// ownQuestions returns the questions that this package asks after the handler's questions, with their defaults.
func (a Application) ownQuestions(d Draft, ownAnswers target.Answers) []target.Question {
	k := d.Kind
	manager := target.Question{Topic: TopicManager, Value: cmp.Or(d.offer.Manager, config.LocalManager)}
	if d.Reviewed {
		manager.Value = cmp.Or(d.firstHost(), manager.Value)
	}

	expires := target.Question{Topic: TopicExpires, Value: Never}
	for _, value := range []string{"1h", "8h", "1d", "7d", Never} {
		expires.Choices = append(expires.Choices, target.Choice{Value: value})
	}

	if k.isCloud() && ownAnswers[TopicDomain] == "" &&
		ownAnswers[TopicBackup] == "" && !isYes(ownAnswers[TopicProtected]) {
		expires.Value = "8h"
	}

	questions := append(a.clusterQuestions(k, ownAnswers), expires)
	if !k.hostsManager() && !d.oneServer() {
		questions = append(questions, manager)
	}

	if k.isCloud() {
		questions = append(questions, target.Question{Topic: TopicBudget, Optional: true})
	}

	if !k.hasFirewall() {
		return questions
	}

	anywhere := []target.Choice{{Value: targetkeys.Anywhere, Detail: a.translate("every address")}}
	allow := target.Question{Topic: TopicAllow, Value: targetkeys.Anywhere, Choices: anywhere}
	return slices.Insert(questions, 0, allow)
}

// checkDraft returns an error if a draft cannot be written, and otherwise the warnings about its files.
func (a Application) checkDraft(d Draft, ownAnswers target.Answers) (warnings []string, err error) {
	if err := a.CheckName(d.Value(TopicName)); err != nil && !d.isMove {
		return nil, err
	}

	if err := cmp.Or(a.checkOffer(d), a.checkLayout(d, ownAnswers)); err != nil {
		return nil, err
	}

	for _, t := range Topics() {
		answer := cmp.Or(ownAnswers[t.Name], d.offer.answers[t.Name])
		isUsed := func(s target.Setting) bool { return strings.Contains(s.Value, answer) }
		if _, asked := d.Field(t.Name); answer != "" && !asked && !slices.ContainsFunc(d.offer.Settings, isUsed) {
			return nil, a.mistake(t.Name, "an environment on %s does not need it", d.Kind.Name)
		}
	}

	if err := cmp.Or(a.checkCluster(d, ownAnswers), a.checkProtection(d), a.checkAlerts(d)); err != nil {
		return nil, err
	}

	return a.checkFiles(d)
}

// checkOffer returns the handler's error, or an error for the first question without an answer.
func (a Application) checkOffer(d Draft) error {
	o := d.offer
	missing := slices.IndexFunc(o.Questions, isUnanswered)
	switch {
	case o.err != nil && len(o.Questions) == 0:
		return o.err
	case o.err != nil:
		last := o.Questions[len(o.Questions)-1]
		return &Mistake{Topic: last.Topic, Err: o.err, Missing: isUnanswered(last), text: a.explainRefusal(last, o.err)}
	case missing >= 0:
		about := describeTopic(o.Questions[missing].Topic)
		m := a.mistake(about.Name, "a value is needed: %s", a.translate(about.Hint))
		m.Missing = true
		return m
	}

	return nil
}

// summaryLines says what a draft costs, when it expires and who can reach it.
func (a Application) summaryLines(d Draft) (lines []string) {
	if d.Kind.isCloud() {
		lines = a.describeQuote(d.offer.quote)
	}

	lines = append(lines, a.describeOtherLayout(d)...)
	if end := d.Value(TopicExpires); isNever(end) {
		lines = append(lines, a.translate("It never expires: it runs until you destroy it."))
	} else if d.oneServer() && d.Kind.isCloud() {
		lines = append(lines, a.translate("It powers off %s after the first deployment; its data is kept, and may "+
			"still be billed.", end))
	} else {
		lines = append(lines,
			a.translate("It is destroyed %s after the first deployment, with the data on its machines.", end))
	}

	switch networks, _ := targetkeys.ParseAllow(d.Value(TopicAllow)); { // checkDraft has validated them
	case !d.Kind.hasFirewall():
	case networks[0].Bits() == 0:
		lines = append(lines, a.translate("SSH and the published ports are open to every address."))
	case d.oneServer():
		lines = append(lines,
			a.translate("The server is open to %s only, so no public authority can issue its certificate.",
				d.Value(TopicAllow)))
	default:
		lines = append(lines, a.translate("SSH and the published ports are open to %s only; the manager must be there.",
			d.Value(TopicAllow)))
	}

	return lines
}

func isNever(answer string) bool {
	return strings.EqualFold(answer, Never) || strings.EqualFold(answer, "jamais")
}
