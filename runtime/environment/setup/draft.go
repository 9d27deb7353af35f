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

// Draft is an environment that is not written yet. One with only its Kind is the first argument of Propose.
type Draft struct {
	Kind Kind
	// Reviewed is set if a user sees the defaults before they are written. Otherwise the manager of hosts stays local,
	// because scripts rely on that.
	Reviewed bool
	// OffersProtection adds a field for TopicProtected, even without an answer.
	OffersProtection bool
	Fields           []Field
	// Summary says what it costs, when it ends and who reaches it. It is nil while Err is set.
	Summary []string
	// Err is why it cannot be written. It is a *Mistake if a field can be named.
	Err error

	offer  *offer
	demand demand
	layout string // see layoutOf
}

// Field is a question with its words.
type Field struct {
	target.Question
	Label, Hint string
}

// Shown returns the value for a screen, which never is a password, and what the account says of it.
func (f Field) Shown() (value, detail string) {
	if f.Topic == target.TopicPassword && f.Value != "" {
		return "********", ""
	}

	for _, c := range f.Choices {
		if c.Value == f.Value {
			return f.Value, c.Detail
		}
	}

	return f.Value, ""
}

// Value returns the answer to a question, or its default; "" if it is not asked.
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

// manager returns the host of the manager that the file names; "" for none.
func (d Draft) manager() string {
	if manager := d.Value(TopicManager); !strings.EqualFold(manager, config.LocalManager) {
		return manager
	}
	return ""
}

// offer is what the provider has said to some answers.
type offer struct {
	answers target.Answers
	target.Proposal
	err          error
	oneServer    bool
	quote, other quote // other is for the layout that is not chosen
}

// Propose returns the draft for some answers. It only reads. The provider is asked again unless it has accepted the
// same answers for the last draft.
func (a Application) Propose(ctx context.Context, last Draft, answers target.Answers) Draft {
	d := Draft{Kind: last.Kind, Reviewed: last.Reviewed, offer: last.offer, demand: a.demandOn(last.Kind)}
	d.OffersProtection = last.OffersProtection

	own := target.Answers{}
	theirs := target.Answers{}
	for topic, value := range answers {
		if topic != target.TopicPassword {
			value = strings.TrimSpace(value)
		}

		switch {
		case value == "":
		case topic == TopicManager && !strings.Contains(value, "://") && !strings.EqualFold(value, config.LocalManager):
			own[topic] = "ssh://" + value // as for ssh
		case topic == TopicDomain:
			own[topic] = plainDomains(value)
		case slices.Contains(ownTopics, topic):
			own[topic] = value
		default:
			theirs[topic] = value
		}
	}

	if d.Kind.placesManager() {
		theirs[target.TopicManager] = own[TopicManager]
	}

	d.layout = layoutOf(d.Kind, d.demand, own, theirs[target.TopicHosts])

	if o := d.offer; o == nil || o.err != nil || !maps.Equal(o.answers, theirs) || o.oneServer != d.oneServer() {
		d.offer = a.ask(ctx, d, theirs)
	}

	name := target.Question{Topic: TopicName, Value: freeName("staging", environment.List(a.Dir))}
	mine := slices.Concat(a.layoutQuestions(d.layout), a.ownQuestions(d, own), protectionQuestions(d, own))
	for _, q := range slices.Concat([]target.Question{name}, d.offer.Questions, mine) {
		about := describe(q.Topic)
		q.Value = cmp.Or(own[q.Topic], q.Value)
		d.Fields = append(d.Fields, Field{q, a.translate(about.Label), a.translate(about.Hint)})
	}

	var warnings []string
	warnings, d.Err = a.check(d, own)
	if d.Err == nil {
		d.Summary = slices.Concat(
			a.summary(d), a.describeLayout(d), a.describeCluster(d), a.describeProtection(d), warnings,
		)
	}

	return d
}

// ask asks the handler of a kind for a target, and for its prices once it is complete.
func (a Application) ask(ctx context.Context, d Draft, answers target.Answers) *offer {
	k := d.Kind
	handler, release := a.open(k.Handler)
	defer release()

	o := &offer{answers: answers, oneServer: d.oneServer()}

	if handler == nil {
		o.err = a.errorf("this roboconf cannot propose a target for %s", k.Name)
		return o
	}

	o.Proposal, o.err = handler.Propose(ctx, d.demand.sized(a.withDebian(answers), o.oneServer))
	if o.err != nil || slices.ContainsFunc(o.Questions, isMissing) {
		return o
	}

	o.err = a.checkReferences(o)
	if o.err == nil && k.isCloud() {
		o.quote = a.quoteProposal(ctx, handler, k, o.Settings, o.oneServer)
		hasOther := !o.oneServer || d.demand.images == 0
		if hasOther && o.quote.err == nil { // after an error, the user would wait twice
			o.other = a.quoteOther(ctx, handler, d, o)
		}
	}

	return o
}

// withDebian returns a copy of some answers. It asks for Debian 12 if a recipe has a package of only that release.
func (a Application) withDebian(answers target.Answers) target.Answers {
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

func isMissing(q target.Question) bool { return q.Value == "" && !q.Optional }

// checkReferences refuses a name from the account that would run a command or read a file as a part of a target.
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

// ownQuestions returns the questions that follow those of the handler, with their defaults.
func (a Application) ownQuestions(d Draft, own target.Answers) []target.Question {
	k := d.Kind
	manager := target.Question{Topic: TopicManager, Value: cmp.Or(d.offer.Manager, config.LocalManager)}
	if d.Reviewed {
		manager.Value = cmp.Or(d.firstHost(), manager.Value)
	}

	expires := target.Question{Topic: TopicExpires, Value: Never}
	for _, value := range []string{"1h", "8h", "1d", "7d", Never} {
		expires.Choices = append(expires.Choices, target.Choice{Value: value})
	}

	if k.isCloud() && own[TopicDomain] == "" && own[TopicBackup] == "" && !isYes(own[TopicProtected]) {
		expires.Value = "8h"
	}

	questions := append(a.clusterQuestions(k, own), expires)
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

// check returns why a draft cannot be written, otherwise the warnings about its files.
func (a Application) check(d Draft, own target.Answers) (warnings []string, err error) {
	if err := cmp.Or(a.CheckName(d.Value(TopicName)), a.checkOffer(d), a.checkLayout(d, own)); err != nil {
		return nil, err
	}

	for _, t := range Topics() {
		answer := cmp.Or(own[t.Name], d.offer.answers[t.Name])
		isUsed := func(s target.Setting) bool { return strings.Contains(s.Value, answer) }
		if _, asked := d.Field(t.Name); answer != "" && !asked && !slices.ContainsFunc(d.offer.Settings, isUsed) {
			return nil, a.mistake(t.Name, "an environment on %s does not need it", d.Kind.Name)
		}
	}

	if err := cmp.Or(a.checkRegistry(d), a.checkProtection(d)); err != nil {
		return nil, err
	}

	return a.checkFiles(d)
}

// checkOffer returns the error of the handler, or the first question without an answer.
func (a Application) checkOffer(d Draft) error {
	o := d.offer
	missing := slices.IndexFunc(o.Questions, isMissing)
	switch {
	case o.err != nil && len(o.Questions) == 0:
		return o.err
	case o.err != nil:
		last := o.Questions[len(o.Questions)-1]
		return &Mistake{Topic: last.Topic, Err: o.err, Missing: isMissing(last), text: a.explain(last, o.err)}
	case missing >= 0:
		about := describe(o.Questions[missing].Topic)
		m := a.mistake(about.Name, "a value is needed: %s", a.translate(about.Hint))
		m.Missing = true
		return m
	}

	return nil
}

// summary says what a draft costs, when it ends and who reaches it.
func (a Application) summary(d Draft) (lines []string) {
	if d.Kind.isCloud() {
		lines = a.describeQuote(d.offer.quote)
	}

	lines = append(lines, a.describeOther(d)...)
	if end := d.Value(TopicExpires); isNever(end) {
		lines = append(lines, a.translate("It has no end: it runs until you destroy it."))
	} else if d.oneServer() && d.Kind.isCloud() {
		lines = append(lines, a.translate("It powers off %s after the first push; its data stay, and may cost.", end))
	} else {
		lines = append(lines,
			a.translate("It is destroyed %s after the first push, with the data on its machines.", end))
	}

	switch networks, _ := targetkeys.ParseAllow(d.Value(TopicAllow)); { // check has parsed them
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
