package docker

import (
	"testing"

	"github.com/roboconf/workbench/model/debian"
)

func TestEachSystemHasItsOwnTags(t *testing.T) {
	twelve, thirteen := debian.Bookworm.System(), debian.Trixie.System()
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
		{f.on(BaseOf(debian.Trixie)), twelve, f.on(Base()).Tag},
	} {
		got, differs := c.image.substitute(c.host)
		if got.Tag != c.want || differs != (got.Tag != c.image.Tag) || differs && got.System() != c.host {
			t.Errorf("%s on %s gives %s, %t; want %s", c.image.Tag, c.host, got.Tag, differs, c.want)
		}
	}
}
