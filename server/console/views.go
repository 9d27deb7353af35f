package console

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// Views answers the requests of the console about one application.
type Views struct {
	*deployment.Running
	// Plan and Rehearse answer as their routes do.
	Plan     func(context.Context, api.PlanQuery) (api.Plan, error)
	Rehearse func(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error)
}

// Page answers api.GetConsolePage.
func (v Views) Page(ctx context.Context, q api.PageQuery) (page api.Page, err error) {
	p, err := v.presenterFor(ctx, q.Locale)
	if err != nil {
		return page, err
	}
	switch q.View {
	case api.ApplicationsPage:
		page.Sections = p.applications()
	case api.InstancePage:
		page.Sections, err = p.instance(q.Path)
	case api.PlanPage:
		page.Sections, err = p.plan(ctx, api.PlanQuery{Back: q.Release != 0, Release: q.Release, Restart: q.Restart})
	case api.RolloutPage:
		page.Sections, err = p.releases()
	case api.RulesPage:
		page.Sections = p.automation(v.Present().Automation)
	case api.CostsPage:
		page.Sections, err = p.costs(ctx)
	case api.DriftPage:
		page.Sections, err = p.drifts(ctx)
	default:
		err = api.ErrBadRequest.Errorf("there is no view %q", q.View)
	}
	return page, err
}

// presenter writes views for one user.
type presenter struct {
	Views
	book    *locale.Book // nil for English
	zone    *time.Location
	grant   api.Grant
	site    []string // the flag of commands that selects the deployment
	confirm string   // what the user types before an act with a warning
}

func (v Views) presenterFor(ctx context.Context, l api.Locale) (presenter, error) {
	p := presenter{Views: v, zone: time.FixedZone("", l.Offset*60), grant: api.Grant{Role: api.Admin}}
	if grant, limited := api.GrantOf(ctx); limited {
		p.grant = grant
	}
	p.site = []string{"--site", v.Name}
	if v.Environment != "" { // for the folder of the application, because the manager does not know where users have it
		p.site, p.confirm = []string{"--at", v.Environment}, v.Environment
	}
	switch l.Lang {
	case "", "en":
	case "fr":
		p.book = locale.French()
	default:
		return p, api.ErrBadRequest.Errorf("the console has no language %q", l.Lang)
	}
	return p, nil
}

// Say translates a sentence, and removes escape sequences. The tests of package i18n find sentences by this name.
func (p presenter) Say(english string) string { return p.book.Whole(sanitize.Plain(english)) }

// sayAll translates the sentences that are not empty.
func (p presenter) sayAll(english ...string) (texts []string) {
	for _, text := range english {
		if text != "" {
			texts = append(texts, p.Say(text))
		}
	}
	return texts
}

func (p presenter) clock(t time.Time) string { return t.In(p.zone).Format(time.TimeOnly) }

func (p presenter) badge(tone api.Tone, english string) api.Badge {
	return api.Badge{Tone: tone, Label: p.Say(english)}
}

func (p presenter) fact(name, text string) api.Fact {
	return api.Fact{Name: p.Say(name), Text: sanitize.Plain(text)}
}

func (p presenter) timeFact(name string, t time.Time) api.Fact {
	return api.Fact{Name: p.Say(name), Time: t}
}

// known returns the facts that have a value.
func known(facts ...api.Fact) []api.Fact {
	return slices.DeleteFunc(facts, func(f api.Fact) bool { return f.Text == "" && f.Time.IsZero() })
}

// linkTo returns a link to a view of the application.
func (p presenter) linkTo(title string, to url.Values) api.PageLink {
	to.Set("app", p.Name)
	return api.PageLink{Title: p.Say(title), Fragment: to.Encode()}
}

// offer completes an act with its request, and translates it. It is off if the user lacks the role of the route.
func offer[Q, V any](p presenter, route api.Route[Q, V], q Q, a api.Act) api.Act {
	if !p.grant.Role.Includes(route.Role) {
		a.Off = fmt.Sprintf("this needs the role %s, and yours is %s", route.Role, p.grant.Role)
	}
	if a.Warning != "" {
		a.Confirm = p.confirm
	}
	body, _ := json.Marshal(q) // parameters are plain values
	a.Route, a.Body = strings.TrimPrefix(route.Path, api.Prefix), string(body)
	a.Title, a.Warning, a.Off = p.Say(a.Title), p.Say(a.Warning), p.Say(a.Off)
	return a
}

// The warnings of acts.
const (
	stops    = "This stops the instance and what runs on it. Instances that need it may stop too."
	stopsAll = "This stops all software of the application. Its machines keep running."
	restarts = "This stops the instance and what runs on it, then starts them. Instances that need it may stop too."
	applies  = "This executes the steps of the plan. Some of them stop instances that are running."
	promotes = "The rollout passes this gate and goes on to the next one, or to its end. Its steps may stop instances."
	resumes  = "The rollout goes on, and repeats a step that failed. Its steps may stop instances."
	deletes  = "Undeploy recipes may delete data, and the disks of removed machines are lost."
)

// operationAct returns the act that sends an operation.
func (p presenter) operationAct(title string, op manager.Op, warning, off string) api.Act {
	q, err := api.RequestFor(op)
	if err != nil {
		off = cmp.Or(off, err.Error())
	}
	verbs, path, hasPath := strings.Cut(operation.Words(op), " /")
	words := strings.Split(verbs, " ")
	if hasPath {
		words = append(words, "/"+path)
	}
	command := p.command("do", words...)
	return offer(p, api.PostOperation, q, api.Act{Title: title, Command: command, Warning: warning, Off: off})
}

// command returns a command about the application.
func (p presenter) command(verb string, arguments ...string) string {
	return shellword.Join(slices.Concat([]string{"roboconf", verb}, p.site, arguments)...)
}
