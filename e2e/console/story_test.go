//go:build e2e

package console

import (
	"encoding/json"
	"net"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/roboconf/workbench/internal/proxy"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// story is an operator at the console of the lamp.
type story struct {
	*browser
	lamp    application
	network *proxy.Link // between browser and manager
	link    string
}

func TestStory(t *testing.T) {
	lamp := newLamp(t)
	link := lamp.link("--at", "staging")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	network := proxy.New(listener, proxy.TCP(link.Host))
	t.Cleanup(func() { _ = network.Close() })
	link.Host = network.Addr()
	s := story{newBrowser(t, "http://"+link.Host), lamp, network, link.String()}

	s.logInAndDeploy()
	s.stopMySQLAndReadWhy()
	s.readLogs()
	s.loseTheConnection()
	s.promoteACanary()
	s.visitTheOtherViews()
	s.repairAMachine()
	s.hideTheTab()
	s.namesStayText()
	s.returnAsAReader()
}

func (s story) do(operation string) {
	s.lamp.roboconf("do", "--at", "staging", "--confirm", "staging", operation)
}

const nameQuestion = "To confirm, type the name of the environment: staging"

// confirm does an act that needs the name of the environment.
func (s story) confirm(act string) {
	s.t.Helper()
	s.press(act)
	s.enter(nameQuestion, "staging"+kb.Enter)
	s.until("!document.querySelector('dialog').open")
}

func (s story) logInAndDeploy() {
	s.do("undeploy all")
	s.open(s.link)
	s.until("location.hash === '#app=Lamp'")
	s.until("document.querySelectorAll('.picture-box[aria-label$=\"not deployed\"]').length === 3")
	s.press("Instances", "Start all", "Confirm")
	s.see(".banner", "Accepted: roboconf do -e staging deploy all")
	s.press("Picture")
	s.until("document.querySelectorAll('.picture-box[data-tone=ok]').length === 3")
	s.until("document.querySelector('.picture-window').textContent.includes(':3306')")
	s.audit("services")
	s.press("Unfold")
	s.until("document.querySelectorAll('.picture-box[data-tone=ok]').length === 10")
	s.see(".title", "10 of 10 started")
	s.audit("picture")
}

func (s story) stopMySQLAndReadWhy() {
	s.press("Instances", "/back/mysql", "Stop")
	s.see("dialog", "roboconf do -e staging stop /back/mysql")
	s.enter(nameQuestion, "production"+kb.Enter)
	s.see("dialog", "That is not the name of the environment")
	s.checkConsole("status of 412")
	s.audit("question")
	s.enter(nameQuestion, "staging"+kb.Enter)
	s.see("aside .badge", "stopped")
	s.see(".title", "6 of 10 started")
	s.until("document.activeElement.textContent === 'Stop'") // after all these updates

	s.press("/app1/tomcat/guestbook")
	s.see("aside h2", "/app1/tomcat/guestbook") // the details of MySQL have the same advice
	s.see("aside", "→ start /back/mysql")
	s.see("aside", "missing: it cannot start")
	s.see("aside", "GuestBook.port")
	s.audit("instances")
	s.enter("Filter by path, component or state", "mysql back stopped")
	s.until("!audit.control('/back') && audit.control('/back/mysql')")
	s.press("Picture")
	s.until("document.querySelector('[aria-selected=true]')?.dataset.path === '/app1/tomcat'") // its service
	s.audit("why")
	s.run(chromedp.Reload())
	s.see("aside", "→ start /back/mysql")
	s.until("history.back(), true")
	s.see("nav [aria-current]", "Instances")
}

func (s story) readLogs() {
	s.press("/back/mysql")
	s.see("aside h2", "/back/mysql")
	s.press("Its logs")
	s.until("audit.textOf('#journal li:last-child .text') === %q", "red "+markup)
	s.until("!audit.textOf('#journal').includes('Tomcat')")
	s.press("Show all instances")
	s.see("#journal", "Tomcat is ready")
	s.enter("Search the logs", "RED <img|haproxy is")
	s.until("audit.textOf('#journal').includes(%q) && !audit.textOf('#journal').includes('Tomcat')", markup)
	s.run(chromedp.Reload())
	s.see("#journal", "HAProxy is ready")
	s.until("document.getElementById('search').value.startsWith('RED')")
	s.audit("logs")
}

func (s story) loseTheConnection() {
	s.press("Timeline")
	s.see("#journal", "stop /back/mysql")
	s.network.Set(proxy.Trouble{Silent: true})
	s.do("start /back/mysql")
	s.lamp.roboconf("status", "--at", "staging", "--wait", "2m")
	s.see("[role=alert]", "Connection lost")
	s.see(".title .unknown", "was: 6 of 10 started")
	s.audit("lost")
	s.network.Set(proxy.Trouble{})
	s.see(".title .ok", "10 of 10 started")
	s.until("audit.textOf('[role=alert]') === ''")
	s.audit("timeline")

	const entries = "[...document.querySelectorAll('#journal li')].map(item => item.value + item.textContent)"
	s.see("#journal", "start /back/mysql")
	continued := eval[[]string](s.browser, entries)
	s.run(chromedp.Reload())
	s.see("#journal", "start /back/mysql")
	if all := eval[[]string](s.browser, entries); !slices.Equal(continued, all[:min(len(all), len(continued))]) {
		s.t.Errorf("the timeline went on as\n%q\nbut is\n%q", continued, all)
	}
}

func (s story) promoteACanary() {
	const script = "#!/bin/sh\necho version 2 # " + markup + "\n"
	fixture.Write(s.t, s.lamp.dir, fixture.Files{"graph/GuestBook/scripts/start.sh": script})
	s.press("Plan")
	s.see("main", "stage 2 of 2")
	s.see("main", "Changes since release 1")
	s.audit("plan")

	// The page also asks for the name if only the answer of the manager says that it is needed.
	eval[bool](s.browser, `import('./state.js').then(({state}) =>
		state.page.value.sections[0].cards[0].acts.every(act => delete act.confirm))`)
	s.press("Apply this plan")
	s.see("dialog h2", "Apply this plan · Lamp")
	s.confirm("Confirm")
	s.checkConsole("status of 428")
	s.see(".stages .waiting", "stage 1 of 2")
	s.confirm("Promote")
	s.see(".stages .waiting", "stage 2 of 2")
	s.see(".stages .ok", "stage 1 of 2")
	s.press("Dismiss")
	s.audit("rollout")
	s.confirm("Promote")
	s.see("main", "No rollout is open.")
	s.see(".card:first-child", "good release")
	s.press("Changes from release 1 to release 2")
	s.see(".diff .ok", markup)
	s.see(".diff .failed", "-echo GuestBook is ready")
}

func (s story) visitTheOtherViews() {
	s.press("Rules")
	s.see("figure", "highest 1")
	s.audit("rules")
	s.press("Costs")
	s.see("main", "No machine of this application is in a cloud")
	s.audit("costs")
	s.press("Drift")
	s.see("main", "No drift")
}

func (s story) repairAMachine() {
	s.lamp.roboconf("fault", "--at", "staging", "--confirm", "staging", "kill /front")
	s.until("audit.control('Replace') || audit.textOf('main').includes('No drift') && audit.control('Refresh').click()")
	s.see(".card h2", "/front")
	s.audit("drift")
	s.press("Repair", "Confirm")
	s.see("main", "No drift")
	s.see(".title .ok", "10 of 10 started")
}

// hideTheTab only tells the page so, because a browser without a window hides no tab.
func (s story) hideTheTab() {
	const hide = `Object.defineProperty(document, 'hidden', {value: %t, configurable: true})
		.dispatchEvent(new Event('visibilitychange'))`
	s.until(hide, true)
	s.see(".top .badge", "Connecting")
	s.until(hide, false)
	s.see(".top .badge", "Live")
}

func (s story) namesStayText() {
	s.do("describe " + markup)
	s.press("Applications")
	s.see(".card", markup)
	s.audit("applications")
	s.until("location.hash = new URLSearchParams({app: 'Lamp', path: %q})", markup)
	s.see("aside h2", markup)
	s.until("location.hash = new URLSearchParams({app: %q})", markup)
	s.see("h1", markup)
	s.see("[role=alert]", "This manager has no such application.")
	s.press("Applications", "Open the application Lamp")
	s.see(".title", "10 of 10 started")
	s.checkConsole("status of 404")
}

func (s story) returnAsAReader() {
	s.press("Log out")
	s.see(".banner", "You are logged out.")
	s.until("document.activeElement.name === 'token'")
	s.open(s.link)
	s.see(".banner", "This link was used already")
	s.checkConsole("status of 401")
	s.audit("login")

	var token api.Credential
	out := s.lamp.roboconf("token", "add", "guest", "--role", "reader", "--at", "staging", "--format", "json")
	must(s.t, json.Unmarshal([]byte(out), &token))
	s.enter("Or paste a token", token.Secret+kb.Enter)
	s.press("Instances", "/back/mysql")
	s.see("aside", "this needs the role operator, and yours is reader")
	s.until("!audit.control('Stop')")
	s.press("Rollout", "Changes from release 1 to release 2")
	s.see(".diff", "reading the content requires the author role")
	s.press("Instances", "/back/mysql")
	s.enter("Language", kb.ArrowDown)
	s.see("aside", "il faut le rôle operator")
	s.see("table", "démarrée")
	s.audit("french")
	s.lamp.roboconf("token", "remove", "guest", "--at", "staging")
	s.see(".banner", "Votre session a pris fin.")
	s.until("!localStorage.token && !audit.textOf('#console').includes('mysql')")
	s.checkConsole("status of 401")
}
