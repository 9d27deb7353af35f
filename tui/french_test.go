package tui_test

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// inFrench is the environment of a French user.
const inFrench = "LANG=fr_FR.UTF-8"

// frenchScenes are the screens with the longest texts, in addition to the scenes for all languages.
var frenchScenes = []struct {
	name string
	play func(p *driver)
}{
	{"why", func(p *driver) {
		p.Keys("f5")
		p.WaitRest()
		p.choose("/back/mysql")
		p.Keys("t")
		p.Wait("the guest books wait", func(string) bool { return p.state("/back/mysql") == lifecycle.DeployedStopped })
		p.WaitRest()
		p.choose("/app1/tomcat/guestbook")
		p.Keys("w")
	}},
	{"break", func(p *driver) {
		p.Keys("f5")
		p.WaitRest()
		p.choose("/back/mysql")
		p.Keys("!")
	}},
	{"disabled", func(p *driver) {
		p.choose("/front")
		p.Keys("s")
	}},
	{"details", func(p *driver) {
		p.command(">", "go to the diagram")
		p.Keys("f4", "+")
	}},
	{"inspector", func(p *driver) {
		p.Keys("f5")
		p.WaitRest()
		p.choose("/app1/tomcat/guestbook")
		p.Keys("ctrl+k", "n")
	}},
}

// Longer French words do not break the layout; they are cut like English ones.
func TestScreensInFrench(t *testing.T) {
	t.Parallel()

	for _, size := range seed.Sample([][2]int{{80, 24}, {120, 36}}, 2) {
		for _, s := range append(scenes[:len(scenes):len(scenes)], frenchScenes...) {
			name := fmt.Sprintf("french-%s-%dx%d", s.name, size[0], size[1])
			t.Run(name, func(t *testing.T) {
				p := sit(t, "lamp", size[0], size[1], inFrench)
				s.play(p)
				golden.Equal(t, "screens/"+name+".txt", []byte(p.Screen()))
				p.frame(name)
			})
		}
	}
}
