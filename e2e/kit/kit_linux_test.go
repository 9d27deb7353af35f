//go:build e2e

// Package kit tests kits on a host without network.
package kit

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/offlinetest"
)

const (
	// shop writes a project that needs pip, and makes its kit.
	shop = `mkdir shop; cd shop
printf 'import flask\napp = flask.Flask(__name__)\n@app.get("/")\ndef page(): return "first page"\n' >app.py
printf 'flask\ngunicorn\n' >requirements.txt
echo TOKEN=private >.env
"$0" init
"$0" kit make "$1" --course none --project .`
	visit = "roboconf up --until started; curl -fs localhost:8000"
)

// makeKit makes the kit with the engine and the network of this host.
func makeKit(t testing.TB, h *offlinetest.Host) string {
	e2e.StandIns.Require(t)
	e2e.Curl.Require(t)

	file := filepath.Join(h.Dir, "shop.kit")
	dir := t.TempDir()
	cmd := exec.Command("sh", "-ec", shop, e2e.Program(t, "roboconf"), file)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+dir+"/state", "XDG_DATA_HOME="+dir+"/data")

	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}

	return file
}

func expect(t testing.TB, output string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Fatalf("%q is missing in:\n%s", text, output)
		}
	}
}

func TestAStudentWorksFromTheKitAlone(t *testing.T) {
	h := offlinetest.Start(t)
	file := makeKit(t, h)
	ann := h.AddUser(t, "ann")
	expect(t, ann.LoadKit(t, file), " 0 already there")
	expect(t, h.AddUser(t, "bob").LoadKit(t, file), " 0 loaded", "unpacked shop")
	runs, others, _ := strings.Cut(ann.Run(t, "roboconf doctor"), "May need network access")
	expect(t, runs, "ok  packages: no package mirror responds", "packages: haproxy", "projects: shop")
	expect(t, others, "postgresql")

	ann.Run(t, `mv shop mine; cd mine; test ! -e .env; chmod -R g+w .
		sed -i 's/^name = .*/name = mine/' roboconf/descriptor/application.properties`)
	expect(t, ann.Run(t, "cd mine; "+visit), "first page")
	expect(t, ann.Run(t, "cd mine; sed -i s/first/second/ app.py; "+visit), "second page")
	expect(t, ann.Run(t, "cd mine; echo six >>requirements.txt; ! roboconf up --until started"),
		"there is no network", "undo your change of requirements.txt")
	expect(t, ann.Run(t, "roboconf kit remove; cd mine; ! roboconf doctor"),
		"mine needs downloads for roboconf/Dockerfile:")
}

// BenchmarkFirstPage compares the time from kit load to the first page with docker load of the same images, from a
// plain archive into another empty engine, plus a warm up.
func BenchmarkFirstPage(b *testing.B) {
	for b.Loop() {
		h := offlinetest.Start(b)
		file := makeKit(b, h)
		ann := h.AddUser(b, "ann")
		bob := offlinetest.Start(b).AddUser(b, "bob")

		seconds := func(u *offlinetest.User, script string) float64 {
			u.Run(b, "sync")
			begun := time.Now()
			u.Run(b, script)
			return time.Since(begun).Seconds()
		}

		ann.Run(b, "tar xf "+file+" roboconf-kit; chmod 755 .")
		load := seconds(ann, "roboconf kit load "+file)
		ann.Run(b, "docker images --format {{.Repository}}:{{.Tag}} >names")
		first := seconds(ann, "cd shop; "+visit)
		ann.Run(b, "roboconf down shop; docker save $(cat names) >images.tar")

		warm := seconds(ann, "cd shop; "+visit)
		plain := seconds(bob, "docker load -i "+ann.Home+"/images.tar")
		for unit, value := range map[string]float64{
			"kit-load-s": load, "first-up-s": first, "docker-load-s": plain, "warm-up-s": warm, "ns/op": 0,
			"ratio": (load + first) / (plain + warm),
		} {
			b.ReportMetric(value, unit)
		}
	}
}
