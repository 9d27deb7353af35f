package setup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// These are the answers to TopicLayout: all machines on one server, or one server for each machine. Each answer is also
// a flag.
const (
	OneServer   = targetkeys.OneServer
	MachineEach = "machine-each"
)

// modelSize counts the machines and the image instances of a model.
type modelSize struct{ machines, images int }

// measureModel returns the size of the application's model, or zero for a kind without a choice of layout. A model with
// severe problems has no machines.
func (a Application) measureModel(k Kind) (n modelSize) {
	if !k.offersServer() {
		return n
	}

	machines, _ := a.Machines(map[string]string{"handler": k.Handler})
	n.machines = len(machines)

	app := load.Dir(a.files(), load.Options{}, nil).App
	for _, i := range model.Walk(app.Instances) {
		if app.Graph.Policy(i.Component).Image {
			n.images++
		}
	}

	return n
}

// memory estimates the memory that a single server needs, in MiB. An image counts twice, because nothing is known about
// its program.
func (n modelSize) memory() int {
	const system, each = 512, 256
	return system + each*(n.machines+n.images)
}

// offersServer reports whether the user can choose the layout for this kind.
func (k Kind) offersServer() bool { return k.isCloud() || k.Name == "ssh" }

// layoutOf returns the answer to TopicLayout or its default, and "" if the question is not asked.
func layoutOf(k Kind, n modelSize, ownAnswers target.Answers, hostList string) string {
	hosts, _ := targetkeys.ParseHosts(hostList) // the handler reports an error
	switch {
	case !k.offersServer() && k.Name != "docker":
		return ""
	case ownAnswers[TopicLayout] != "":
		return strings.ToLower(ownAnswers[TopicLayout])
	case ownAnswers[TopicDomain] != "", ownAnswers[TopicBackup] != "":
		return OneServer
	case !k.offersServer():
		return ""
	case ownAnswers[TopicManager] == "" && (n.images > 0 || (len(hosts) == 1 && n.machines > 1)):
		return OneServer
	}

	return MachineEach
}

// layoutQuestions returns the question about the layout, and the questions that only apply to one server.
func (a Application) layoutQuestions(layout string) []target.Question {
	q := target.Question{Topic: TopicLayout, Value: layout, Choices: []target.Choice{
		{Value: OneServer, Detail: a.translate("all machines are containers on one server")},
		{Value: MachineEach, Detail: a.translate("each machine has a server of its own")},
	}}

	switch layout {
	case "":
		return nil
	case OneServer:
		return []target.Question{q, {Topic: TopicDomain, Optional: true}, {Topic: TopicBackup, Optional: true}}
	}

	return []target.Question{q}
}

// Answer sets an answer. Changing the layout also drops the answers to the questions that the new layout does not ask.
func Answer(answers target.Answers, topic target.Topic, value string) {
	answers[topic] = value
	switch layout := strings.ToLower(strings.TrimSpace(value)); {
	case topic != TopicLayout:
	case layout == OneServer:
		delete(answers, TopicManager)
	case layout == MachineEach:
		delete(answers, TopicDomain)
		delete(answers, TopicBackup)
	}
}

// Flag returns the arguments of roboconf env add that give this answer.
func (f Field) Flag() []string {
	if f.Topic == TopicLayout {
		return []string{"--" + strings.ToLower(f.Value)}
	}
	return []string{"--" + string(f.Topic), f.Value}
}

// plainDomains normalizes a list of domain names. It removes duplicates, and the scheme and the trailing slash of names
// that were copied from a browser.
func plainDomains(text string) string {
	var names []string
	for name := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(text), ",", " ")) {
		plain := strings.TrimPrefix(strings.TrimPrefix(name, "https://"), "http://")
		plain = strings.TrimRight(plain, "/.")
		if domainName.MatchString(plain) {
			name = plain
		}

		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	return strings.Join(names, ", ")
}

var domainName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z0-9]([a-z0-9-]*[a-z0-9])?$`)

// checkLayout returns an error for the first answer that does not fit the layout.
func (a Application) checkLayout(d Draft, ownAnswers target.Answers) error {
	switch d.layout {
	case OneServer:
		return a.checkServer(d, ownAnswers)
	case "":
		if ownAnswers[TopicLayout] != "" {
			return a.mistake(TopicLayout,
				"a cluster places the machines itself; for one server, use --on ssh or a cloud")
		}
	case MachineEach:
		for _, topic := range []target.Topic{TopicDomain, TopicBackup} {
			if ownAnswers[topic] != "" {
				return a.mistake(topic, "only one server has it; leave it out, or choose --one-server")
			}
		}
	default:
		return a.mistake(TopicLayout, "write one-server or machine-each, not %q", ownAnswers[TopicLayout])
	}

	return nil
}

// checkServer validates the answers for the one-server layout.
func (a Application) checkServer(d Draft, ownAnswers target.Answers) error {
	switch hosts := d.hosts(); {
	case len(hosts) > 1 && d.size.images > 0:
		return a.mistake(target.TopicHosts,
			"the images of the model run on one server; name one host, or use a cluster")
	case len(hosts) > 1:
		return a.mistake(target.TopicHosts, "one server is one host; name only one, or choose --machine-each")
	case ownAnswers[TopicManager] != "":
		return a.mistake(TopicManager, "one server runs its manager itself; leave it out, or choose --machine-each")
	case !d.Kind.offersServer() && strings.Contains(strings.TrimPrefix(d.Value(target.TopicEndpoint), "unix:"), "://"):
		return a.mistake(target.TopicEndpoint, "for one server on another host, use --on ssh --hosts USER@HOST")
	}

	return cmp.Or(a.checkDomain(ownAnswers[TopicDomain]), a.checkBackup(ownAnswers[TopicBackup]))
}

// checkDomain rejects the first name that cannot get a certificate.
func (a Application) checkDomain(names string) error {
	for _, name := range targetkeys.Items(names) {
		if _, err := netip.ParseAddr(name); err == nil {
			return a.mistake(TopicDomain, "%s is an address; without a domain, the server answers there with HTTP",
				name)
		}

		if !domainName.MatchString(name) {
			return a.mistake(TopicDomain, "write a name such as shop.example.org, in ASCII and without a port, "+
				"a path or *, not %q", name)
		}
	}

	return nil
}

// checkBackup rejects a backup location that a plan would reject. The error does not repeat the location, because it
// may contain a password.
func (a Application) checkBackup(place string) error {
	if place == "" || a.IsBackupPlace(place) {
		return nil
	}

	login, folder, isRemote := strings.Cut(place, ":")
	if same := "sftp://" + login + "/" + strings.TrimPrefix(folder, "~/"); isRemote && a.IsBackupPlace(same) {
		return a.mistake(TopicBackup, "that is the syntax of scp; write %s", same)
	}

	return a.mistake(TopicBackup, "write sftp://USER@HOST/DIR, s3://HOST/BUCKET or /DIR, without a password")
}

// hosts returns the SSH hosts in the answers. It returns none if the list is invalid, which the handler reports.
func (d Draft) hosts() []targetkeys.SSHHost {
	hosts, _ := targetkeys.ParseHosts(d.offer.answers[target.TopicHosts])
	return hosts
}

// firstHost returns the first SSH host as the address of a manager, or "" if there is none.
func (d Draft) firstHost() string {
	hosts := d.hosts()
	if len(hosts) == 0 {
		return ""
	}

	address := hosts[0].Address()
	if !hosts[0].HasPort { // the ssh configuration may specify another port
		address = strings.TrimSuffix(address, ":"+hosts[0].Port)
	}

	if user := cmp.Or(hosts[0].User, d.offer.answers[target.TopicUser]); user != "" {
		address = user + "@" + address
	}

	return "ssh://" + address
}

// withMemory returns a copy of the answers. For one server, the copy asks for enough memory for the model.
func (n modelSize) withMemory(answers target.Answers, oneServer bool) target.Answers {
	all := maps.Clone(answers)
	if oneServer {
		all[target.TopicMemory] = strconv.Itoa(n.memory())
	}
	return all
}

// quoteOtherLayout returns what the layout that is not chosen would cost.
func (a Application) quoteOtherLayout(ctx context.Context, handler target.Proposer, d Draft, o *offer) quote {
	p, answers := o.Proposal, a.withDebianRelease(o.answers)
	if answers[target.TopicSize] == "" && d.size.memory() > answers.Memory() {
		var err error
		p, err = handler.Propose(ctx, d.size.withMemory(answers, !o.oneServer))
		err = cmp.Or(err, a.checkReferences(&offer{answers: o.answers, Proposal: p}))
		if err != nil || slices.ContainsFunc(p.Questions, isUnanswered) {
			return quote{}
		}
	}

	return a.quoteProposal(ctx, handler, d.Kind, p.Settings, !o.oneServer)
}

// describeOtherLayout says what the layout that is not chosen would cost.
func (a Application) describeOtherLayout(d Draft) (lines []string) {
	if other := d.offer.otherQuote; len(other.machines) > 0 {
		bill, _ := a.billOf(other) // the line for the chosen layout reports the error
		if month := monthlyPriceText(bill); month != "" && other.oneServer {
			lines = append(lines, a.translate("With one-server: %s.", month))
		} else if month != "" {
			lines = append(lines, a.translate("With machine-each: %s.", month))
		}
	}

	return lines
}

// describeLayout returns the warnings about what the chosen layout lacks.
func (a Application) describeLayout(d Draft) (lines []string) {
	if d.oneServer() {
		if d.Value(TopicDomain) == "" {
			lines = append(lines, a.translate("Without a domain, the application has no HTTPS."))
		}
		if d.Value(TopicBackup) == "" {
			lines = append(lines, a.translate("Without a place for backups, the data are only on the server."))
		}
		return lines
	}

	if d.size.images > 0 {
		lines = append(lines, a.translate("The model has images, which need one-server: it cannot be deployed."))
	}

	if hosts := d.hosts(); len(hosts) > 0 && d.size.machines > len(hosts) {
		lines = append(lines,
			a.translate("The model has %d machines, and each needs a host of its own.", d.size.machines))
	}

	if host := d.firstHost(); host != "" && d.managerHost() == "" {
		lines = append(lines, a.translate("Only this folder can push, and rules and backups need this host; "+
			"manager = %s avoids that.", host))
	}

	return lines
}

// monthlyPriceText says what a bill amounts to per month, or returns "" if that is not known.
func monthlyPriceText(b price.Bill) i18n.Text {
	switch amount := fmt.Sprintf("%.2f %s", b.Month, b.Currency); {
	case b.Month == 0:
		return ""
	case b.Unknown > 0:
		return i18n.Textf("more than %s a month", amount)
	default:
		return i18n.Textf("%s a month", amount)
	}
}

// Server describes the server of a one-server environment, for a list.
type Server struct {
	Host    string    `json:"host,omitempty"`    // as for ssh, if the files name it
	Address string    `json:"address,omitempty"` // the application's URL, if it has a domain
	Price   i18n.Text `json:"price,omitempty"`   // in words, based on the stored prices
}

// Words describes the server in one line.
func (s Server) Words() i18n.Text {
	return i18n.Join(", ", "one server", i18n.Raw(s.Host), i18n.Raw(s.Address), s.Price)
}

// ServerOf describes the server of an environment from its files, without any request. It returns nil unless the
// environment is one-server.
func (a Application) ServerOf(e environment.Environment) *Server {
	if !e.OneServer() {
		return nil
	}

	s := &Server{}
	if !e.Manager.InCloud() {
		s.Host = e.Manager.String()
	}

	if names := targetkeys.Items(target.ServerSettings(e.Target)[targetkeys.Domain]); len(names) > 0 {
		s.Address = "https://" + names[0]
	}

	for _, name := range cloudsOf(e.Server) {
		handler, release := a.openHandler(name)
		table, err := price.Read(a.files(), name)
		if priced, ok := handler.(target.Priced); ok && err == nil { // roboconf check reports the error
			var bill price.Bill
			bill.Add(table, priced.Parts(target.ServerMachine(handler, e.Server)))
			s.Price = monthlyPriceText(bill)
		}
		release()
	}

	return s
}

// ProviderOf returns the properties of the targets as the files of an environment name them. For one server, they
// describe the server rather than its containers.
func ProviderOf(e environment.Environment) map[string]string {
	if e.Server != nil {
		return e.Server
	}
	return e.Target
}

// writeServer adds the lines of a one-server environment.
func (t *propertiesBuilder) writeServer(d Draft) {
	t.section("The target provides one server. It runs the manager, and all machines as containers.")
	t.set(targetkeys.OneServer, "true")
	t.writeSharedKeys(d, "The names of the application, with HTTPS. They must lead to the server.")
}

// writeSharedKeys adds the lines that one server and clusters have in common.
func (t *propertiesBuilder) writeSharedKeys(d Draft, aboutDomain i18n.Text) {
	if domain := d.Value(TopicDomain); domain != "" {
		t.comment(aboutDomain)
		t.set(targetkeys.Domain, domain)
	}

	t.writePageCheck()

	if backup := d.Value(TopicBackup); backup != "" {
		t.comment("Where the backups go.")
		t.set(targetkeys.Backup, backup)
	}
}
