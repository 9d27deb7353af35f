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
		{Name: "curl", Find: func() (string, error) { return "/here", nil }},
		{Name: "patch", Find: func() (string, error) { return "", errors.New("not installed") }},
	}

	for _, required := range []string{"", "curl, corpus,mirror"} {
		var out strings.Builder
		missing, err := checkNeeds(&out, needs, required)
		if err != nil || !slices.Equal(missing, []string{"patch"}) ||
			!strings.Contains(out.String(), "patch are skipped") {
			t.Errorf("%q: missing %q, %v, printed %q", required, missing, err, out.String())
		}
	}

	for required, want := range map[string]string{
		"curl,patch": "ROBOCONF_REQUIRE lists patch, which is missing: not installed",
		"hear":       `ROBOCONF_REQUIRE does not know the need "hear"`,
	} {
		if _, err := checkNeeds(new(strings.Builder), needs, required); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %s", required, err, want)
		}
	}
}
