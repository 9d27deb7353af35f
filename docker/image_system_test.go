package docker

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

func TestEachSystemHasItsOwnTags(t *testing.T) {
	twelve := debian.Bookworm.System()
	thirteen := debian.Trixie.System()

	old := ImageOf(map[string]string{keyPackages: "jq"})
	newer := ImageOf(map[string]string{keyPackages: "jq", debian.Key: "13"})
	own := ImageOf(map[string]string{keyImage: "own:1", keyPackages: "jq", debian.Key: "13"})
	f := Fallback{Packages: []string{"jq"}}
	for _, c := range []struct {
		image Image
		host  debian.System
		want  string
	}{
		{old, twelve, "roboconf/machine:jq"},
		{old, thirteen, "roboconf/machine:debian-13__jq"},
		{newer, twelve, "roboconf/machine:jq"},
		{newer, debian.System{}, "roboconf/machine:debian-13__jq"},
		{newer, debian.System{ID: "ubuntu", Version: "24.04"}, "roboconf/machine:ubuntu-24.04__jq"},
		{Base(), thirteen, "roboconf/base:debian-13"},
		{own, twelve, MachineImage("own:1", []string{"jq"}).Tag},
		{f.imageOn(BaseOf(debian.Trixie)), twelve, f.imageOn(Base()).Tag},
	} {
		got, differs := c.image.substituteForHost(c.host)
		if got.Tag != c.want || differs != (got.Tag != c.image.Tag) || (differs && got.System() != c.host) {
			t.Errorf("%s on %s gives %s, %t; want %s", c.image.Tag, c.host, got.Tag, differs, c.want)
		}
	}
}

func TestAFailedPullIsReportedAndSpoilsNothing(t *testing.T) {
	wanted := BaseOf(debian.Trixie).With([]string{"jq"})
	var loaded atomic.Bool
	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		switch at := r.URL.Path; {
		case r.URL.Query().Has("fromImage"):
			w.WriteHeader(http.StatusTooManyRequests)
			_, _ = io.WriteString(w, `{"message":"rate limit"}`)
		case r.Method != http.MethodGet:
			t.Errorf("%s %s", r.Method, at)
		case strings.HasSuffix(at, ":jq/json"), loaded.Load():
			_, _ = io.WriteString(w, `{"Id":"a"}`)
		default:
			http.NotFound(w, r)
		}
	})

	defer func(previous func() debian.System) { hostSystem = previous }(hostSystem)

	hostSystem = debian.Bookworm.System
	var said strings.Builder
	for _, want := range []string{"roboconf/machine:jq", wanted.Tag} {
		tag, err := e.Prepare(t.Context(), wanted, func(text i18n.Text) { said.WriteString(text.String()) })
		if err != nil || tag != want || !strings.Contains(said.String(), "rate limit") {
			t.Errorf("%s, %v; want %s after %s", tag, err, want, &said)
		}

		if tag, err := e.FindExistingTag(t.Context(), wanted); err != nil || tag != want {
			t.Errorf("%s exists, %v; want %s", tag, err, want)
		}

		loaded.Store(true)
	}
}
