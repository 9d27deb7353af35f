//go:build e2e

package cli

import (
	"flag"
	"path/filepath"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/tui/tuitest"
)

// pictures is where the pictures of the documents go: go test -tags e2e ./e2e/cli -run ContainersByKeys -args -png
// ../../docs
var pictures = flag.String("png", "", "a folder for pictures of the lab in containers")

// sitAtContainers sits at a lab whose servers are really installed and started.
func sitAtContainers(t *testing.T) *driver {
	t.Helper()
	agent := e2e.Program(t, "roboconf-agent")
	return sitOn(t, deployment.Options{
		Machines: container.Kind,
		Recipes:  deployment.Run,
		Agent:    []string{agent},
		Beat:     time.Second,
	})
}

// frame keeps a picture of the screen, when pictures are wanted.
func (p *driver) frame(name string) {
	p.t.Helper()

	if *pictures == "" {
		return
	}

	if err := tuitest.PNG(p.Grid(), tuitest.Dark, filepath.Join(*pictures, name+".png")); err != nil {
		p.t.Fatal(err)
	}
}

// One user, the keyboard, real servers in containers: from nothing to nothing.
func TestContainersByKeys(t *testing.T) {
	parallel(t, heavy)
	e2e.Docker.Require(t)
	p := sitAtContainers(t)
	p.Keys("f5")
	p.See("Run Lamp", "Simulate it", "Lab")
	p.Keys("l")
	p.events.For(t, 0, "an application server", reaches("/app1/tomcat", lifecycle.DeployedStarted))
	p.until("●10/10", "● mysql ", "● tomcat 2/2", "mysql ●")
	domain := p.domain()

	p.readsLogs()
	p.inspects()
	p.addsMachine()
	p.killsAndHeals()
	p.stopsAndStarts()

	p.Keys("shift+f5")
	p.See("Undeploy everything in the lab?", "/app3")
	p.Keys("y")
	p.See("the lab is undeployed", "[1 Design]")
	p.nothingLeft(t, domain)
}

func (p *driver) readsLogs() {
	printed := map[string]string{"/app1/tomcat": "catalina", "mysql": "ready for connections"}
	for service, title := range map[string]string{"/app1/tomcat": "/app1/tomcat", "/back/mysql": "mysql"} {
		p.choose(service)
		p.Keys("o")
		p.until("Logs of "+title, printed[title])
		p.Keys("esc")
		p.Miss("Logs of")
	}

	p.frame("lab")
}

func (p *driver) inspects() {
	p.choose("/front")
	p.Keys("ctrl+k", "n")
	p.until("runs as", "container ", "roboconf/machine:", "MiB", "serves", "127.0.0.1:")
	p.frame("lab-inspector")
}

// addsMachine writes a copy into the text, and applies the difference alone.
func (p *driver) addsMachine() {
	p.choose("/app2")
	p.Keys("a", "enter")
	p.See("Do this in the lab? 2 steps", "add instance /app3", "start /app3")
	p.causes("/app3/tomcat", lifecycle.DeployedStarted, "enter")
	p.until("●13/13")
}

func (p *driver) killsAndHeals() {
	p.choose("/app1")
	p.events.Expect("/app1")
	p.causes("/app1", lifecycle.Problem, "!", "k")
	p.until("1 fault", "1/3 unreachable")
	p.frame("lab-killed")
	p.readsInspector("crash /app1 (injected fault)", "the agent of /app1 does not answer")
	p.causes("/app1/tomcat", lifecycle.DeployedStarted, "!", "h")
	p.until("●13/13")
	p.Miss("1 fault")
}

func (p *driver) stopsAndStarts() {
	p.choose("/back/mysql")
	p.causes("/back/mysql", lifecycle.DeployedStopped, "t")
	p.until("mysql  ■ stopped", "◇4")
	p.causes("/back/mysql", lifecycle.DeployedStarted, "s")
	p.until("●13/13")
}

// domain is the label of everything that the lab has in the engine.
func (p *driver) domain() string {
	p.t.Helper()
	all, err := clitest.Host(p.root).List()
	if err != nil || len(all) != 1 {
		p.t.Fatalf("%d labs, %v", len(all), err)
	}
	return all[0].Domain
}
