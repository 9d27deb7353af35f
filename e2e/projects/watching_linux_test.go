//go:build e2e

package projects

import (
	"bufio"
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
)

func (p *project) labURL() string { return fmt.Sprintf("http://127.0.0.1:%d/", p.port) }

// watchingLab is a command that watches the files of a project, until stop or the end of the test interrupts it.
type watchingLab struct {
	t     testing.TB
	lines wait.Log[string]
	stop  func()
}

// startWatch starts the lab of the project with live reload.
func (p *project) startWatch() *watchingLab {
	return p.startWatcher(p.command("roboconf", "up", "--watch", "--keep"), "watching for changes")
}

// startWatcher starts a command, and waits for a line that matches a pattern.
func (p *project) startWatcher(cmd *exec.Cmd, ready string) *watchingLab {
	out, err := cmd.StdoutPipe()
	p.must(err)

	cmd.Stderr = cmd.Stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p.must(cmd.Start())

	w := &watchingLab{t: p.t}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			w.lines.Add(lines.Text())
		}
		w.lines.End(fmt.Errorf("%s has ended", cmd))
	}()

	w.stop = sync.OnceFunc(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) // It may have ended.
		<-ended
		_ = cmd.Wait() // It was interrupted.
	})

	p.t.Cleanup(func() {
		w.stop()
		if p.t.Failed() {
			p.t.Logf("%s:\n%s", cmd, strings.Join(w.lines.Since(0), "\n"))
		}
	})

	w.lines.For(p.t, 0, "a line with "+ready, regexp.MustCompile(ready).MatchString)
	return w
}

// after makes a change, and waits for a later line that matches a pattern.
func (w *watchingLab) after(change func(), pattern string) {
	w.t.Helper()

	from := w.lines.Revision()
	change()
	w.lines.For(w.t, from, "a line with "+pattern, regexp.MustCompile(pattern).MatchString)
}

// tab is a page in a Chromium of its own, which resolves no name.
type tab struct {
	t   testing.TB
	ctx context.Context
}

const browserTimeout = 2 * time.Minute

func openTab(t testing.TB, address string) *tab {
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(e2e.Chromium.Require(t)),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.DisableGPU, chromedp.StartTimeout(browserTimeout))

	ctx, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)

	ctx, _ = chromedp.NewContext(ctx, chromedp.WithErrorf(t.Logf))
	t.Cleanup(func() { _ = chromedp.Cancel(ctx) })

	if _, err := chromedp.Run(ctx, chromedp.Navigate(address)); err != nil {
		t.Fatal(err)
	}

	return &tab{t: t, ctx: ctx}
}

// evaluate returns the value of an expression, or of its promise.
func evaluate[V any](b *tab, expression string) (V, error) {
	ctx, cancel := context.WithTimeout(b.ctx, browserTimeout)
	defer cancel()

	return chromedp.Run(ctx, chromedp.Evaluate[V](expression, chromedp.EvalAwaitPromise))
}

// do runs statements in the page. They may use await.
func (b *tab) do(statements string) {
	b.t.Helper()
	if _, err := evaluate[bool](b, "(async () => {"+statements+"; return true })()"); err != nil {
		b.t.Fatal(err)
	}
}

// until waits until an expression is true.
func (b *tab) until(expression string) {
	b.t.Helper()
	wait.Until(b.t, expression, func() error {
		isTrue, err := evaluate[bool](b, expression)
		if err == nil && !isTrue {
			page, _ := evaluate[string](b, "document.documentElement.outerHTML") // It only explains the failure.
			return fmt.Errorf("the page is %s", page)
		}

		return err
	})
}
