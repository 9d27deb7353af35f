package weak

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/manager"
)

// edit replaces a text in a file; "" is at its start.
type edit struct{ file, old, with string }

const instances, prod = "instances/main.instances", ".roboconf/environments/prod.properties"

var (
	twoWebs = edit{instances, "name: web;", "name: web;\ncount: 2;"}
	volume  = edit{instances, "name: db;", "name: db;\ndata.machine.volumes: data:/srv/db;"}
	repair  = edit{"rules.autonomic/repair.drl", "", "rule \"repair\"\nwhen\n@machine-dead\nthen\n@repair\nend\n"}
)

func on(handler, lines string) []edit {
	target := edit{".roboconf/targets/prod.properties", "", "id = prod\nembedded.ip = me@host\nhandler = " + handler}
	return []edit{volume, repair, target, {prod, "", "target = prod\n" + lines}}
}

// composed makes images of the web process and the database, with more lines. Only the worker imports the database.
func composed(web, db string) []edit {
	return []edit{
		{"graph/main.graph", "imports: Db.ip;", ""},
		{"graph/main.graph", ", port = 5432, folder = /srv/db", ""},
		{"graph/Web/recipe.properties", "run = web", "image = shop\n" + web},
		{"graph/Db/recipe.properties", "run = db", "restart = always\nimage = " + db},
	}
}

func shop(t testing.TB, o Options, edits ...edit) *Subject {
	files := fstest.MapFS{}
	disk := os.DirFS("testdata/shop")
	for _, name := range load.Dir(disk, load.Options{}, nil).All {
		files[name] = &fstest.MapFile{Data: []byte(readText(disk, name))}
	}

	for _, e := range edits {
		files[e.file] = &fstest.MapFile{Data: []byte(strings.Replace(readText(files, e.file), e.old, e.with, 1))}
	}

	if files[prod] != nil {
		o.Environment = "prod"
	}

	return read(t, files, o)
}

func read(t testing.TB, files fs.FS, o Options) *Subject {
	t.Helper()
	s, err := Read(files, load.Dir(files, load.Options{}, nil), o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func analyze(t testing.TB, s *Subject) *Report {
	t.Helper()
	r, err := s.Analyze(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestLosses(t *testing.T) {
	for _, c := range []struct {
		want     string
		edits    []edit
		accepted []string
	}{
		{want: "process web|down for about "},
		{want: "machine /web|down until you act\n"},
		{want: "process worker|it stops, but not the site (?)\n"},
		{want: "machine /db|down until you act (?)|data lost: db (?)\n"},
		{"machine /db|down until you act (?)|data kept on a volume\n", []edit{volume}, nil},
		{"data lost: db (?)\n", []edit{volume, {instances, "/srv/db", "/srv/d"}}, nil},
		{"server|down until you act|data lost: db|no backup", []edit{volume, repair}, []string{"repair"}},
		{"machine /web1, 1 of 2|unnoticed|other replicas", []edit{twoWebs}, nil},
		{"/web1, 1 of 2|errors for about", []edit{twoWebs, {"graph/Balancer/templates/haproxy.cfg", "", "#"}}, nil},
		{"/web|down until you act|once the rules are accepted: down for about 5 min", []edit{repair}, nil},
		{"/web|down for about 5 min", []edit{repair}, []string{"repair"}},
		{"process web|down until you act|a script starts it", []edit{{"graph/Web/recipe.properties", "", "#"}}, nil},
		{"/db|down until you act (?)|data lost: db\n", on("ssh", ""), []string{"repair"}},
		{"/db|down until you act (?)\n", on("ssh", "disposable = Db"), nil},
		{"/web|down for about", on("swarm", ""), nil},
		{"/db|down until you act (?)", composed("env.DATABASE_URL = postgres://db/shop", "postgres"), nil},
		{"process db|down for about", composed("command = web --db-host pg", "postgres\naliases = pg"), nil},
		{"/db|effect unknown; stays down", composed("env.DB_USER = db", "postgres"), nil},
		{"process db|effect unknown\n", composed("", "postgres\nports = 5432:5432"), nil},
		{"stays down|data lost: db (?)", composed("", "someone/postgres"), nil},
		{"/web|down until you act|data lost: web (?)", composed("env.UPLOAD_DIR = files", "redis"), nil},
		{"/web|down until you act|data lost", composed("env.DB = sqlite:////a/b\nvolumes = logs:/logs", "redis"), nil},
		{"/web|down until you act|data kept", composed("env.DB = /a/b.db\nvolumes = ./a:/a", "redis"), nil},
		{"server|down until you act|data lost: web", composed("volumes = ${AT:-./a}:/var/lib/shop", "redis"), nil},
		{"1 of 2|errors for", []edit{twoWebs, {"graph/Balancer/templates/haproxy.cfg", "", "retries 0\n"}}, nil},
		{"last backup|the changes of up to 24 h", on("ssh", "one-server = true\nbackup = /b"), nil},
		{"up to 72 h", on("ssh", "one-server = true\nbackup = /b\nbackup.schedule = 0 3 * * MON-FRI"), nil},
	} {
		r := analyze(t, shop(t, Options{Accepted: c.accepted}, c.edits...))
		text := ""
		for _, l := range r.Losses {
			text += i18n.Join("|", append([]i18n.Text{l.Title(), l.Effect(), l.DataWords()}, r.Notes(l)...)...).
				String() + "\n"
		}

		if !strings.Contains(text, c.want) {
			t.Errorf("no %q in\n%s", c.want, text)
		}
	}
}

func TestEarlierLossesChangeNoResult(t *testing.T) {
	subjects := []*Subject{shop(t, Options{}, repair), shop(t, Options{Accepted: []string{"repair"}}, repair, twoWebs)}
	for _, sample := range []string{"lamp", "iot", "openpaas", "replicas", "stream"} {
		subjects = append(subjects, read(t, os.DirFS("../../samples/"+sample), Options{}))
	}

	for _, s := range subjects {
		for _, l := range analyze(t, s).Losses {
			alone, err := s.Simulate(t.Context(),
				slices.DeleteFunc(s.Losses(), func(o Loss) bool { return !l.Same(o) }))
			if err != nil {
				t.Fatal(err)
			}

			if a := alone[0]; a.Better(l) || l.Better(a) || math.Abs(a.Seconds-l.Seconds) > 5+l.Seconds/20 {
				t.Errorf("%+v, but alone %+v", l, a)
			}
		}
	}
}

func TestSkippedRepeatsChangeNoResult(t *testing.T) {
	subjects := []*Subject{
		generated(t, 12, repair),
		shop(t, Options{Accepted: []string{"repair"}}, repair, twoWebs),
		shop(t, Options{}, on("swarm", "")...),
		shop(t, Options{}, on("docker", "")...),
		shop(t, Options{}, cluster(3)...),
	}
	for _, sample := range []string{"lamp", "iot", "openpaas", "replicas", "stream"} {
		subjects = append(subjects, read(t, os.DirFS("../../samples/"+sample), Options{}))
	}

	for _, s := range subjects {
		complete := *s
		complete.simOptions.SkipsRepeats = false
		all := analyze(t, &complete).Losses

		for k, l := range analyze(t, s).Losses {
			// A fault falls on another moment between two heartbeats.
			want := all[k]
			isClose := math.Abs(want.Seconds-l.Seconds) <= 5
			want.Seconds = l.Seconds

			if want.OnceAccepted != nil && l.OnceAccepted != nil {
				isClose = isClose && math.Abs(want.OnceAccepted.Seconds-l.OnceAccepted.Seconds) <= 5
				want.OnceAccepted.Seconds = l.OnceAccepted.Seconds
			}

			if !isClose || !reflect.DeepEqual(l, want) {
				t.Errorf("%+v, but with all messages %+v", l, all[k])
			}
		}
	}
}

func TestEntryWithoutPortIsAGuess(t *testing.T) {
	guesses := func(edits ...edit) []Guess { return analyze(t, shop(t, Options{}, edits...)).Guesses }
	if slices.Contains(guesses(), GuessEntry) ||
		!slices.Contains(guesses(edit{instances, "data.machine.ports: 8080:80;", ""}), GuessEntry) {
		t.Fail()
	}
}

func TestGreatestLoadKeepsTheLimitOfMachines(t *testing.T) {
	for want, limits := range map[float64]manager.SetLimits{900: {}, 450: {Limited: true, Machines: 1}} {
		r := analyze(t, read(t, os.DirFS("../../samples/lamp"), Options{Limits: limits}))
		if c := r.Capacities[0]; c.Load != want || c.Guessed {
			t.Errorf("%+v, want %v", c, want)
		}
	}
}

func TestNoResultIsBetterThanAWrongOne(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := shop(t, Options{}).Analyze(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}

	if _, err := shop(t, Options{}, edit{instances, "of Db", "of Worker"}).Analyze(t.Context()); err == nil {
		t.Error("an application that does not start has a report")
	}

	files := os.DirFS("testdata/shop")
	if _, err := Read(files, load.Dir(files, load.Options{}, nil), Options{MaxInstances: 7}); err == nil {
		t.Error("the limit does not hold")
	}
}

func TestDigestIgnoresComments(t *testing.T) {
	for e, same := range map[edit]bool{
		{instances, "", "# hello\n"}: true,
		twoWebs:                      false,
		volume:                       false,
		repair:                       false,
	} {
		if (shop(t, Options{}).Digest() == shop(t, Options{}, e).Digest()) != same {
			t.Error(e)
		}
	}
}

func TestPlaySparesData(t *testing.T) {
	for _, c := range []struct {
		path, want string
		accepted   []string
	}{
		{"/web", "[crash /web] [heal /web]", nil},
		{"/web/web", "[crash /web/web] []", nil},
		{"/worker/worker", "[crash /worker/worker] [start /worker/worker]", nil},
		{"/db", "[pause /db] [heal /db]", nil},
		{"/db", "[] []", []string{"repair"}},
		{"/db/db", "[] []", nil},
	} {
		s := shop(t, Options{Accepted: c.accepted}, repair)
		losses := analyze(t, s).Losses
		begin, end, err := s.Play(losses[slices.IndexFunc(losses, func(l Loss) bool { return l.Path == c.path })], true)
		if got := fmt.Sprint(begin, end); got != c.want || (begin == nil) != (err != nil) {
			t.Errorf("%s: %s, %v", c.path, got, err)
		}
	}
}

// generated returns the subject of gen.Services, with further files.
func generated(t testing.TB, services int, more ...edit) *Subject {
	files := fstest.MapFS{}
	for name, text := range gen.Services(services) {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	for _, e := range more {
		files[e.file] = &fstest.MapFile{Data: []byte(e.with)}
	}

	return read(t, files, Options{})
}

// The events of the state machines stand for the time, which BenchmarkAnalyze measures.
func TestALossCostsOnlyWhatItAffects(t *testing.T) {
	eventsOfWorker := func(services int) int {
		sim := lossSimulator{Subject: generated(t, services)}
		w := sim.newTestbed(t.Context(), nil)
		sim.idle = map[string]*testbed{"": w}

		events := 0
		for range 2 { // the first loss also answers the last requests of the deployment
			before := w.Events()
			if _, err := sim.runLoss(t.Context(), Loss{Kind: Machine, Path: "/worker"}, nil); err != nil || sim.idle[""] != w {
				t.Fatalf("the world has not recovered: %v", err)
			}

			events = w.Events() - before
		}

		return events
	}

	if few, many := eventsOfWorker(5), eventsOfWorker(60); many > few*3/2 {
		t.Errorf("%d events with 5 services, but %d with 60", few, many)
	}
}
