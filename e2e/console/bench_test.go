//go:build e2e

package console

import (
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"

	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

const fleet = `instance of VM {
	name: vm;
	count: 20;
	instance of Server {
		name: server;
		count: 99;
	}
}
`

// BenchmarkConsole measures two times with 2,000 started instances. ms/paint is from opening a link with an empty cache
// to the frame with the states. ms/change is from sending a stop to the frame that shows the instance as stopping or
// stopped, so it includes the manager and the agent.
func BenchmarkConsole(b *testing.B) {
	a := newApplication(b, fixture.App(b, "fleet", fixture.Files{fixture.Instances: fleet}))
	b.Cleanup(func() { a.roboconf("down") })

	a.roboconf("up", "--machines", "processes", "--until", "started")

	for _, view := range []struct{ name, started, changed string }{
		{"instances", "tbody .ok", "tbody :is(.busy, .off)"},
		{"picture", ".picture-box[data-tone=ok]", ".picture-box:not([data-tone=ok])"},
	} {
		b.Run(view.name, func(b *testing.B) {
			tab := newBrowser(b, "http://"+a.link().Host)
			tab.inject("window.firstPaint = audit.painted(() => document.querySelector('" + view.started + "'))")

			var paint, change float64
			for b.Loop() {
				call(tab, network.ClearBrowserCache, cdp.Empty{})
				tab.open(a.link("--view", view.name).String())
				paint += eval[float64](tab, "firstPaint.then(at => at - performance.timeOrigin)")
				change += eval[float64](tab, stopAndWait, view.changed)
				tab.see(".title .off", "1999 of 2000 started")
				a.roboconf("do", "start /vm01/server01")
				tab.see(".title", "2000 of 2000 started")
			}

			tab.checkConsole()
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(paint/float64(b.N), "ms/paint")
			b.ReportMetric(change/float64(b.N), "ms/change")
		})
	}
}

const stopAndWait = `import('./api.js').then(async ({request}) => {
	const began = Date.now(), shown = audit.painted(() => document.querySelector(%q));
	await request('operations', {body: '{"operation": "stop /vm01/server01"}'});
	return await shown - began;
})`

// BenchmarkWidePicture measures the first paint of 2,000 instances on 1,000 machines that all use one database. Only
// two machines are deployed, because the page does not depend on that.
func BenchmarkWidePicture(b *testing.B) {
	a := newApplication(b, fixture.App(b, "wide", fixture.Files{
		fixture.Graph: "VM { installer: target; children: Db, Web; }\nWeb { installer: script; imports: Db.ip; }\n" +
			"Db { installer: script; exports: ip; }\n",
		fixture.Instances: "instance of VM { name: db; instance of Db { name: data; } }\n" +
			"instance of VM { name: web; instance of Web { name: site; } }\n",
	}))

	b.Cleanup(func() { a.roboconf("down") })

	a.roboconf("up", "--machines", "processes", "--until", "started")
	tab := newBrowser(b, "http://"+a.link().Host)
	tab.inject("window.firstPaint = audit.painted(() => document.querySelector('.picture-box[data-tone=off]'))")
	tab.open(a.link("--view", "costs").String())
	tab.see(".title", "4 of 4 started")
	eval[bool](tab, replicate)

	var paint float64
	for b.Loop() {
		call(tab, network.ClearBrowserCache, cdp.Empty{})
		tab.open(a.link().String())
		paint += eval[float64](tab, "firstPaint.then(at => at - performance.timeOrigin)")
		tab.see(".title", "4 of 2000 started")
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(paint/float64(b.N), "ms/paint")
}

const replicate = `import('./api.js').then(async ({request}) => {
	for (let n = 0; n < 998; n++) await request('operations', {body: '{"operation": "replicate /web as web' + n + '"}'});
	return true;
})`
