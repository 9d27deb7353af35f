package feedtest

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

func TestFailuresAreUnexpectedUnlessNamed(t *testing.T) {
	var l Log
	l.Expect("/app1")

	failure := &lifecycle.Failure{Operation: "start"}
	for _, c := range []struct {
		event feed.Event
		ends  bool
	}{
		{feed.Event{Path: "/db", To: lifecycle.DeployedStarted}, false},
		{feed.Event{Path: "/db/mysql", Failure: failure}, true},
		{feed.Event{Path: "/db", From: lifecycle.DeployedStarted, To: lifecycle.Problem}, true},
		{feed.Event{What: feed.Damaged}, true},
		{feed.Event{Path: "/app1", From: lifecycle.DeployedStarted, To: lifecycle.Problem}, false},
		{feed.Event{Path: "/app1/tomcat", Failure: failure}, false},
		{feed.Event{Path: "/app10", Failure: failure}, true},
	} {
		if err := l.checkExpected(Event{c.event}); (err != nil) != c.ends {
			t.Errorf("%s: %v", Event{c.event}, err)
		}
	}
}
