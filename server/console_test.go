package server

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// cards returns those of a page of the console.
func (s script) cards(view string) (cards []api.Card) {
	s.t.Helper()
	for _, section := range decode[api.Page](s.t, s.ok("GET /v1/console/page?view=" + view).lines[0]).Sections {
		cards = append(cards, section.Cards...)
	}
	return cards
}

// consoleUpdates passes updates to a function until that returns true.
func (s script) consoleUpdates(query string, enough func(api.ConsoleUpdate) bool) {
	s.t.Helper()
	read := func(line string) bool { return enough(decode[api.ConsoleUpdate](s.t, line)) }
	if a := s.sendUntil(read, "GET /v1/console/updates?"+query); a.failure.Code != "" {
		s.t.Fatal(a)
	}
}

func (s script) journal(query string) (entries []api.JournalEntry) {
	s.t.Helper()
	s.consoleUpdates("journal="+query, func(u api.ConsoleUpdate) bool {
		entries = u.Entries
		return true
	})
	return entries
}

func requestOf(a api.Act) string { return "POST " + api.Prefix + a.Route + " " + a.Body }

func TestConsoleGetsChangesAndHeartbeats(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)

		var health, state string
		var entries []api.JournalEntry
		began := time.Now()
		last := time.Now()
		d.consoleUpdates("journal=timeline&lang=fr", func(u api.ConsoleUpdate) bool {
			if first := health == ""; u.All != first || u.Model != first || time.Since(last) > 2*time.Second {
				t.Errorf("after %s: %+v", time.Since(last), u)
			} else if first {
				d.ok(operating("stop /vm/server"))
			}

			if u.Summary != nil {
				health = u.Summary.Badges[0].Label
			}

			for _, row := range u.Rows {
				state = fmt.Sprint(len(u.Rows), row.Path, row.State)
			}

			entries = append(entries, u.Entries...)
			last = time.Now()
			return time.Since(began) > 10*time.Second
		})

		if health != "1 démarrée sur 2" || state != "1/vm/server{off arrêtée}" {
			t.Error(health, state)
		}

		if diff := cmp.Diff(d.journal("timeline&lang=fr"), entries); diff != "" {
			t.Errorf("the timeline (-stored +followed):\n%s", diff)
		}
	})
}

func TestJournalsContinueWithTheNextManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		before := map[string][]api.JournalEntry{"timeline": d.journal("timeline"), "actions": d.journal("actions")}
		d.ok(operating("stop /vm/server"))
		pass(5 * time.Second)
		d.Close()
		d.serve().ok(operating("start /vm/server"))
		pass(5 * time.Second)

		for name, known := range before {
			all := d.journal(name)
			rest := d.journal(fmt.Sprintf("%s&after=%d", name, known[len(known)-1].Seq))
			if diff := cmp.Diff(all, slices.Concat(known, rest)); diff != "" || len(rest) < 2 {
				t.Errorf("%s continues with %v:\n%s", name, rest, diff)
			}

			for limit := 1; limit <= len(all); limit++ {
				if diff := cmp.Diff(all[len(all)-limit:], d.journal(fmt.Sprint(name, "&limit=", limit))); diff != "" {
					t.Errorf("the last %d of %s:\n%s", limit, name, diff)
				}
			}
		}
	})
}

func TestConsoleRollsOutAndReturns(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, protected)
		d.change("watch Server for 1h\n")

		apply := d.cards("plan")[0].Acts[0]
		if want := "roboconf deploy -e " + protected + " --apply " + d.plan().Digest; apply.Command != want {
			t.Errorf("%s, want %s", apply.Command, want)
		}

		d.refused(http.StatusPreconditionRequired, api.ErrConfirm.Code, requestOf(apply))
		d.ok(requestOf(apply), confirming(apply.Confirm))
		pass(time.Minute)

		rollout := d.cards("rollout")[0]
		if got := fmt.Sprint(rollout.Stages); got != "[{waiting at this gate: new Server on 1 of 1 instances}]" {
			t.Error(got)
		}

		if plan := d.cards("plan"); len(plan) != 1 || plan[0].Acts != nil ||
			rollout.Title != "Rollout 2, to release 2" {
			t.Errorf("the plan during %q: %+v", rollout.Title, plan)
		}

		d.ok(requestOf(rollout.Acts[0]), confirming(protected))
		pass(time.Minute)
		for _, want := range []string{"wait at a gate: new Server on 1 of 1", "promote rollout", "rollout 2 is done"} {
			if got := fmt.Sprint(d.journal("timeline")); strings.Count(got, want) != 1 {
				t.Errorf("want %q once in %s", want, got)
			}
		}

		if got := d.cards("rollout")[1].Links[0].Fragment; got != "app=shop&release=1&view=plan" {
			t.Error(got)
		}

		d.ok(requestOf(d.cards("plan&release=1")[0].Acts[0]), confirming(protected))
		pass(time.Minute)
		if got := fmt.Sprint(d.cards("rollout")[0]); !strings.Contains(got, "Returns to Release 1") {
			t.Error(got)
		}
	})
}

func TestConsoleFollowsTheGrant(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		d.Must(d.Join(fixture.App(t, "other", nil)))
		d.change("")

		as := func(g api.Grant) script {
			return newScript(t, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
				Handler(d.Running, "test").ServeHTTP(w, req.WithContext(api.WithGrant(req.Context(), g)))
			}))
		}

		reader := as(api.Grant{Role: api.Reader, Application: "shop"})
		operator := as(api.Grant{Role: api.Operator})
		one := reader.cards("applications")
		all := operator.cards("applications")
		if len(one) != 1 || len(all) != 2 {
			t.Errorf("the reader sees %v, the operator %v", one, all)
		}

		const server = "instance&path=/vm/server"
		for want, act := range map[string]api.Act{
			"this needs the role operator, and yours is reader": reader.cards(server)[0].Acts[1],
			"this needs the role author, and yours is operator": operator.cards("plan")[0].Acts[0],
			"it is started": operator.cards(server)[0].Acts[0],
			"":              operator.cards(server)[0].Acts[1],
		} {
			if act.Off != want {
				t.Errorf("%s is off for %q, want %q", act.Title, act.Off, want)
			}
		}
	})
}

func TestConsoleBillsTheMachinesThatExist(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, ordinary)
		d.ok(operating("replicate /vm as spare"))
		if got := d.cards("costs")[0].Lines[0]; got != "costs 0.10 EUR an hour, 73.00 a month" {
			t.Error(got)
		}
	})
}

func TestConsoleRefusesWrongParameters(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		for _, wrong := range []string{
			"page?view=x", "page?view=plan&lang=de", "updates?journal=x", "updates?limit=-1", "updates?limit=8001",
		} {
			d.refused(http.StatusBadRequest, api.ErrBadRequest.Code, "GET /v1/console/"+wrong)
		}
	})
}

func TestTimelineMarksRefusals(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		before := len(d.journal("timeline"))
		d.refused(http.StatusNotFound, api.ErrNoInstance.Code, operating("stop /vm/wbe"))
		d.refused(http.StatusNotFound, api.ErrNoInstance.Code, operating("stop all /wm"))

		for lang, want := range map[string]string{
			"en": "{failed refused}stop /vm/wbe: shop has no such instance",
			"fr": "{failed refusé}arrêter /vm/wbe : shop n'a pas cette instance",
		} {
			got := d.journal("timeline&lang=" + lang)[before:]
			if len(got) != 2 || fmt.Sprint(got[0].State, got[0].Text) != want || got[1].State != got[0].State {
				t.Errorf("%v, want %s", got, want)
			}
		}
	})
}

func TestConsoleShowsTheDisplayName(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := prepare(t, onThisHost)
		d.Edit(fixture.Descriptor, "name = shop", "name = shöp")
		d.serve().ok(applyAndWait)
		if got := d.cards("applications")[0]; got.Title != "shöp" || got.Links[0].Fragment != "app=shop" {
			t.Error(got)
		}
	})
}

// The page gets the errors of routes and of the port in its language. Other clients keep English.
func TestConsoleGetsErrorsInItsLanguage(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		reader := d.token(api.Reader)
		for _, c := range []struct{ request, english, french string }{
			{"GET /v1/console/page?view=x", "there is no view", "pas de vue"},
			{`POST /v1/apply {}`, "role", "rôle"},
		} {
			for header, want := range map[string]string{
				"Accept-Language: fr":   c.english,
				"Roboconf-Language: fr": c.french,
			} {
				if got := d.send(c.request, reader, header).failure.Message; !strings.Contains(got.String(), want) {
					t.Errorf("%s with %s: %q, want %q", c.request, header, got, want)
				}
			}
		}
	})
}
