package aptconfig

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestABuildGetsOnlyTheMirrorsOfTheRelease(t *testing.T) {
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{
		"etc/os-release": {Data: []byte("ID=debian\nVERSION_CODENAME=bookworm\n")},
		"etc/apt/sources.list": {
			Data: []byte("# deb http://old/ bookworm\ndeb http://mirror/ bookworm-updates main\n"),
		},
		"etc/apt/sources.list.d/other.list": {Data: []byte("deb http://other/ sdk-bookworm main\n")},
	}); err != nil {
		t.Fatal(err)
	}

	host, err := readConfig(root, "/in", "Acquire::http::Proxy \"http://proxy:1\";\n", nil)
	if err != nil {
		t.Fatal(err)
	}

	c := host.ForBuild("/ca.pem")
	if got := c.Addresses(); !slices.Equal(got, []string{"http://proxy:1", "http://mirror/"}) {
		t.Errorf("its addresses are %q", got)
	}

	for name, mirrors := range map[string]bool{AnyRelease: false, SameRelease: true} {
		text := c.files[name]
		if !strings.Contains(text, "http://proxy:1") || !strings.Contains(text, `CaInfo "/ca.pem"`) ||
			strings.Contains(text, `sourcelist "/in/etc/apt/sources.list"`) != mirrors {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}
