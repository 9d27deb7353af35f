package control

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func TestParseCounts(t *testing.T) {
	files, _ := newShop(t, keepsRunning).Status(t.Context())

	for line, want := range map[string]string{
		"":                   "[]",
		"show":               "[]",
		"web=2":              "[{web 3 2}]",
		"web 2":              "[{web 3 2}]",
		"Web=0":              "[{web 3 0}]",
		"count web=4":        "[{web 3 4}]",
		"count 4":            "[{web 3 4}]",
		"web=1 balancer 2":   "[{web 3 1} {balancer 1 2}]",
		"web":                "give the number of replicas",
		"web=":               "give the number of replicas",
		"web balancer=2":     "give the number of replicas",
		"3":                  "name the service",
		"=3":                 "name the service",
		"web=-1":             `"-1" is not a number`,
		"web=+1":             `"+1" is not a number`,
		"web=99999999999999": "is not a number",
		"web=1 web=2":        "web is named twice",
		"web-2=4":            "did you mean web?",
		"wbe=2":              "Did you mean web?",
	} {
		counts, err := parseCounts(files, strings.Fields(line))

		var rows []string
		for _, c := range counts {
			rows = append(rows, fmt.Sprintf("{%s %d %d}", c.Service, c.From, c.To))
		}

		got := fmt.Sprint(rows)
		if (err == nil && got != want) || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %s, %v; want %s", line, got, err, want)
		}
	}
}

func TestModelIsOnlyKeptIfItsReleaseStays(t *testing.T) {
	before := api.Status{Release: api.ReleaseName{Number: 3}}
	begun := api.Status{Release: api.ReleaseName{Number: 4}}
	rolledBack := api.Status{Release: api.ReleaseName{Number: 5}, Rollback: &api.Rollback{From: 4, To: 3}}

	if hasTakenRelease(before, before) || hasTakenRelease(before, rolledBack) || !hasTakenRelease(before, begun) {
		t.Error("only a release that has begun and was not rolled back is taken")
	}
}

func TestScaleTellsItsOwnChangesFromPendingOnes(t *testing.T) {
	counts := []count{{Service: "web", newBalancer: "haproxy"}, {Service: "worker"}}

	for change, want := range map[api.ServiceChange]bool{
		{Name: "web", Action: api.ServiceUpdate}:     true,
		{Name: "haproxy", Action: api.ServiceCreate}: true,
		{Name: "worker", Action: api.ServiceScale}:   true,
		{Name: "worker", Action: api.ServiceUpdate}:  false,
		{Name: "db", Action: api.ServiceUpdate}:      false,
		{Name: "mail", Action: api.ServiceScale}:     false,
	} {
		if got := isCausedBy(counts, change); got != want {
			t.Errorf("%s %s: got %t", change.Action, change.Name, got)
		}
	}
}
