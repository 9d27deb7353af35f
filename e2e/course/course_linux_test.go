//go:build e2e

package course

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/offlinetest"
	"github.com/roboconf/workbench/internal/testing/english"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// sight is a pattern that the screen matches after an instruction, which is its text or "" for a wait.
type sight struct{ after, pattern string }

// sights are what a student waits for where the workbench answers later, in order. A wait without one is for the rest
// of the simulation.
var sights = map[string][]sight{
	"13-elastic": {{"R", "grow"}, {"", "3 faits sur 4"}, {"", "4 faits sur 4"}},
	"15-package": {
		{"C", "tapez pour chercher"}, {"enter", "tourne sur"}, {"enter", "Écrire ces"}, {"enter", "postgresql ajouté"},
	},
	"18-lab":    {{"", "Croissant.*2 faits sur 3"}, {"", "web +arrêtée.*code HTTP 503"}, {"", "3 faits sur 3"}},
	"19-reload": {{"", "Croissant.*1 fait sur 3"}, {"", "Cappuccino: 3 EUR"}},
	"20-weak-point": {
		{"", "Croissant.*1 fait sur 3"},
		{"W", "F : lancer"},
		{"", "test : sur GET.*1 fait sur 3"},
		{"", "●6/6.*Croissant.*2 faits sur 3.*appliqué"},
		{"", "3 faits sur 3"},
	},
	"21-promote": {
		{"", "practice : conteneurs"},
		{"", "Exécuter ce plan"},
		{"", "2 faits sur 4.*appliqué"},
		{"ctrl+s", "menu.py enregistré"},
		{"", "Espresso: 2 EUR.*Entrée : déployer"},
		{"enter", "o +Oui"},
		{"", "Espresso: 20 EUR.*2 faits sur 4.*appliqué"},
		{"b", "o +Oui"},
		{"", "4 faits sur 4"},
	},
	"22-storm": {
		{"", "Superviseurs : 2.*1 fait sur 3"},
		{"", "superviseurs comptent.*Superviseurs : 3.*2 faits sur 3"},
		{"R", "observe seulement"},
		{"", "3 faits sur 3"},
	},
}

func TestExercisesInFrenchFromAKit(t *testing.T) { playFromKit(t, 1, 21, "--without", "storm") }

// playFromKit solves some exercises in one sitting, without network, root, or any file but a kit.
func playFromKit(t *testing.T, first, last int, kitFlags ...string) {
	e2e.Docker.Require(t)
	host := offlinetest.Start(t)
	kit := filepath.Join(host.Dir, "workshop.kit")
	maker := exec.Command(e2e.Program(t, "roboconf"), append([]string{"kit", "make", kit}, kitFlags...)...)
	maker.Env = append(os.Environ(), "XDG_STATE_HOME="+t.TempDir(), "XDG_CONFIG_HOME="+t.TempDir())
	if out, err := maker.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	u := host.AddUser(t, "camille")
	t.Cleanup(func() { testenv.KeepLogs(t, u.Home) })
	u.Env = append(u.Env, "LANG=fr_FR.UTF-8")
	english.Check(t, u.LoadKit(t, kit))
	testenv.NoRetry(t)

	s := sit(t, u.Command("roboconf", "learn", strconv.Itoa(first)))
	for i, e := range course.Builtin().Exercises[first-1 : last] {
		if i > 0 {
			s.press("ctrl+k", "j", "n")
		}
		s.solve(first+i, e)
	}
	s.press("ctrl+q")
	s.until("Supprimer les conteneurs", true)
	s.press("enter")
	s.ends()

	list := u.Run(t, "roboconf learn list")
	english.Check(t, list)
	if strings.Count(list, "résolu") != last-first+1 {
		t.Errorf("not all are solved:\n%s", list)
	}
	if left := u.Run(t, "docker ps -aq; docker volume ls -q; docker network ls -qf type=custom"); left != "" {
		t.Errorf("this is left:\n%s", u.Run(t, "docker ps -a; docker volume ls; docker network ls"))
	}
}
