package deployment

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// searchingEngine is a provider whose folders all have the same content.
type searchingEngine struct {
	content platform.FolderContent
	err     error
}

func (e searchingEngine) SearchFolders(
	_ context.Context, _ target.Spec, folders []string,
) ([]platform.FolderContent, error) {
	return slices.Repeat([]platform.FolderContent{e.content}, len(folders)), e.err
}

func TestSuccessorStartsFirstUnlessADatabaseCouldGetTwoWriters(t *testing.T) {
	t.Parallel()

	uploads := map[string]string{"docker.mount./srv/uploads": "uploads:/srv/uploads"}
	data := map[string]string{"docker.mount./data": "data:/data"}
	own := map[string]string{"docker.volumes": "data:/data"}

	proxied := serviceFacts{getsRequests: true}
	requested := serviceFacts{getsRequests: true, surgeRequested: true}
	program := serviceFacts{getsRequests: true, wantTrial: true, isProgram: true}
	balanced := serviceFacts{getsRequests: true, wantTrial: true, isProgram: true, isBalanced: true}
	withFiles := func(facts serviceFacts) serviceFacts {
		facts.hasWrittenFiles = true
		return facts
	}

	empty := searchingEngine{}
	files := searchingEngine{content: platform.FolderContent{Bytes: 1}}
	sqlite := searchingEngine{content: platform.FolderContent{Database: "/a.db", Bytes: 1}}
	huge := searchingEngine{content: platform.FolderContent{Database: "/a.db", Bytes: maxSnapshotBytes + 1}}
	older := searchingEngine{err: platform.ErrCannotSearch}
	broken := searchingEngine{err: errors.New("gone")}

	for name, tt := range map[string]struct {
		facts     serviceFacts
		volumes   map[string]string
		where     platform.VolumeSearcher
		want      plan.Overlap
		warning   string
		snapshots string
	}{
		"no volume":                    {proxied, nil, empty, plan.OverlapServing, "", ""},
		"uploads":                      {proxied, uploads, files, plan.OverlapServing, "", ""},
		"SQLite among the uploads":     {proxied, uploads, sqlite, plan.OverlapNever, "/a.db must not", ""},
		"an unused volume":             {proxied, data, empty, plan.OverlapServing, "", ""},
		"a volume of unknown use":      {proxied, data, files, plan.OverlapNever, `write "surge Web by 1"`, ""},
		"the same on request":          {requested, data, files, plan.OverlapServing, "", ""},
		"a database on request":        {requested, data, sqlite, plan.OverlapNever, "two writers", ""},
		"a program with SQLite":        {program, data, sqlite, plan.OverlapTrial, "two writers", "/data"},
		"a program with other files":   {program, own, files, plan.OverlapTrial, "may hold", "/data"},
		"too large for a snapshot":     {program, data, huge, plan.OverlapNever, "two writers", ""},
		"SQLite behind a balancer":     {balanced, data, sqlite, plan.OverlapNever, "two writers", ""},
		"a failed search":              {requested, uploads, broken, plan.OverlapNever, "searched", ""},
		"an older agent":               {proxied, uploads, older, plan.OverlapNever, "searched", ""},
		"an older agent on request":    {requested, data, older, plan.OverlapServing, "", ""},
		"the same with its own volume": {requested, own, older, plan.OverlapNever, "searched", ""},
		"a cluster":                    {proxied, uploads, nil, plan.OverlapOnRequest, "", ""},
		"a worker":                     {serviceFacts{}, data, empty, plan.OverlapOnRequest, "", ""},
		"called by name":               {serviceFacts{wantTrial: true}, uploads, files, plan.OverlapTrial, "", ""},
		"files of its own":             {withFiles(program), nil, empty, plan.OverlapTrial, "", ""},
		"the same behind a balancer":   {withFiles(balanced), nil, empty, plan.OverlapOnRequest, "", ""},
	} {
		facts := tt.facts
		facts.machine = "/web"
		facts.component = "Web"
		facts.storage = inspectStorage(t.Context(), tt.where,
			target.Spec{Properties: tt.volumes}, tt.volumes, facts.surgeRequested)

		got := overlapFor(facts)
		if got != tt.want {
			t.Errorf("%s: got overlap %d, want %d", name, got, tt.want)
		}
		if text := facts.stopWarning().String(); !strings.Contains(text, tt.warning) ||
			(text == "") != (tt.warning == "") {
			t.Errorf("%s: got the warning %q, want %q", name, text, tt.warning)
		}
		if snapshots := strings.Join(facts.snapshotFolders(), ":"); got == plan.OverlapTrial &&
			snapshots != tt.snapshots {
			t.Errorf("%s: got the snapshots %q, want %q", name, snapshots, tt.snapshots)
		}
	}
}

func TestReplicaOnlyStaysIfNothingDependsOnTheOldContainer(t *testing.T) {
	t.Parallel()

	published := map[string]string{model.DockerPorts: "8080:80"}
	for name, tt := range map[string]struct {
		callers    plan.Callers
		properties map[string]string
		change     func(*serviceFacts)
		want       bool
	}{
		"behind a balancer": {callers: plan.CallersFollow, want: true},
		"a published port":  {callers: plan.CallersFollow, properties: published},
		"proxied, and called by name": {
			callers: plan.CallersByName, change: func(s *serviceFacts) { s.getsRequests = true },
		},
		"its host name in a variable": {
			callers: plan.CallersFollow, change: func(s *serviceFacts) { s.isMentioned = true },
		},
		"a recipe with scripts": {callers: plan.CallersFollow, change: func(s *serviceFacts) { s.isMovable = false }},
		"written files":         {callers: plan.CallersFollow, change: func(s *serviceFacts) { s.hasWrittenFiles = true }},
		"a database": {
			callers: plan.CallersFollow, change: func(s *serviceFacts) { s.storage.exclusive = []string{"/data"} },
		},
	} {
		facts := serviceFacts{isProgram: true, isMovable: true}
		facts.addClients(tt.callers, tt.properties, target.ReplicaSupport{Trials: true, HidesPorts: true}, true)
		if tt.change != nil {
			tt.change(&facts)
		}

		if got := facts.allowsSuccessor(); got != tt.want {
			t.Errorf("%s: allowsSuccessor is %t", name, got)
		}
	}
}

func TestAPublishedPortOfAClusterGetsASuccessor(t *testing.T) {
	t.Parallel()

	facts := serviceFacts{isProgram: true, isMovable: true}
	replicas := target.ReplicaSupport{Successors: true, SharedPorts: true}
	facts.addClients(plan.NoCallers, map[string]string{model.DockerPorts: "8080:80"}, replicas, true)
	if !facts.allowsSuccessor() {
		t.Errorf("the replacement is %v", overlapFor(facts))
	}

	facts.storage.exclusive = []string{"/data"}
	if got := overlapFor(facts); got != plan.OverlapNever {
		t.Errorf("with a database, the replacement is %v", got)
	}
}

func TestAProgramBehindNginxGetsAServingReplicaInACluster(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		replicas target.ReplicaSupport
		mayTry   bool
		want     plan.Overlap
	}{
		"in a cluster":             {target.ReplicaSupport{Successors: true, SharedNames: true}, true, plan.OverlapServing},
		"a pulled image there":     {target.ReplicaSupport{Successors: true, SharedNames: true}, false, plan.OverlapOnRequest},
		"on an engine, as a trial": {target.ReplicaSupport{Successors: true, Trials: true}, true, plan.OverlapTrial},
	} {
		facts := serviceFacts{isProgram: tt.mayTry, isMovable: true}
		facts.addClients(plan.CallersByName, nil, tt.replicas, tt.mayTry)

		if got := overlapFor(facts); got != tt.want || facts.allowsSuccessor() {
			t.Errorf("%s: the replacement is %v, and the replica stays: %t", name, got, facts.allowsSuccessor())
		}
	}
}
