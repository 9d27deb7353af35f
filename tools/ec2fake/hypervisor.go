package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
)

// hypervisorURL is the URL at which the package e2e/ec2test serves a cloudtest.Hypervisor.
type hypervisorURL string

// guestRule is a firewall rule of a guest. It has the JSON form of cloudtest.Rule.
type guestRule struct {
	From, Protocol string
	First, Last    int
}

// guestResponse is the result of an operation of the hypervisor. Each operation sets only some of the fields.
type guestResponse struct {
	Private, Public, Console string
	Running                  bool
}

// guest is a machine that the hypervisor runs. Booting, starting, stopping and removing it take seconds, so these
// operations are queued and run in the background, in order.
type guest struct {
	account         *account
	url             string
	private, public string // empty until the guest has booted
	rules           []guestRule
	pending         int           // the number of queued operations that have not finished
	lastDone        chan struct{} // closed when the most recently queued operation has finished
	removed         bool
}

// launch begins to boot a guest for a new instance. It is a launcher.
func (h hypervisorURL) launch(a *account, i *instance, userData []byte) machine {
	g := &guest{account: a, url: string(h) + "/" + i.id + "/", lastDone: make(chan struct{})}
	close(g.lastDone)
	g.enqueue("boot", userData)
	return g
}

// callHypervisor runs an operation on the guest and waits for the result. On an error, ok is false and the error is
// printed, because there is no client to report it to.
func (g *guest) callHypervisor(operation string, argument any) (out guestResponse, ok bool) {
	body, _ := json.Marshal(argument) // Bytes and rules always marshal.
	answer, err := http.Post(g.url+operation, "application/json", bytes.NewReader(body))
	if err == nil {
		defer answer.Body.Close()
		body, err = io.ReadAll(answer.Body)
	}

	if err != nil || answer.StatusCode != http.StatusOK || json.Unmarshal(body, &out) != nil {
		fmt.Fprintf(os.Stderr, "ec2fake: %s%s: %v %.500s\n", g.url, operation, err, body)
		return out, false
	}

	return out, true
}

// enqueue runs an operation in the background, after all operations that were queued earlier. It then stores the
// guest's new addresses and updates the firewalls of the account.
func (g *guest) enqueue(operation string, argument any) {
	before := g.lastDone
	done := make(chan struct{})
	g.lastDone = done

	g.pending++
	go func() {
		defer close(done)

		<-before
		out, _ := g.callHypervisor(operation, argument)

		g.account.mu.Lock()
		defer g.account.mu.Unlock()

		if out.Private != "" {
			g.private = out.Private
			g.public = out.Public
		}

		g.pending--
		g.account.applyFirewalls()
	}()
}

func (g *guest) addresses() (private, public string) { return g.private, g.public }
func (g *guest) isBusy() bool                        { return g.pending > 0 }
func (g *guest) stop()                               { g.enqueue("stop", nil) }
func (g *guest) start() {
	g.rules = nil
	g.enqueue("start", nil)
}
func (g *guest) wait() { <-g.lastDone }

func (g *guest) remove() {
	if !g.removed {
		g.removed = true
		g.enqueue("remove", nil)
	}
}

// isPoweredOff asks the hypervisor whether the guest has stopped running. A guest that failed to boot counts as powered
// off, and a busy guest does not.
func (g *guest) isPoweredOff() bool {
	if g.isBusy() || g.private == "" {
		return !g.isBusy() // A guest that is not busy and has no address has failed to boot.
	}
	out, ok := g.callHypervisor("running", nil)
	return ok && !out.Running
}

// setFirewall sends changed rules to the hypervisor. It does nothing while the guest is busy or has not booted.
func (g *guest) setFirewall(rules []guestRule) {
	if g.isBusy() || g.private == "" || slices.Equal(rules, g.rules) {
		return
	}

	if _, ok := g.callHypervisor("admit", rules); ok {
		g.rules = rules
	}
}

// consoleOutput returns what the guest has printed, or "" if it has not booted or was removed.
func (g *guest) consoleOutput() string {
	if g.private == "" || g.removed {
		return ""
	}
	out, _ := g.callHypervisor("console", nil)
	return out.Console
}
