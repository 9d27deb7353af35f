package tui_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// The explanation of an instance that does not start contains the smallest remedy. One key applies it, another one
// undoes it.
func TestCureStory(t *testing.T) {
	t.Parallel()

	for _, size := range seed.Sample(sizes, 3) {
		t.Run(fmt.Sprintf("%dx%d", size[0], size[1]), func(t *testing.T) {
			p := sit(t, "lamp", size[0], size[1])
			p.Keys("f5")
			p.WaitRest()
			p.startsWhatIsMissing()
			p.revivesAMachine()
			p.addsWhatIsMissing()
		})
	}
}

func (p *driver) startsWhatIsMissing() {
	p.choose("/back/mysql")
	p.Keys("t")
	p.WaitRest()
	p.choose("/app1/tomcat/guestbook")
	p.Keys("w")
	p.See("The smallest fix", "Start /back/mysql",
		"because /back/mysql could provide MySQL, but it is stopped", "the instance started after")
	p.frame("cure-1-" + p.String())
	p.Keys("d")
	p.WaitRest()
	p.See("●10/10")
	p.Keys("ctrl+k", "u")
	p.WaitRest()
	p.See("●6/10", "◇3")
	if p.state("/back/mysql") != lifecycle.DeployedStopped {
		p.t.Errorf("taken back, the database is %v", p.state("/back/mysql"))
	}

	p.Keys("shift+f5")
	p.See("●10/10")
}

func (p *driver) revivesAMachine() {
	p.choose("/back")
	p.Keys("!", "k")
	p.WaitRest()
	p.Keys("w")
	p.See("End the faults of the machine /back", "because the agent of /back does not answer")
	p.Keys("d")
	p.WaitRest()
	p.See("●10/10")
}

// addsWhatIsMissing removes the database, and applies the remedy that adds one. Undo works as for other changes of
// the files.
func (p *driver) addsWhatIsMissing() {
	p.choose("/back")
	p.Keys("ctrl+k", "v", "r", "d", "y")
	p.WaitRest()
	p.choose("/app1/tomcat/guestbook")
	p.Keys("w")
	p.See("Add /front/mysql, of type MySQL, and start it", "because no instance can provide MySQL")
	p.frame("cure-2-" + p.String())
	p.Keys("d")
	p.WaitRest()
	p.See("●9/9")
	if text := p.text(instances); !strings.Contains(text, "instance of MySQL") {
		p.t.Errorf("the database is not in the text:\n%s", text)
	}
}
