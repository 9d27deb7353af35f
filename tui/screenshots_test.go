package tui_test

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/tuitest"
)

// withoutDatabase plays a run in which the user has stopped the database that other instances need.
func withoutDatabase(p *driver) {
	p.Keys("f5")
	p.WaitRest()
	p.choose("/back/mysql")
	p.Keys("t")
	p.Wait("the guest books wait", func(string) bool { return p.state("/back/mysql") == lifecycle.DeployedStopped })
}

// screenshots are the images in docs/screenshots.md, in order, with their captions.
var screenshots = []struct {
	name, title, below string
	play               func(p *driver)
}{
	{
		"workbench", "A run: tree, picture, timeline",
		"F5 simulates the whole deployment. MySQL was stopped: the guest books and HAProxy lost what they import, and wait.",
		withoutDatabase,
	},
	{
		"mistake", "A mistake with its quick fix",
		"Mistakes are seen while you type; the list says what helps, F7 does it.", func(p *driver) {
			p.goTo(mainGraph, "imports: GuestBook.ip, GuestBook.port;")
			p.Keys("end", "left")
			p.Type("t")
			p.Keys("ctrl+k", "p")
		},
	},
	{"why", "Why an instance waits", "`w` asks why an instance is as it is, and what to do about it.", func(p *driver) {
		withoutDatabase(p)
		p.WaitRest()
		p.choose("/app1/tomcat/guestbook")
		p.Keys("w")
	}},
	{
		"past", "A run as it was",
		"^K h goes back to any moment, with every pane; a change there lets another run begin.", func(p *driver) {
			withoutDatabase(p)
			p.WaitRest()
			p.Keys("ctrl+k", "l", "/")
			p.Type("/back/mysql state:starting")
			p.Keys("enter", "home", "enter", "esc")
		},
	},
}

// docs/screenshots.md shows the current screens. "make screenshots" updates them.
func TestFreshScreenshots(t *testing.T) {
	if testing.Short() { // painting takes long
		first := screenshots[0]
		p := sit(t, "lamp", 106, 35)
		first.play(p)
		compare(t, filepath.Join("..", "docs", "images", first.name+".png"), p)
		return
	}

	page := "# In pictures\n\nPainted by `make screenshots` from the screens of a test: do not edit. " +
		"[The lab](guides/lab.md) has pictures of its own.\n"
	show := func(name, title, below string, p *driver) {
		page += fmt.Sprintf("\n![%s](images/%s.png)\n\n%s\n", title, name, below)
		compare(t, filepath.Join("..", "docs", "images", name+".png"), p)
	}
	usual := usualInRun(t, 106, 30)
	show("services", "The services of a usual application",
		"[The picture](guides/diagram.md) has one box for each service, and one line for what it needs. "+
			"Enter unfolds it.", usual)
	for _, s := range screenshots {
		p := sit(t, "lamp", 106, 35)
		s.play(p)
		show(s.name, s.title, s.below, p)
	}
	p := sitInLab(t, 106, 35)
	p.foresees = func(context.Context, string) (live.Preflight, error) { return looks(), nil }
	p.Keys("ctrl+k", "3")
	show("promote", "Where an application can go",
		"^K 3 shows where an application can go, what lacks there, and the plan. Enter does it.", p.driver)
	golden.Equal(t, "../../docs/screenshots.md", []byte(page))
}

// compare compares an image with the screen, pixel by pixel, because the bytes of the file depend on the encoder.
func compare(t *testing.T, path string, p *driver) {
	t.Helper()

	fresh := filepath.Join(t.TempDir(), "fresh.png")
	if err := tuitest.PNG(p.Grid(), tuitest.Dark, fresh); err != nil {
		t.Fatal(err)
	}

	had := pixels(path)
	now := pixels(fresh)
	switch {
	case had != nil && had.Bounds() == now.Bounds() && bytes.Equal(had.Pix, now.Pix):
	case !golden.Updating():
		t.Errorf("%s shows another screen; make screenshots paints this one:\n%s",
			strings.TrimPrefix(path, "../"), p.Screen())
	default:
		if err := tuitest.PNG(p.Grid(), tuitest.Dark, path); err != nil {
			t.Fatal(err)
		}
	}
}

// pixels reads an image file; nil if there is none.
func pixels(path string) *image.RGBA {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil
	}

	img, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		return nil
	}

	out := image.NewRGBA(img.Bounds())
	draw.Draw(out, img.Bounds(), img, image.Point{}, draw.Src)
	return out
}

// usualInRun returns the picture of a usual application whose simulation is at rest.
func usualInRun(t *testing.T, w, h int) *driver {
	p := sitAtUsual(t, w, h)
	p.Keys("f5")
	p.WaitRest()
	p.choose("/shop-web1/web")
	p.Keys("ctrl+k", "t")

	return p
}
