package i18n

import (
	"regexp"
	"testing"
)

// The planner and the manager compose phases and reasons of several sentences.
func TestRolloutsInFrench(t *testing.T) {
	english := regexp.MustCompile(`\b(the|then|of|at|for|is|it|changed?|watch|upgrade|run|raised|after|stage)( |$)`)
	for _, text := range []string{
		"change graph (Web: exports); change descriptor/application.rollout",
		"upgrade /a/web, then /b/web: the value of Web.port changed",
		"upgrade 9 Web, /a/web to /i/web, 2 at a time: files/app.py changed; watch 2m for errors after each",
		"run /db/schema: the value of Schema.level changed (point of no return)",
		"stop /a/web: it depends on /db/sql",
		"new Web on 1 of 4 instances, stage 1 of 2: watch 2m for errors",
		"rollout 2 is aborted: new Web at 5%, stage 1 of 2: /a/web raised errors with the value 9",
		"rollout 2 is aborted: new Web at 5%, stage 1 of 2: /a/web raised errors with the exit code 0",
		"the gate has no data: /a/web: the check has given no value yet",
	} {
		if french := French().Whole(text); english.MatchString(french) {
			t.Errorf("%q is %q", text, French().Say(text))
		}
	}
}
