//go:build e2e && soak && linux

package kubernetes

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/testing/wait"
)

func TestStoryOnKubernetes(t *testing.T) {
	story.Run(t, newSite(t, clustertest.NewKubernetes(t)).cluster(t))
}

func TestImages(t *testing.T) {
	s := newSite(t, clustertest.NewKubernetes(t))
	c := s.cluster(t)
	c.Flags = []string{"--on", "kubernetes", "--publish", "NodePort"}
	story.Images(t, c, story.ImageFacts{Port: `3\d{4}`, Hostname: `images-store-\w+-0`, Workloads: func() string {
		return string(s.Do(t, "GET", s.path("/statefulsets"), ""))
	}, Addresses: func() int { return len(s.list(t, "/services?labelSelector=rbc.path")) }})
}

func BenchmarkTwentyMachines(b *testing.B) {
	s := newSite(b, clustertest.NewKubernetes(b))
	story.Benchmark(b, s.cluster(b), s.startBare)
}

// startBare starts StatefulSets whose pods only sleep.
func (s site) startBare(t *testing.B, count int) (remove func()) {
	for n := range count {
		s.Do(t, "POST", s.path("/statefulsets"), fmt.Sprintf(`{metadata: {name: bare%d, labels: {bare: b}}, spec: {
			selector: {matchLabels: {bare: b%[1]d}}, template: {metadata: {labels: {bare: b%[1]d}}, spec: {
			automountServiceAccountToken: false, terminationGracePeriodSeconds: 1,
			containers: [{name: bare, image: %q, command: [sleep, infinity]}]}}}}`, n, clustertest.LampImage))
	}

	await := func(want int, filter string) {
		wait.True(t, fmt.Sprint(want, " pods"), func() bool {
			return len(s.list(t, "/pods?labelSelector=bare"+filter)) == want
		})
	}

	await(count, "&fieldSelector=status.phase=Running")
	return func() {
		s.Do(t, "DELETE", s.path("/statefulsets?labelSelector=bare"), "")
		await(0, "")
	}
}
