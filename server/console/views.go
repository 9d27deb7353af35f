package console

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// Views answers the requests of the console about one application.
type Views struct {
	*deployment.Running
	// Plan, Diff and Rehearse are the handlers of api.GetPlan, api.GetDiff and api.GetRehearsal.
	Plan     func(context.Context, api.PlanQuery) (api.Plan, error)
	Diff     func(context.Context, api.DiffQuery) (api.Diff, error)
	Rehearse func(ctx context.Context, q api.RehearsalQuery) (api.Rehearsal, error)
}

// Page answers api.GetConsolePage with the content of the requested view.
func (v Views) Page(ctx context.Context, q api.PageQuery) (page api.Page, err error) {
	p, err := v.presenterFor(ctx, q.Locale)
	if err != nil {
		return page, err
	}

	switch q.View {
	case api.ApplicationsPage:
		page.Sections = p.applicationsPage()
	case api.InstancePage:
		page.Sections, err = p.instancePage(q.Path)
	case api.PlanPage:
		page.Sections, err = p.planPage(ctx, api.PlanQuery{
			Back:    q.Release != 0,
			Release: q.Release,
			Restart: q.Restart,
		})
	case api.RolloutPage:
		page.Sections, err = p.releasesPage()
	case api.DiffPage:
		page.Sections, err = p.diffPage(ctx, api.DiffQuery{From: q.From, Release: q.Release})
	case api.RulesPage:
		page.Sections = p.automationPage(v.Present().Automation)
	case api.CostsPage:
		page.Sections, err = p.costsPage(ctx)
	case api.DriftPage:
		page.Sections, err = p.driftPage(ctx)
	default:
		err = api.ErrBadRequest.Errorf("there is no view %q", q.View)
	}

	return page, err
}

// presenter builds the console's views for one user, with that user's language, time zone and role.
type presenter struct {
	Views
	lang        diag.Language
	zone        *time.Location
	grant       api.Grant
	siteFlag    []string // the command-line flag that selects the deployment
	confirmName string   // what the user must type to confirm an action that has a warning
}

// presenterFor returns the presenter for the user of a request. It fails for an unsupported language.
func (v Views) presenterFor(ctx context.Context, l api.Locale) (presenter, error) {
	p := presenter{Views: v, zone: time.FixedZone("", l.Offset*60), grant: api.Grant{Role: api.Admin}}
	if grant, limited := api.GrantOf(ctx); limited {
		p.grant = grant
	}

	p.siteFlag = []string{"-C", v.Name}
	// These commands are meant to be run in the application's folder, because the manager does not know where users
	// keep it.
	if v.Environment != "" {
		p.siteFlag = []string{"-e", v.Environment}
		p.confirmName = v.Environment
	}

	switch l.Lang {
	case "", "en":
	case "fr":
		p.lang = diag.French
	default:
		return p, api.ErrBadRequest.Errorf("the console has no language %q", l.Lang)
	}

	return p, nil
}

// Translate translates a text, and removes escape sequences.
func (p presenter) Translate(text i18n.Text) string { return sanitize.Plain(locale.In(p.lang, text)) }

// translateAll translates each text, and omits the empty ones.
func (p presenter) translateAll(texts ...i18n.Text) (lines []string) {
	for _, text := range texts {
		if text != "" {
			lines = append(lines, p.Translate(text))
		}
	}
	return lines
}

// formatTime returns the time of day in the user's time zone.
func (p presenter) formatTime(t time.Time) string { return t.In(p.zone).Format(time.TimeOnly) }

func (p presenter) badge(tone api.Tone, label i18n.Text) api.Badge {
	return api.Badge{Tone: tone, Label: p.Translate(label)}
}

func (p presenter) fact(name i18n.Text, text string) api.Fact {
	return api.Fact{Name: p.Translate(name), Text: sanitize.Plain(text)}
}

func (p presenter) timeFact(name i18n.Text, t time.Time) api.Fact {
	return api.Fact{Name: p.Translate(name), Time: t}
}

// nonEmptyFacts returns the facts that have a text or a time.
func nonEmptyFacts(facts ...api.Fact) []api.Fact {
	return slices.DeleteFunc(facts, func(f api.Fact) bool { return f.Text == "" && f.Time.IsZero() })
}

// linkTo returns a link to a view of the application.
func (p presenter) linkTo(title i18n.Text, to url.Values) api.PageLink {
	to.Set("app", p.Name)
	return api.PageLink{Title: p.Translate(title), Fragment: to.Encode()}
}

// actionSpec describes an api.Act before it is translated and gets its request.
type actionSpec struct {
	// disabledReason is "" for an available action
	title, warning, disabledReason i18n.Text
	command, confirmName           string
}

// newAction returns the translated action that sends q to route. The action is disabled if the user lacks the role that
// the route requires.
func newAction[Q, V any](p presenter, route api.Route[Q, V], q Q, a actionSpec) api.Act {
	if !p.grant.Role.Includes(route.Role) {
		a.disabledReason = i18n.Textf("this needs the role %s, and yours is %s", route.Role, p.grant.Role)
	}
	if a.warning != "" {
		a.confirmName = p.confirmName
	}

	body, _ := json.Marshal(q) // parameters are plain values
	return api.Act{
		Title:   p.Translate(a.title),
		Warning: p.Translate(a.warning),
		Off:     p.Translate(a.disabledReason),
		Command: a.command,
		Confirm: a.confirmName,
		Route:   strings.TrimPrefix(route.Path, api.Prefix),
		Body:    string(body),
	}
}

// These warnings are shown before an action is executed.
const (
	warnStop    i18n.Text = "This stops the instance and what runs on it. Instances that need it may stop too."
	warnStopAll i18n.Text = "This stops all software of the application. Its machines keep running."
	warnRestart i18n.Text = "This stops the instance and what runs on it, then starts them. Instances that need it may stop too."
	warnApply   i18n.Text = "This executes the steps of the plan. Some of them stop instances that are running."
	warnPromote i18n.Text = "The rollout passes this gate and continues to the next one, or to its end. Its steps " +
		"may stop instances."
	warnResume i18n.Text = "The rollout resumes, and repeats a step that failed. Its steps may stop instances."
	warnDelete i18n.Text = "Undeploy recipes may delete data, and the disks of removed machines are lost."
)

// operationAction returns the action that sends an operation to the manager.
func (p presenter) operationAction(title i18n.Text, op manager.Op, warning, disabledReason i18n.Text) api.Act {
	q, err := api.RequestFor(op)
	if err != nil {
		disabledReason = cmp.Or(disabledReason, i18n.FromError(err))
	}

	verbs, path, hasPath := strings.Cut(operation.Words(op), " /")
	words := strings.Split(verbs, " ")
	if hasPath {
		words = append(words, "/"+path)
	}

	command := p.commandLine("do", words...)
	return newAction(p, api.PostOperation, q, actionSpec{
		title:          title,
		command:        command,
		warning:        warning,
		disabledReason: disabledReason,
	})
}

// commandLine returns a roboconf command line, with the flag that selects this deployment.
func (p presenter) commandLine(verb string, arguments ...string) string {
	return shellword.Join(slices.Concat([]string{"roboconf", verb}, p.siteFlag, arguments)...)
}
