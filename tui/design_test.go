package tui_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui"
)

// designShop builds an application by keys, from the first screen.
func designShop(t *testing.T) *driver {
	t.Helper()

	p := &driver{t: t, dir: filepath.Join(t.TempDir(), "shop")}
	p.Driver = drive(t, 80, 24, tui.Config{Seed: 1, Getenv: getenv(), Create: scaffold.CreateEmptyWithParents}, &p.m)
	p.Type("n" + p.dir + "\n")
	p.See("There is no service yet.", "Press a")
	p.Type("a\npython3 app.py\n\n")
	p.See("added web, with its code in app.py")
	p.Type("a\npython3 worker.py\n\n")
	p.See("added worker")

	return p
}

func (p *driver) connections() string {
	p.t.Helper()

	r, problems := check.Dir(os.DirFS(p.dir), load.Options{})
	for _, problem := range problems {
		p.t.Errorf("%s: %s", problem.Place.File, problem.Message(diag.English))
	}

	var all []string
	for _, d := range services.Of(r.App).Dependencies {
		all = append(all, d.From+">"+d.To)
	}

	slices.Sort(all)
	return strings.Join(all, " ")
}

func TestDesignFromNothingByKeys(t *testing.T) {
	p := designShop(t)
	p.Type("apostgresql\n\n")
	p.See("DATABASE_URL")
	p.Type("aqueue\n\n")
	p.See("AMQP_URL")
	p.Type("ahaproxy\n\n")
	if got := p.connections(); got != "haproxy>web web>postgresql web>rabbitmq worker>postgresql worker>rabbitmq" {
		t.Errorf("the connections are %s", got)
	}

	p.Type(">")
	p.See("Nothing was changed", "haproxy has the one address")
	p.Keys("esc", "ctrl+o")
	p.Type("app.py\n")
	p.Keys("ctrl+a")
	p.Paste("print(1)\n")
	p.Keys("ctrl+s", "f5")
	p.WaitRest()
	p.See("●12/12")
	if p.read("app.py") != "print(1)\n" {
		t.Error("the code is not saved")
	}
}

func TestEachEditOfAServiceIsOneStep(t *testing.T) {
	p := designShop(t)
	before := p.files()
	p.Type(">")
	p.See("worker has 2 replicas")
	p.Type("mweb\n")
	p.See("worker finds web in WEB_URL")
	p.Keys("f2")
	p.Type("mailer\n")
	p.See("renamed worker to mailer")
	p.Type("m\n")
	p.See("disconnected mailer from web")
	p.Keys("delete")
	p.See("deleted mailer")
	p.Keys("ctrl+z", "ctrl+z", "ctrl+z", "ctrl+z", "ctrl+z")
	if !maps.Equal(before, p.files()) {
		t.Error("undo has left other files")
	}
}

func TestDesignWithTheMouse(t *testing.T) {
	p := designShop(t)
	on := func(text string, button tea.MouseButton) tea.Mouse {
		for y, line := range strings.Split(p.Screen(), "\n") {
			if before, _, found := strings.Cut(line, text); found {
				return tea.Mouse{X: cell.Width(before), Y: y, Button: button}
			}
		}
		t.Fatalf("no %s in\n%s", text, p.Screen())
		return tea.Mouse{}
	}

	from := on("worker", tea.MouseLeft)
	to := on("web", tea.MouseLeft)
	p.Send(tea.MouseClickMsg(from))
	p.Send(tea.MouseMotionMsg(to))
	p.See("release to connect worker to web")
	p.Send(tea.MouseReleaseMsg(to))
	p.Send(tea.MouseClickMsg(on("web", tea.MouseRight)))
	p.ClickOn("Add a replica")
	p.See("web has 2 replicas, behind haproxy")
	p.ClickOn("[+ add]")
	p.ClickOn("redis (cache)")
	p.ClickOn("[ Add ]")
	if got := p.connections(); got != "haproxy>web web>redis worker>redis worker>web" {
		t.Errorf("the connections are %s", got)
	}
}

func TestAFormCompletesFoldersAndChoices(t *testing.T) {
	p := designShop(t)
	source := sourceTree(t)
	p.Type("aFolder\n" + strings.TrimSuffix(source, "op"))
	p.Keys("tab", "enter", "up")
	p.Type("postg\n")
	p.Keys("end", "enter")
	p.See("added shop2")
	if !strings.Contains(p.connections(), "shop2web>postgresql") {
		t.Errorf("the connections are %s", p.connections())
	}
}

func TestDesignKeepsKeysThatAreTypedAhead(t *testing.T) {
	p := designShop(t)
	p.TypeAhead("aworker\npython3 mail.py\n\n>apostgresql\n\nahaproxy\n\n")
	if got := p.connections(); got != "haproxy>web mail>postgresql web>postgresql worker>postgresql" {
		t.Errorf("the connections are %s", got)
	}

	p.TypeAhead(">\n\n") // they do not close the refusal
	p.See("Nothing was changed")
	p.Keys("esc")
	p.See("a add", "m connect", "e edit", "> replicas")
	p.TypeAhead("aImage\na b\n\nc\n\n")
	p.See("is no image")
}

func TestDesignAsksAgainForAName(t *testing.T) {
	p := designShop(t)
	p.Keys("f2")
	p.Type("web\n")
	p.See("Rename worker", "the name web is in use")
	p.Type("mail\n")
	p.See("renamed worker to mail")
}

func TestDesignWithoutAScreen(t *testing.T) {
	said, dir := speak(t, "hello", "en", "topology.add", "Image", "busybox", "8", `A="x y" B=1`, "9",
		"topology.edit busybox", "1", "busybox:1", "11",
		"topology.add", "1", "python3 worker.py", "9", "topology.remove wroker", "topology.more busybox",
		"topology.rename worker mail")
	recipe, _ := os.ReadFile(filepath.Join(dir, "graph", "Busybox", "recipe.properties"))
	if strings.Contains(said, "Computing") || !strings.Contains(said, "busybox has 2 replicas") ||
		!strings.Contains(said, "renamed worker to mail") || !strings.Contains(string(recipe), "env.A = x y\n") ||
		!strings.Contains(string(recipe), "image = busybox:1\n") {
		t.Errorf("%s\n%s", said, recipe)
	}
}

func TestEditsAreUndoneAndRedoneOnDisk(t *testing.T) {
	p := designShop(t)
	states := []map[string]string{p.files()}
	for _, keys := range []string{">", "aredis\n\n"} {
		p.Type(keys)
		states = append(states, p.files())
	}

	step := func(key, status string, state int) {
		t.Helper()
		p.Keys(key)
		p.See(status)
		if !maps.Equal(states[state], p.files()) {
			t.Fatalf("after %q, the files are not in state %d", status, state)
		}
	}

	step("ctrl+y", "there is nothing to redo", 2)
	step("ctrl+z", "undone: added redis", 1)
	step("ctrl+z", "undone: worker has 2 replicas", 0)
	step("ctrl+y", "redone: worker has 2 replicas", 1)
	step("ctrl+y", "redone: added redis", 2)
	step("ctrl+z", "undone: added redis", 1)

	p.Type("aImage\nbusybox\n\n")
	step("ctrl+z", "undone: added busybox", 1)
	p.Keys("ctrl+y", "ctrl+y")
	p.See("there is nothing to redo")
}

func TestUndoAndRedoKeepFilesThatWereEditedSince(t *testing.T) {
	const file = "instances/main.instances"
	for want, keys := range map[string][]string{"not undone": {">", "ctrl+z"}, "not redone": {"ctrl+z", "ctrl+y"}} {
		p := designShop(t)
		p.Keys(keys[0])
		p.write(file, p.read(file)+"# of another editor\n")

		before := p.files()
		p.Keys(keys[1])
		p.See(want + ": " + file + " was edited since")
		if !maps.Equal(before, p.files()) {
			t.Errorf("%s, but files were written", want)
		}
	}
}

func TestEverydayWordsFindWhatToAdd(t *testing.T) {
	for language, words := range map[string]map[string]string{
		"LANG=en_GB.UTF-8": {
			"gateway": "gateway", "load balancer": "gateway", "proxy": "haproxy", "api": "Web service or API",
			"worker": "Worker", "queue": "rabbitmq", "database": "(database)", "db": "(database)", "cache": "(cache)",
			"command": "Web service or API", "lb": "gateway", "router": "gateway", "frontend": "Web service or API",
			"microservice": "Web service or API", "pubsub": "rabbitmq", "kafka": "Image", "mongo": "Image",
			"postgres": "postgresql", "mysql": "mariadb", "broker": "rabbitmq", "background": "Worker",
		},
		"LANG=fr_FR.UTF-8": {
			"passerelle": "passerelle", "répartiteur": "passerelle", "équilibreur": "passerelle", "api": "Service web",
			"worker": "Worker", "file": "rabbitmq", "base de données": "(base de données)", "gateway": "passerelle",
		},
	} {
		p := sit(t, "hello", 80, 24, language)
		for word, want := range words {
			p.Keys("ctrl+k", "t", "a")
			p.Type(word)
			if first := strings.Split(p.Screen(), "\n")[4]; !strings.Contains(first, want) {
				t.Errorf("%q finds %s, want %s", word, first, want)
			}
			p.Keys("esc")
		}
	}
}

func TestAGatewayKeepsTwoAPIsApart(t *testing.T) {
	p := designShop(t)
	p.Type("a\npython3 users.py")
	p.Keys("down", "down")
	p.Type("9000\n")
	p.See("python3 users.py ", "a web service or API", "port 9000", "until you connect a gateway")
	p.Type("\nagateway\n")
	p.See("web, users", "all other names go to web", "sends the requests for users.localhost to users")
	p.Keys("enter")
	if got := p.connections(); strings.Count(got, ">web")+strings.Count(got, ">users") != 2 {
		t.Errorf("the connections are %s", got)
	}
}

func TestTheKindOfAServiceCanBeChosen(t *testing.T) {
	p := designShop(t)
	p.Type("a\npython3 seed.py")
	p.Keys("up", "left")
	p.See("it is a job")
	p.Keys("end", "enter")
	p.See("added seed")
	if code := p.read("seed.py"); strings.Contains(code, "while") || strings.Contains(code, "serve") {
		t.Errorf("the job does not exit:\n%s", code)
	}
}

func TestARefusalOffersItsFix(t *testing.T) {
	p := designShop(t)
	p.Type("ahaproxy\n\nmworker\n")
	p.See("worker has no port for HTTP", "Make worker a web service on port 8000", "Edit worker")
	p.Keys("enter")
	p.See("sends the requests for worker.localhost to worker")
	if !strings.Contains(p.read("worker.py"), "serve_forever") {
		t.Error("the starter code does not listen")
	}

	p.Type("apostgresql\n\namariadb\n")
	p.See("uses postgresql for that already", "[ Disconnect web from postgresql first ]")
	p.Keys("enter", "enter", "enter")
	if got := p.connections(); got != "haproxy>web haproxy>worker web>mariadb worker>mariadb" {
		t.Errorf("the connections are %s", got)
	}

	p.Keys("delete")
	p.See("Delete mariadb?", "web needs mariadb")
}

func TestABoxIsEditedInItsForm(t *testing.T) {
	p := designShop(t)
	before := p.files()
	p.Type("e")
	p.See("Edit worker", "python3 worker.py", "keeps running, without a port", "[ Save ]")
	p.Type("\n --fast\tmailer\t\t\t2\t\tDEBUG=1\n\n")
	p.See("renamed worker to mailer")
	p.Type("e")
	p.See("Edit mailer", "python3 worker.py --fast", "DEBUG=1", "Replicas         2")
	p.Keys("esc", "ctrl+z")
	if !maps.Equal(before, p.files()) {
		t.Error("undo has left other files")
	}

	p.Keys("ctrl+y", "e")
	p.ClickOn("Code")
	p.See("waiting for work")
}

func TestEachBoxOfTheSamplesHasAFormAndADeclaration(t *testing.T) {
	for _, sample := range []string{"lamp", "iot", "openpaas"} {
		p := sit(t, sample, 80, 24)
		r, _ := check.Dir(os.DirFS(p.dir), load.Options{})
		for range services.Of(r.App).Services {
			p.Keys("ctrl+k", "t", "tab", "e")
			p.See("Select a row", "Replicas")
			p.Keys("end", "up", "enter")
			p.See("Ln ")
		}
	}
}

func TestAFormTellsApartVariablesWithOneName(t *testing.T) {
	said, _ := speak(t, "lamp", "en", "topology.edit tomcat", "")
	if !strings.Contains(said, "Tomcat.port  8080") || !strings.Contains(said, "GuestBook.port  8080") {
		t.Error(said)
	}
}

func TestTheMenuOfABoxHasStraightColumns(t *testing.T) {
	p := designShop(t)
	for y, line := range strings.Split(p.Screen(), "\n") {
		if before, _, found := strings.Cut(line, "worker"); found {
			p.Send(tea.MouseClickMsg{X: cell.Width(before), Y: y, Button: tea.MouseRight})
			break
		}
	}

	p.See("e   Edit ", "F2  Rename", "Del Delete the service", "^Y  Redo")
}
