//go:build e2e

package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
)

func TestRequiredNeeds(t *testing.T) {
	needs := []e2e.Need{
		{Name: "here", Find: func() (string, error) { return "/here", nil }},
		{Name: "gone", Find: func() (string, error) { return "", errors.New("not installed") }},
	}
	for _, required := range []string{"", "here, corpus,mirror"} {
		var out strings.Builder
		missing, err := checkNeeds(&out, needs, required)
		if err != nil || !slices.Equal(missing, []string{"gone"}) || !strings.Contains(out.String(), "gone are skipped") {
			t.Errorf("%q: missing %q, %v, printed %q", required, missing, err, out.String())
		}
	}
	for required, want := range map[string]string{
		"here,gone": "ROBOCONF_REQUIRE lists gone, which is missing: not installed",
		"hear":      `ROBOCONF_REQUIRE lists the unknown need "hear": use all, corpus, gone, here, mirror, openstack`,
	} {
		if _, err := checkNeeds(new(strings.Builder), needs, required); fmt.Sprint(err) != want {
			t.Errorf("%q: got %v, want %s", required, err, want)
		}
	}
}
