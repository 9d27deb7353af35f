//go:build e2e

package workflow

import (
	"maps"
	"testing"
)

// story is a list of scenarios that build on each other, so that they share one deployment.
type story struct {
	name        string
	create      func(*project)
	environment string // "" for the lab
	scenarios   []scenario
}

// scenario is one thing that a user does, and what is deployed afterwards. It does not say with which client.
type scenario struct {
	name string

	edit     files
	isLive   bool // the edit is saved while live reload is on
	rollBack int  // the release to roll back to, instead of applying the files
	// replies are the answers to all the questions that must be asked, in their order.
	replies []reply

	ends ending
	want state
}

// question is what a client asks its user.
type question int

const (
	asksYes   question = iota + 1 // whether to apply a plan
	asksName                      // the same, but the user must type the name of the environment
	asksTrust                     // whether the application may use this host
)

// reply is the answer to a question.
type reply struct {
	to        question
	declines  bool
	isNewPlan bool  // the client must say that the previous plan was out of date
	meanwhile files // the files that change while the question is open
}

// ending is what the client reports in the end.
type ending int

const (
	applied ending = iota
	unchanged
	declined
	failed
)

// state is what status and releases report, and what the worker really runs.
type state struct {
	services string // those that run, or else with their state
	worker   string // the version that the worker has written at its last start
	releases string // the number and the result of each, and the release that it restores
}

const both = "web, worker"

var stories = []story{
	{name: "lab", create: (*project).createModel, scenarios: []scenario{
		{
			name: "first start",
			want: state{both, "one", "1 good"},
		},
		{
			name: "nothing has changed",
			ends: unchanged,
			want: state{both, "one", "1 good"},
		},
		{
			name: "update",
			edit: worker("two"),
			want: state{both, "two", "1 good, 2 good"},
		},
		{
			name:   "save under live reload",
			edit:   worker("three"),
			isLive: true,
			want:   state{both, "three", "1 good, 2 good, 3 good"},
		},
		{
			name:     "rollback to a release",
			rollBack: 1,
			replies:  []reply{{to: asksYes}},
			want:     state{both, "one", "1 good, 2 good, 3 good, 4 good (1)"},
		},
		{
			name:    "a use of the host is not allowed",
			edit:    merge(worker("four"), files{".roboconf/preferences.properties": "mail.smtp.host = localhost\n"}),
			replies: []reply{{to: asksTrust, declines: true}},
			ends:    declined,
			want:    state{both, "one", "1 good, 2 good, 3 good, 4 good (1)"},
		},
		{
			name:    "a use of the host is allowed",
			replies: []reply{{to: asksTrust}},
			want:    state{both, "four", "1 good, 2 good, 3 good, 4 good (1), 5 good"},
		},
		{
			name:    "data loss is declined",
			edit:    files{instancesFile: machineWith("Web", "web")},
			replies: []reply{{to: asksYes, declines: true}},
			ends:    declined,
			want:    state{both, "four", "1 good, 2 good, 3 good, 4 good (1), 5 good"},
		},
		{
			name:    "data loss is accepted",
			replies: []reply{{to: asksYes}},
			want:    state{"web", "four", "1 good, 2 good, 3 good, 4 good (1), 5 good, 6 good"},
		},
	}},

	{name: "environment", create: (*project).createEnvironment, environment: "prod", scenarios: []scenario{
		{
			name:    "a declined plan changes nothing",
			edit:    worker("two"),
			replies: []reply{{to: asksYes, declines: true}},
			ends:    declined,
			want:    state{both, "one", "1 good"},
		},
		{
			name:    "a routine update needs a yes",
			replies: []reply{{to: asksYes}},
			want:    state{both, "two", "1 good, 2 good"},
		},
		{
			name:    "an outdated plan is not applied",
			edit:    worker("three"),
			replies: []reply{{to: asksYes, meanwhile: worker("four")}, {to: asksYes, isNewPlan: true, declines: true}},
			ends:    declined,
			want:    state{both, "two", "1 good, 2 good"},
		},
		{
			name:    "the plan that replaces it is applied",
			replies: []reply{{to: asksYes, meanwhile: worker("five")}, {to: asksYes, isNewPlan: true}},
			want:    state{both, "five", "1 good, 2 good, 3 good"},
		},
		{
			name:    "a protected environment needs its name",
			edit:    merge(worker("six"), files{environmentFile: "target = here\nprotected = true\n"}),
			replies: []reply{{to: asksName}},
			want:    state{both, "six", "1 good, 2 good, 3 good, 4 good"},
		},
		{
			name:    "a broken update is rolled back", // a lab only does that by itself if containers are replaced
			edit:    files{environmentFile: "target = here\nrollback = true\n", workerRecipe: "run = exit 3\n"},
			replies: []reply{{to: asksYes}},
			ends:    failed,
			want:    state{both, "six", "1 good, 2 good, 3 good, 4 good, 5 failed, 6 good (4)"},
		},
		{
			name:    "data loss needs the name",
			edit:    files{instancesFile: machineWith("Web", "web")},
			replies: []reply{{to: asksName}},
			want:    state{"web", "six", "1 good, 2 good, 3 good, 4 good, 5 failed, 6 good (4), 7 good"},
		},
	}},

	{name: "compose", create: (*project).createCompose, scenarios: []scenario{
		{
			name: "first start",
			want: state{services: "cache", releases: "1 good"},
		},
		{
			name: "an edit arrives without init",
			edit: composeWith("cache", "queue"),
			want: state{services: "cache, queue", releases: "1 good, 2 good"},
		},
		{
			name:   "a save arrives under live reload",
			edit:   composeWith("cache", "queue", "search"),
			isLive: true,
			want:   state{services: "cache, queue, search", releases: "1 good, 2 good, 3 good"},
		},
	}},
}

func merge(a, b files) files {
	all := maps.Clone(a)
	maps.Copy(all, b)

	return all
}

// client is a way to use the program.
type client interface {
	// begin asks for the plan of the files, or for the rollback to a release if that is not 0.
	begin(rollBack int)
	// watch turns live reload on.
	watch()
	// expect waits for a question, and fails the test if the client asks another one.
	expect(r reply)
	answer(r reply)
	// finish waits until the client reports an ending.
	finish(e ending)
	// leave ends the client, and leaves the deployment running.
	leave()
}

var clients = map[string]func(*testing.T, *project) client{"commands": newCommands, "workbench": newWorkbench}

func TestScenarios(t *testing.T) {
	for name, newClient := range clients {
		for _, story := range stories {
			t.Run(name+"/"+story.name, func(t *testing.T) {
				t.Parallel()

				p := newProject(t, story.environment)
				story.create(p)

				for _, s := range story.scenarios {
					t.Log("scenario:", s.name)
					s.play(p, newClient(t, p))
				}
			})
		}
	}
}

func (s scenario) play(p *project, c client) {
	if s.isLive {
		c.watch()
		p.write(s.edit)
	} else {
		p.write(s.edit)
		c.begin(s.rollBack)
	}

	for _, r := range s.replies {
		c.expect(r)
		p.write(r.meanwhile)
		c.answer(r)
	}

	if !s.isLive {
		c.finish(s.ends)
	}

	p.awaitState(s.want)
	c.leave()
	p.isDeployed = true
}
