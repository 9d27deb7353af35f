package weak

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// innerAPI returns the edits with which the web process calls two replicas of the worker.
func innerAPI(exports string) []edit {
	const graph = "graph/main.graph"

	return []edit{
		{graph, "Worker {\n\tinstaller: script;", "Worker {\n\tinstaller: script;\n\texports: ip, port = 8000" + exports + ";"},
		{graph, "8000;\n\timports: Db.ip", "8000;\n\timports: Db.ip, Worker.*"},
		{instances, "name: worker;", "name: worker;\ncount: 2;"},
	}
}

const balanced = ", load_balancing = http"

func TestBalancedReplicasHideALoss(t *testing.T) {
	for exports, wanted := range map[string][]string{
		balanced: {"process worker, 1 of 2|unnoticed", "machine /worker1, 1 of 2|unnoticed"},
		"":       {"machine /worker1, 1 of 2|down for about", "[balancing]"},
	} {
		text := describe(analyze(t, shop(t, Options{}, innerAPI(exports)...)))
		for _, want := range wanted {
			if !strings.Contains(text, want) {
				t.Errorf("with %q, no %q in\n%s", exports, want, text)
			}
		}
	}
}

func TestBalancedReplicasDoNotRestartTheirCaller(t *testing.T) {
	for exports, restarts := range map[string]bool{balanced: false, "": true} {
		w := shop(t, Options{}, innerAPI(exports)...).deploy(t.Context(), nil)
		before := w.Restarts("/web/web")

		if err := w.Break(fault.Crash{Machine: "/worker1"}); err != nil {
			t.Fatal(err)
		}
		w.Settle(w.Now() + maxSimulatedTime)

		if got := w.Restarts("/web/web") - before; (got > 0) != restarts {
			t.Errorf("with %q, the caller has restarted %d times", exports, got)
		}
	}
}

// lossTitled returns the loss whose title begins with a text.
func lossTitled(t *testing.T, s *Subject, title string) Loss {
	t.Helper()

	losses := s.Losses()
	at := slices.IndexFunc(losses, func(l Loss) bool { return strings.HasPrefix(l.Title().String(), title) })
	if at < 0 {
		t.Fatalf("no loss is %q", title)
	}

	return losses[at]
}

func TestALossIsPlayedOnTheReplicaInUse(t *testing.T) {
	s := shop(t, Options{}, innerAPI("")...)

	for _, order := range [][]string{{"/worker1", "/worker2"}, {"/worker2", "/worker1"}} {
		statuses := []manager.Status{{Path: "/web/web", Imports: []message.Import{
			{Prefix: "Db", Path: "/db/db"},
			{Prefix: "Worker", Path: order[0] + "/worker"},
			{Prefix: "Worker", Path: order[1] + "/worker"},
		}}}

		for title, want := range map[string]string{"machine /worker": order[0], "process worker": order[0] + "/worker"} {
			if got := s.Aim(lossTitled(t, s, title), statuses, nil).Path; got != want {
				t.Errorf("%s is played on %s, want %s", title, got, want)
			}
		}
	}
}

func TestALossIsPlayedOnTheMemberWithItsRole(t *testing.T) {
	s := shop(t, Options{}, cluster(3)...)

	for _, c := range []struct{ title, primary, want string }{
		{"machine store (primary)", "/db1/store", "/db1"},
		{"machine store (primary)", "/db3/store/binding", "/db3"},
		{"machine store (primary)", "", "/db1"},
		{"process store (primary)", "/db2/store", "/db2/store"},
		{"machine store (standby)", "/db3/store", "/db2"},
		{"machine store (standby)", "/db2/store", "/db1"},
	} {
		if got := s.Aim(lossTitled(t, s, c.title), nil, strings.Fields(c.primary)).Path; got != c.want {
			t.Errorf("with the primary %q, %s is played on %s, want %s", c.primary, c.title, got, c.want)
		}
	}
}
