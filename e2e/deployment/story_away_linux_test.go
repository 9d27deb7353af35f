//go:build e2e

package deployment_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Manager and broker are away while a recipe ends. What its agent says then is applied when they are back, in
// order (MS-72); what waited for it goes on; no recipe runs twice.
func TestStoryOfAnAbsence(t *testing.T) {
	t.Parallel()
	eachBroker(t, absence)
}

func absence(t *testing.T, broker brokers.Choice) {
	s := recounted(t, "lamp", broker)
	dir := t.TempDir()
	slow := filepath.Join(s.options.Source, "graph", "MySQL", "scripts", "start.sh")
	text, err := os.ReadFile(slow)
	if err == nil {
		text = append(text, "until [ -e '"+dir+"/go' ]; do sleep 0.05; done\nprintf 'ended %s\\n' \"$ROBOCONF_INSTANCE_PATH\" >>'"+s.told()+"'\n"...)
		err = os.WriteFile(slow, text, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.open(t)
	s.reach(t, lifecycle.DeployedStarted, "/front/haproxy", "/app1/tomcat", "/app2/tomcat")
	s.reach(t, lifecycle.Unresolved, "/app1/tomcat/guestbook", "/app2/tomcat/guestbook")
	s.reach(t, lifecycle.Starting, "/back/mysql")
	s.leave(t)
	if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	s.awaitRuns(t, "the database to start without a manager", func(list []run) bool {
		return len(find(list, "ended", "/back/mysql")) == 1
	})

	s.open(t)
	s.reach(t, lifecycle.DeployedStarted)
	ran := map[string]int{}
	for _, r := range s.runs(t) {
		if r.action != "update" {
			ran[r.String()]++
		}
	}
	for name, n := range ran {
		if n != 1 {
			t.Errorf("%s ran %d times", name, n)
		}
	}
	if len(ran) != 13 { // deploy, start of six, the end of the database's
		t.Errorf("%d recipes ran: %v", len(ran), ran)
	}
	var back []string
	s.events.Await(t, "the events of three starts", func(managerd.App) bool {
		back = nil
		for _, m := range s.moves() {
			if m.To == lifecycle.DeployedStarted.String() {
				back = append(back, m.Path)
			}
		}
		return len(back) >= 3
	})
	first := slices.Index(back, "/back/mysql")
	if len(back) < 3 || first < 0 || first > slices.Index(back, "/app1/tomcat/guestbook") || first > slices.Index(back, "/app2/tomcat/guestbook") {
		t.Errorf("told on return: %v", back)
	}
	s.down(t)
}
