package tui_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/samples"
)

// sitAtUsual starts the program with a balancer, three web processes, a worker, a release job and three servers.
func sitAtUsual(t testing.TB, w, h int) *driver {
	t.Helper()

	p := sitAtSource(t, 120, 40, diag.English)
	p.write("Procfile", "web: python3 app.py\nworker: python3 work.py\nrelease: python3 migrate.py\n")
	p.Keys("ctrl+k", "C", "enter", "enter")

	for k, value := range []string{"3", "rabbitmq", "redis", "postgresql"} {
		p.Keys("end")
		p.Keys(slices.Repeat([]string{"up"}, 4+k)...)
		p.Type(value + "\n")
	}

	p.Keys("end", "enter", "enter")
	p.See("added app")
	return sitAt(t, p.dir, w, h)
}

// overflow matches what the line below the diagram says about the parts that are off screen.
var overflow = regexp.MustCompile(`(?m)[▴▾] \d+ more| [◂▸]+$`)

// seeAllServices checks that the picture has every name, and no arrow that says that it goes on.
func (p *driver) seeAllServices() {
	p.t.Helper()

	rows := strings.Split(p.Screen(), "\n")
	header, _, _ := strings.Cut(rows[1], "Diagram")
	left := 0
	picture := ""

	if at := strings.LastIndex(header, "│━"); at >= 0 {
		left = len([]rune(header[:at]))
	}

	for _, row := range rows[2:] {
		if strings.Contains(row, "Timeline") {
			break
		}
		picture += "\n" + string([]rune(row + strings.Repeat(" ", left))[left:])
	}

	for _, s := range services.Of(p.ws.Snapshot().Result.App).Services {
		if !strings.Contains(picture, s.Name) || overflow.MatchString(picture) {
			p.t.Fatalf("%s is not visible, or the picture scrolls\n%s", s.Name, p.Screen())
		}
	}
}

// fitsAt checks the picture in Design and in Run.
func (p *driver) fitsAt(name string, sizes ...[2]int) {
	p.t.Helper()

	for _, view := range []string{"design", "run"} {
		if view == "run" {
			p.Keys("f5")
			p.WaitRest()
			p.See("[2 Run]")
		}

		for _, size := range sizes {
			p.Resize(size[0], size[1])
			p.Keys("ctrl+k", "t")
			p.frame(fmt.Sprintf("%s-%s-%dx%d", name, view, size[0], size[1]))
			p.seeAllServices()
		}
	}
}

func TestAllServicesAreVisible(t *testing.T) {
	small := [2]int{80, 24}
	large := [2]int{160, 50}
	for _, s := range seed.Sample(samples.All(), 3) {
		sit(t, s.Name, 80, 24).fitsAt(s.Name, small, large)
	}
	p := sitAtUsual(t, 80, 24)
	p.fitsAt("usual", large, small)
	p.See("users", "web ×3 ●●●", "postgresql ●", "(job)")

	r := rand.New(rand.NewPCG(1, 0))
	for k, n := range []int{8, 20} { // a chain with shortcuts needs the most room
		graph := "VM {\ninstaller: target;\nchildren: S0;\n}\n"
		machines := ""
		for i := range n {
			graph += fmt.Sprintf("Service%02d {\nextends: S0;\nexports: ip, port = 80;\n", i)
			for j := i + 1; j < n; j++ {
				if j == i+1 || j == n-1 || r.IntN(5) == 0 {
					graph += fmt.Sprintf("imports: Service%02d.ip;\n", j)
				}
			}
			graph += "}\n"
			machines += fmt.Sprintf("instance of VM {\nname: m%d;\ninstance of Service%02[1]d {\nname: x;\n}\n}\n", i)
		}
		p := sit(t, "hello", 80, 24)
		p.write(mainGraph, graph+"S0 {\ninstaller: logger;\n}\n")
		p.write("instances/model.instances", machines)
		p.fitsAt("dense", [][2]int{small, large}[k])
	}
}

func TestEmptyProblemsGiveUpTheirRoom(t *testing.T) {
	p := sit(t, "lamp", 160, 50)
	headerIs := func(want int) {
		t.Helper()
		if !strings.Contains(strings.Split(p.Screen(), "\n")[want], "Problems") {
			t.Fatalf("Problems is not in row %d\n%s", want, p.Screen())
		}
	}

	headerIs(45)
	p.Type("}")
	headerIs(37)
	p.Keys("backspace")
	headerIs(37)
	p.Keys("ctrl+k", "t")
	headerIs(45)
	p.goTo(mainGraph, "HAProxy")
	p.Keys("ctrl+end")
	p.Type(strings.Repeat("\n", 40))
	headerIs(45)
	p.Type("}") // the cursor is where the pane would be
	headerIs(45)
}
