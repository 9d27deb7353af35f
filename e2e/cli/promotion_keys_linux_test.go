//go:build e2e

package cli

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/environment"
)

var shownAddress = regexp.MustCompile(`Address: (http://\S+)`)

// From the lamp in a lab to its page in a cloud with at most 12 keys, in the smallest usual terminal. Then
// everything is removed by keys.
func TestPromotionByKeys(t *testing.T) {
	parallel(t, busy)
	l := newLaptop(t, smallLamp(t))
	term := clitest.Open(t, l.program, l.dir, 80, 24, l.env...)
	term.Press("\x1b[15~") // F5
	term.Shows("Run agents as local processes")
	term.Press("p")
	term.Shows("LAB", "●10/10", "applied")

	keys := 0
	press := func(key string, then ...string) {
		t.Helper()
		keys++
		term.Press(key)
		term.Shows(then...)
	}
	press("\x0b", "Go to the commands") // ^K
	press("3", "+ Add an environment")
	press("a", "Amazon EC2")
	press("2", "Amazon EC2") // only its name has one
	press("\r", "eu-west-1", "t3.small", "4 machines: ", "USD an hour", "destroyed 8h after", "[ Add it and show")
	press("\r", "● staging: Amazon EC2 eu-west-1", "USD", "machines expire at", "Enter: deploy")
	t.Logf("the plan:\n%s", term.Text())
	if left := l.account.Left(t); left != nil {
		t.Fatalf("created before the plan was accepted: %q", left)
	}
	press("\r", "STAGING", "In progress")
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute) // four machines boot on this host
	defer cancel()
	if err := term.Wait(ctx, func(screen string) bool { return strings.Contains(screen, "●10/10") }); err != nil {
		t.Fatal(err)
	}
	term.Shows("Done: everything is started", "Address: http://")
	t.Logf("after %d keys:\n%s", keys, term.Text())
	if keys > 12 {
		t.Errorf("it took %d keys", keys)
	}
	l.url = shownAddress.FindStringSubmatch(term.Text())[1]
	if err := l.page(); err != nil {
		t.Fatalf("%s: %v", l.url, err)
	}

	term.Press("x")
	term.Shows("4 machines will be removed")
	term.Press("staging\r")
	term.Shows("staging is undeployed", "Enter: deploy")
	if left := l.account.Left(t); left != nil {
		t.Errorf("left in the cloud: %q", left)
	}
	term.Press("D")
	term.Shows("Remove the environment staging?")
	term.Press("y")
	term.Shows("removed the environment staging")
	if left := environment.List(l.dir); left != nil {
		t.Errorf("environments: %q", left)
	}
	term.Quit()
	l.roboconf(t, "removed", "down", l.dir)
}
