package tui_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
)

const (
	mainGraph = "graph/main.graph"
	instances = "instances/main.instances"
)

// slowDatabase is a profile in which MySQL starts last, so that the other instances have to wait for it.
const slowDatabase = `# The database takes its time.
MySQL  start  20s
Tomcat start  5s
`

// A user goes through the whole program with the keyboard, in the order of the requirements.
func TestStory(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.write(".roboconf/profile", slowDatabase)
	p.seesTheApplication()
	p.breaksAndMendsALine()
	p.runsIt()
	p.addsAMachineWhileItRuns()
	p.stopsTheDatabase()
	p.startsTheDatabase()
	p.typesWhileAnotherEditorWrites()
}

func (p *driver) seesTheApplication() {
	p.See("main.graph", "instances", "# A web application in three tiers", "▾○ front", "guestbook",
		"tomcat ×2", "No problems found.")
	p.frame("1-open")
}

// The frame after the key press lists, underlines and explains the problem. After the line is corrected, the next
// frame no longer shows it.
func (p *driver) breaksAndMendsALine() {
	p.goTo(mainGraph, "imports: GuestBook.ip, GuestBook.port;")
	p.Keys("end", "left", "backspace") // GuestBook.port becomes GuestBook.por
	p.See("Problems 1", "main.graph:12:", "GuestBook", "port", "E1")
	if !strings.Contains(p.Screen(), "GuestBook.por") || !strings.Contains(p.explained(), "GuestBook.por") {
		p.t.Fatalf("the sentence does not name what is wrong: %s\n%s", p.explained(), p.Screen())
	}

	x, y, ok := p.Find("GuestBook.por;")
	if _, style := p.Grid().At(x, y); !ok || style.Underline == 0 {
		p.t.Fatalf("the wrong name is not underlined\n%s\n%s", p.Screen(), p.Styles())
	}

	p.frame("2-broken")
	p.Keys("f5")
	p.See("fix this first")
	if len(p.worlds) > 0 {
		p.t.Fatal("a broken model was run")
	}

	p.command("", mainGraph)
	p.Keys("ctrl+z")
	p.See("No problems found.", "imports: GuestBook.ip, GuestBook.port;", "saved")
	if p.text(mainGraph) != p.read(mainGraph) {
		p.t.Fatal("the text is not the one before")
	}
}

// explained returns the line of the only problem in the list.
func (p *driver) explained() string {
	for _, line := range strings.Split(p.Screen(), "\n") {
		if strings.Contains(line, "main.graph:12:") {
			return line
		}
	}
	return ""
}

// runsIt presses one key, which starts everything in the order of the dependencies.
func (p *driver) runsIt() {
	p.Keys("f5")
	p.See("SIM 0.0s", "deploying")
	p.Wait("the guest book waits for the database", func(string) bool {
		return p.state("/app1/tomcat/guestbook") == lifecycle.Unresolved &&
			p.state("/app1/tomcat") == lifecycle.DeployedStarted
	})
	p.See("◇ unresolved", "waits for MySQL")
	p.frame("3-waiting")
	p.WaitRest()
	p.See("●10/10", "steady")
	p.frame("4-started")

	for _, order := range [][2]string{ // an instance, and one that waits for it
		{"/front", "/front/haproxy"},
		{"/app1", "/app1/tomcat"},
		{"/app1/tomcat", "/app1/tomcat/guestbook"},
		{"/back", "/back/mysql"},
		{"/back/mysql", "/app1/tomcat/guestbook"},
		{"/back/mysql", "/app2/tomcat/guestbook"},
	} {
		first := p.moved(order[0], "DEPLOYED_STARTED")
		then := p.moved(order[1], "STARTING")
		if first < 0 ||
			then <= first {
			p.t.Errorf("%s starts before %s is started: entries %d, %d", order[1], order[0], then, first)
		}
	}
	book := min(p.moved("/app1/tomcat/guestbook", "DEPLOYED_STARTED"),
		p.moved("/app2/tomcat/guestbook", "DEPLOYED_STARTED"))
	if start := p.moved("/front/haproxy", "STARTING"); start <= book {
		p.t.Errorf("the balancer starts (%d) before the first guest book is started (%d)", start, book)
	}
	p.onTheTimeline("/front/haproxy state:unresolved", "waits for GuestBook")
	p.onTheTimeline("/front/haproxy state:starting", "GuestBook appeared")
	p.onTheTimeline("/app2/tomcat/guestbook state:unresolved", "waits for MySQL")
	p.onTheTimeline("/app2/tomcat/guestbook state:starting", "MySQL appeared, from /back/mysql")
}

// Copying a machine with its contents adds it to the files and to the run, and updates the balancer.
func (p *driver) addsAMachineWhileItRuns() {
	before := p.recipes("/front/haproxy", "update")
	p.choose("/app2")
	p.Keys("a")
	p.See("Add a replica of /app2", "app3")
	p.frame("5-copy")
	p.Keys("enter")
	p.See("app3")
	p.WaitRest()
	p.See("●13/13", "steady")
	if n := p.recipes("/front/haproxy", "update"); n <= before {
		p.t.Errorf("the update recipe of the balancer ran %d times before, %d after", before, n)
	}

	if p.state("/app3/tomcat/guestbook") != lifecycle.DeployedStarted {
		p.t.Errorf("the copy is %v", p.state("/app3/tomcat/guestbook"))
	}

	p.onTheTimeline("/front/haproxy update began", "from /app3/tomcat")
	p.frame("6-updated")
}

// Instances that depend on the database stop, wait for it, and explain why.
func (p *driver) stopsTheDatabase() {
	p.choose("/back/mysql")
	p.Keys("t")
	p.WaitRest()
	if p.state("/back/mysql") != lifecycle.DeployedStopped {
		p.t.Errorf("the database is %v", p.state("/back/mysql"))
	}

	for n := 1; n <= 3; n++ {
		if path := fmt.Sprintf("/app%d/tomcat/guestbook", n); p.state(path) != lifecycle.Unresolved {
			p.t.Errorf("%s is %v", path, p.state(path))
		}
	}

	if p.state("/front/haproxy") != lifecycle.Unresolved {
		p.t.Errorf("the balancer has no guest book, yet it is %v", p.state("/front/haproxy"))
	}
	if p.state("/app1/tomcat") != lifecycle.DeployedStarted {
		p.t.Errorf("Tomcat does not need the database, yet it is %v", p.state("/app1/tomcat"))
	}

	p.choose("/app1/tomcat/guestbook")
	p.Keys("w")
	p.See("Why is /app1/tomcat/guestbook in this state?", "MySQL", "/back/mysql")
	p.frame("7-why")
	p.Keys("esc")
	p.Miss("Why is /app1/tomcat/guestbook in this state?")
	p.onTheTimeline("/app1/tomcat/guestbook state:stopping", "MySQL")
}

func (p *driver) startsTheDatabase() {
	p.choose("/back/mysql")
	p.Keys("s")
	p.WaitRest()
	p.See("●13/13", "steady")
	if n := p.recipes("/app1/tomcat/guestbook", "start"); n != 2 {
		p.t.Errorf("the guest book was started %d times", n)
	}

	p.frame("8-back")
}

// Another editor changes a different line than the user. Both changes are merged at once, and nothing is lost.
func (p *driver) typesWhileAnotherEditorWrites() {
	p.goTo(mainGraph, "# The way in.")
	p.Type("# typed here: ")

	theirs := strings.Replace(p.read(mainGraph), "port = 8080", "port = 9090", 1)
	p.write(mainGraph, theirs)
	p.Type("and on. ")
	p.goTo(mainGraph, "# The way in.")
	p.See("# typed here: and on. # The way in.", "port = 9090", "F5 applies the text")
	p.frame("9-merged")
	p.Keys("ctrl+s")
	if got := p.read(mainGraph); !strings.Contains(got, "# typed here: and on. ") ||
		!strings.Contains(got, "port = 9090") {
		p.t.Errorf("saved:\n%s", got)
	}

	p.write(mainGraph, strings.Replace(p.read(mainGraph), "imports: MySQL.ip", "imports: MySQL.up", 1))
	p.goTo(mainGraph, "MySQL.up")
	p.See("MySQL.up", "E1", "Problems 2") // the third Tomcat is above the minimum of the scale rule
	p.Keys("ctrl+z")                      // undo also reverts the merged change
	p.Miss("E1")
	p.See("Problems 1")
	if got := p.text(mainGraph); !strings.Contains(got, "imports: MySQL.ip") || !strings.Contains(got, "# typed here") {
		p.t.Errorf("undone too much, or too little:\n%s", got)
	}

	p.Keys("f5")
	p.See("restart /app3/tomcat with new values", "the value of Tomcat.port changed")
	p.Keys("y")
	p.WaitRest()
	p.See("●13/13", "steady")
}

// statuses returns the statuses of the run; after its end, those of the latest simulation.
func (p *driver) statuses() []manager.Status {
	if v := p.m.Present(); v != nil {
		return v.Statuses
	}

	if len(p.worlds) == 0 {
		return nil
	}

	return p.worlds[len(p.worlds)-1].Statuses()
}

func (p *driver) state(path string) lifecycle.State {
	for _, s := range p.statuses() {
		if s.Path == path {
			return s.State
		}
	}
	return lifecycle.NotDeployed
}

// entries returns the trace of the run.
func (p *driver) entries() *trace.Trace { return p.m.Present().Trace }

// moved returns the first entry in which an instance enters a state, -1 if there is none.
func (p *driver) moved(path, state string) int {
	for e := range p.entries().Since(0) {
		if e.Kind == trace.State && e.Path == path && e.To == state {
			return e.Seq
		}
	}
	return -1
}

// recipes returns the number of times that a recipe was started.
func (p *driver) recipes(path, operation string) int {
	n := 0
	for e := range p.entries().Since(0) {
		if e.Kind == trace.Recipe && e.Path == path && e.From == operation && e.To == trace.Began {
			n++
		}
	}
	return n
}

// choose selects an instance by path.
func (p *driver) choose(path string) {
	p.t.Helper()
	p.command("#", path)
}

// onTheTimeline sets a filter in the timeline and expects a text in the result.
func (p *driver) onTheTimeline(filter, text string) {
	p.t.Helper()
	p.Keys("ctrl+k", "l", "/", "ctrl+u")
	p.Type(filter)
	p.Keys("enter")
	p.See(text)
	p.Keys("esc")
}
