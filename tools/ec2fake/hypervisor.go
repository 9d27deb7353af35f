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

// hypervisor is the address of a cloudtest.Hypervisor that the package e2e/ec2test serves.
type hypervisor string

// guestRule is cloudtest.Rule.
type guestRule struct {
	From, Protocol string
	First, Last    int
}

// guestAnswer has the result of any operation.
type guestAnswer struct {
	Private, Public, Console string
	Running                  bool
}

// guest is a machine of the hypervisor. Changes of its power take seconds, so they run in the background, in order.
type guest struct {
	account         *account
	url             string
	private, public string // empty until it has booted
	rules           []guestRule
	pending         int           // changes that are not finished
	last            chan struct{} // closed when the last one is
	removed         bool
}

func (h hypervisor) launch(a *account, i *instance, userData []byte) machine {
	g := &guest{account: a, url: string(h) + "/" + i.id + "/", last: make(chan struct{})}
	close(g.last)
	g.change("boot", userData)
	return g
}

// call runs an operation. An error is printed, because the service has nobody to tell.
func (g *guest) call(operation string, argument any) (out guestAnswer, ok bool) {
	body, _ := json.Marshal(argument) // bytes and rules never fail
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

func (g *guest) change(operation string, argument any) {
	before := g.last
	done := make(chan struct{})
	g.last = done

	g.pending++
	go func() {
		defer close(done)

		<-before
		out, _ := g.call(operation, argument)

		g.account.mu.Lock()
		defer g.account.mu.Unlock()

		if out.Private != "" {
			g.private = out.Private
			g.public = out.Public
		}

		g.pending--
		g.account.enforce()
	}()
}

func (g *guest) addresses() (private, public string) { return g.private, g.public }
func (g *guest) busy() bool                          { return g.pending > 0 }
func (g *guest) stop()                               { g.change("stop", nil) }
func (g *guest) start() {
	g.rules = nil
	g.change("start", nil)
}
func (g *guest) wait() { <-g.last }

func (g *guest) remove() {
	if !g.removed {
		g.removed = true
		g.change("remove", nil)
	}
}

func (g *guest) poweredOff() bool {
	if g.busy() || g.private == "" {
		return !g.busy() // it failed to boot
	}
	out, ok := g.call("running", nil)
	return ok && !out.Running
}

func (g *guest) admit(rules []guestRule) {
	if g.busy() || g.private == "" || slices.Equal(rules, g.rules) {
		return
	}

	if _, ok := g.call("admit", rules); ok {
		g.rules = rules
	}
}

func (g *guest) console() string {
	if g.private == "" || g.removed {
		return ""
	}
	out, _ := g.call("console", nil)
	return out.Console
}
