//go:build e2e

package projects

import (
	"context"
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/manualtest"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// tutorialCompose runs the tutorial as a user of Compose would: one image, which is built once, and the release
// command before the web process. gunicorn exits promptly on SIGTERM.
const tutorialCompose = `x-program: &program
  image: %s
  environment: {DATABASE_URL: "postgres://postgres:notes@db/postgres"}
services:
  db:
    image: postgres:16
    environment: {POSTGRES_PASSWORD: notes}
    healthcheck: {test: pg_isready -h 127.0.0.1 -U postgres, interval: 5s}
  release:
    <<: *program
    build: .
    command: python app.py
    depends_on: {db: {condition: service_healthy}}
  web:
    <<: *program
    pull_policy: never
    ports: ["127.0.0.1:%d:8000"]
    depends_on: {release: {condition: service_completed_successfully}}
`

// requestPause is the time between two requests of the client that watches an update.
const requestPause = 20 * time.Millisecond

// updateCost is what one update has cost.
type updateCost struct {
	page, end time.Duration // from the start of the command until the first new page, and until the command ends
	failed    int           // requests
}

// BenchmarkUpdate changes a line of the tutorial, and runs up -d and docker compose up -d --build in turn, with the
// same Dockerfile. It reports medians. No request to Roboconf may fail.
func BenchmarkUpdate(b *testing.B) {
	e2e.Compose.Require(b)

	ours := newSource(b, "ours", manualtest.TutorialFiles(b))
	ours.generate()
	ours.environ = append(ours.environ, "ROBOCONF_EVENTS=") // the default output

	peer := newSource(b, "peer", manualtest.TutorialFiles(b))
	peer.write("Dockerfile", ours.read(generatedDockerfile))
	peer.write(".dockerignore", ".git\n.env.local\n")
	peer.write("compose.yaml", fmt.Sprintf(tutorialCompose, filepath.Base(peer.dir), peer.port))
	b.Cleanup(func() { peer.try("docker", "compose", "down", "--volumes") })

	up := func() { ours.run("roboconf", "up", "-d") }
	composeUp := func() { peer.run("docker", "compose", "up", "-d", "--build") }
	ours.measureUpdate(up)
	peer.measureUpdate(composeUp)

	var ourCosts, peerCosts []updateCost
	for b.Loop() {
		ourCosts = append(ourCosts, ours.measureUpdate(up))
		peerCosts = append(peerCosts, peer.measureUpdate(composeUp))
	}

	our, their := summarize(ourCosts), summarize(peerCosts)
	if our.failed > 0 {
		b.Errorf("%d requests have failed", our.failed)
	}

	b.ReportMetric(0, "ns/op")
	b.ReportMetric(our.page.Seconds(), "page-s")
	b.ReportMetric(their.page.Seconds(), "compose-page-s")
	b.ReportMetric(our.page.Seconds()/their.page.Seconds(), "page-ratio")
	b.ReportMetric(our.end.Seconds(), "end-s")
	b.ReportMetric(their.end.Seconds(), "compose-end-s")
	b.ReportMetric(our.end.Seconds()/their.end.Seconds(), "end-ratio")
	b.ReportMetric(float64(our.failed), "failed")
	b.ReportMetric(float64(their.failed), "compose-failed")
}

// measureUpdate changes the title of the page, and applies the change while a client keeps asking for the page.
func (p *project) measureUpdate(apply func()) (cost updateCost) {
	title := rand.Text()
	p.replace("app.py", `return "\w+: "`, `return "`+title+`: "`)

	ctx, stop := context.WithCancel(p.t.Context())
	defer stop()

	began := time.Now()
	seen := make(chan time.Duration, 1)
	failed := 0

	var client sync.WaitGroup
	client.Go(func() {
		for retry.Sleep(ctx, requestPause) == nil {
			page, err := p.request("/")
			if err != nil {
				failed++
			} else if strings.HasPrefix(page, title) && len(seen) == 0 {
				seen <- time.Since(began)
			}
		}
	})

	apply()
	cost.end = time.Since(began)

	wait.True(p.t, "the new page", func() bool { return len(seen) > 0 })
	stop()
	client.Wait()

	cost.page = <-seen
	cost.failed = failed

	return cost
}

// summarize returns the medians of the times, and the sum of the failed requests.
func summarize(costs []updateCost) (sum updateCost) {
	var pages, ends []time.Duration
	for _, c := range costs {
		pages = append(pages, c.page)
		ends = append(ends, c.end)
		sum.failed += c.failed
	}

	sum.page = slices.Sorted(slices.Values(pages))[len(pages)/2]
	sum.end = slices.Sorted(slices.Values(ends))[len(ends)/2]

	return sum
}
