package fsmtest

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// failing returns a harness in which the starts of an instance fail as long as the result is true.
func failing(b *Harness, path string) (works *bool) {
	works = new(bool)
	b.Recipe = func(r agent.Run) agent.Ended {
		if r.Op == lifecycle.Start && r.View.Path == path && !*works {
			return agent.Ended{ExitCode: 1}
		}
		return agent.Ended{}
	}

	return works
}

func failure(b *Harness, path string) *lifecycle.Failure {
	s, _ := b.Manager.Status(App, path)
	return s.Failure
}

// A failed start is tried again with growing delays. After the last try the instance has its previous state, with the
// reason.
func TestFailedStartIsTriedAgain(t *testing.T) {
	for _, path := range []string{my, tc} { // on request, then because of an import
		b := New(Lamp())
		failing(b, path)
		do(t, b, manager.DeployAndStart{})

		f := failure(b, path)
		if f == nil || f.Tries != 1 || f.Most != 5 ||
			!f.Next.Equal(b.Now.Add(2*time.Second)) || f.Again(b.Now) != "next try in 2s, 2 of 5" {
			t.Fatalf("the failure of %s is reported as %+v", path, f)
		}

		b.Advance(time.Minute)
		f = failure(b, path)
		if f == nil || f.Tries != 5 ||
			!f.Next.IsZero() || !strings.HasSuffix(f.String(), "tried 5 times") {
			t.Errorf("after the last try the failure of %s is %+v", path, f)
		}

		n := 0
		for _, r := range b.Runs {
			if r == "start "+path {
				n++
			}
		}

		if n != 5 {
			t.Errorf("%s was started %d times", path, n)
		}
	}
}

// Changed files of the recipe restart the tries, for requested and for automatic starts. A request to stop ends them.
func TestFixedRecipeIsTriedAgain(t *testing.T) {
	for _, path := range []string{my, tc} {
		b := New(Lamp())
		works := failing(b, path)
		do(t, b, manager.DeployAndStart{})
		b.Advance(time.Minute)
		*works = true

		component := map[string]string{my: "MySQL", tc: "Tomcat"}[path]
		file := message.File{Name: "scripts/start.sh", SHA256: strings.Repeat("ab", 32), Size: 3, Mode: "0755"}
		do(t, b, manager.SetRecipes{Recipes: []manager.Recipe{{Component: component, Files: []message.File{file}}}})
		want(t, b, "ST ST ST ST ST ST")

		*works = false
		do(t, b, stop(path))
		b.Do(start(path))
		b.Settle()
		do(t, b, stop(path))
		if f := failure(b, path); f == nil || !f.Next.IsZero() {
			t.Errorf("%s was asked to stop, and the failure is %+v", path, f)
		}

		from := len(b.Runs)
		b.Advance(time.Minute)
		*works = true
		file.SHA256 = strings.Repeat("cd", 32)
		do(t, b, manager.SetRecipes{Recipes: []manager.Recipe{{Component: component, Files: []message.File{file}}}})
		runs(t, b, from, "")
	}
}
