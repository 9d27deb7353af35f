//go:build e2e

// Package console tests the web console in Chromium.
package console

import (
	"context"
	_ "embed"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
)

var pictures = flag.String("pictures", "", "write a screenshot of each view into this folder")

//go:embed testdata/audit.js
var auditScript string

// browser is a tab of Chromium.
type browser struct {
	t        testing.TB
	ctx      context.Context
	problems wait.Log[string] // errors of its console, and requests to other addresses
	checked  wait.Revision
}

// newBrowser starts Chromium for the pages of an origin. It resolves no name, so it reaches nothing by itself.
func newBrowser(t testing.TB, origin string) *browser {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(e2e.Chromium.Require(t)),
		chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules",
			"MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("accept-lang", "en"), chromedp.DisableGPU, chromedp.WindowSize(1280, 860),
		chromedp.StartTimeout(2*time.Minute))

	ctx, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)

	ctx, _ = chromedp.NewContext(ctx, chromedp.WithErrorf(t.Logf))
	t.Cleanup(func() { _ = chromedp.Cancel(ctx) })

	b := &browser{t: t, ctx: ctx}
	err := chromedp.Listen(ctx, func(event any) {
		switch e := event.(type) {
		case *runtime.EventExceptionThrown:
			b.problems.Add(fmt.Sprintf("%s %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
		case *runtime.EventConsoleAPICalled:
			b.problems.Add("a call of console." + e.Type.String())
		case *log.EventEntryAdded:
			if e.Entry.Level == log.EntryLevelError || e.Entry.Level == log.EntryLevelWarning {
				b.problems.Add(e.Entry.Text + " " + e.Entry.URL)
			}
		case *network.EventRequestWillBeSent:
			if !strings.HasPrefix(e.Request.URL, origin+"/") {
				b.problems.Add("a request to " + e.Request.URL)
			}
		}
	})

	must(t, err)
	b.inject(auditScript)
	return b
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (b *browser) run(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	resultOf(b, chromedp.Steps(actions...))
}

// call sends a command of the DevTools protocol.
func call[P, R any](b *browser, command cdp.Command[P, R], parameters P) R {
	b.t.Helper()
	return resultOf(b, func(ctx context.Context, _ *chromedp.Target) (R, error) {
		return chromedp.Call(ctx, command, parameters)
	})
}

func resultOf[V any](b *browser, action chromedp.Action[V]) V {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, 2*time.Minute)
	defer cancel()
	value, err := chromedp.Run(ctx, action)
	must(b.t, err)
	return value
}

// inject runs a script at the start of each later page.
func (b *browser) inject(script string) {
	call(b, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: script})
}

// open loads a page anew, also if only its fragment differs.
func (b *browser) open(address string) {
	b.run(chromedp.Navigate("about:blank"), chromedp.Navigate(address))
}

// eval returns the value of an expression, or of its promise.
func eval[V any](b *browser, format string, args ...any) V {
	b.t.Helper()
	return resultOf(b, chromedp.Evaluate[V](fmt.Sprintf(format, args...), chromedp.EvalAwaitPromise))
}

// until waits until an expression is true.
func (b *browser) until(format string, args ...any) {
	b.t.Helper()

	expression := fmt.Sprintf(format, args...)
	wait.Until(b.t, expression, func() error {
		if eval[bool](b, "!!(%s)", expression) {
			return nil
		}
		return fmt.Errorf("the page shows:\n%s\n%q",
			eval[string](b, "document.body.innerText"), b.problems.Since(b.checked))
	})
}

// see waits until the elements of a selector have a text.
func (b *browser) see(selector, text string) {
	b.t.Helper()
	b.until("audit.textOf(%q).includes(%q)", selector, text)
}

// enter types keys into the control with a name.
func (b *browser) enter(name, keys string) {
	b.t.Helper()
	b.until("(c => (c?.focus(), c?.select?.(), c))(audit.control(%q))", name)
	b.run(chromedp.KeyEvent(keys))
	b.awaitFrame()
}

func (b *browser) awaitFrame() { eval[int64](b, "audit.painted(() => true)") }

// press activates controls with the Enter key, one after the other.
func (b *browser) press(names ...string) {
	b.t.Helper()
	for _, name := range names {
		b.enter(name, kb.Enter)
	}
}

// checkConsole fails for the problems since its last call. Chromium itself logs each request that fails, so a step
// that causes one names a part of that message.
func (b *browser) checkConsole(expected ...string) {
	b.t.Helper()
	for _, text := range b.problems.Since(b.checked) {
		b.checked++
		if !slices.ContainsFunc(expected, func(part string) bool { return strings.Contains(text, part) }) {
			b.t.Errorf("in the browser: %s", text)
		}
	}
}

// audit checks the view: its width on a phone and a projector, its contrast in both themes, and its controls.
func (b *browser) audit(view string) {
	b.t.Helper()

	b.until("document.activeElement.blur(), true")

	for _, size := range [][2]int64{{360, 740}, {1920, 1080}} {
		for _, theme := range []string{"dark", "light"} {
			name := fmt.Sprintf("%s-%d-%s", view, size[0], theme)
			scheme := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: theme}}
			b.run(chromedp.EmulateViewport(size[0], size[1]))
			call(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: scheme})
			if faint := eval[[]string](b, "audit.faint()"); len(faint) > 0 {
				b.t.Errorf("%s: too little contrast: %q", name, faint)
			}

			if width := eval[int64](b, "document.documentElement.scrollWidth"); width > size[0] {
				b.t.Errorf("%s is %d pixels wide", name, width)
			}

			b.screenshot(name)
		}
	}

	b.checkNames(view)
	b.run(chromedp.EmulateViewport(1024, 720))
	b.screenshot(view)
	if names := b.missedByTab(); len(names) > 0 {
		b.t.Errorf("%s: the Tab key does not reach %q", view, names)
	}

	b.checkConsole()
}

// missedByTab walks from the top of the page to its end with the Tab key, and returns the controls that it has missed.
// The walk must not leave the page: Chromium then gives the focus back to the first control at a time of its own,
// which undoes the keys that came in between.
func (b *browser) missedByTab() []string {
	b.t.Helper()
	eval[bool](b, "audit.beginWalk(), true")
	for keys := 0; eval[bool](b, "audit.walksOn(%d)", keys); keys++ {
		b.run(chromedp.KeyEvent(kb.Tab))
	}
	return eval[[]string](b, "audit.endWalk()")
}

// checkNames looks for controls without a name in the accessibility tree.
func (b *browser) checkNames(view string) {
	b.t.Helper()

	tree := call(b, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})

	text := func(v *accessibility.Value) string {
		if v == nil {
			return ""
		}
		return strings.Trim(string(v.Value), `" `)
	}

	roles := strings.Fields("button link textbox searchbox checkbox combobox listbox option dialog table image")
	count := 0
	for _, n := range tree.Nodes {
		if slices.Contains(roles, text(n.Role)) {
			count++
			if text(n.Name) == "" {
				b.t.Errorf("%s: a %s has no name", view, text(n.Role))
			}
		}
	}

	if count == 0 {
		b.t.Errorf("%s: the accessibility tree has no control", view)
	}
}

func (b *browser) screenshot(name string) {
	if *pictures == "" {
		return
	}

	b.awaitFrame()
	b.awaitFrame() // the picture follows a new size one frame later
	png := resultOf(b, chromedp.CaptureScreenshot())
	must(b.t, os.WriteFile(filepath.Join(*pictures, name+".png"), png, 0o644))
}
