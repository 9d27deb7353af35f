package compose

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/model/image"
)

func TestNamedVolumesKeepTheirMeaning(t *testing.T) {
	app, err := project(t, map[string]string{".env": "PASSWORD=secret\nSTAGE=dev\n", "compose.yaml": `name: shop
services:
  web:
    image: x
    volumes:
      - rows:/rows
      - _rows:/other
      - ext:/ext
      - old:/old
      - named:/named
      - dev:/dev-files
      - pwd:/pwd
      - share:/share
      - {type: volume, source: rows, target: /part, read_only: true, volume: {subpath: a/b}}
volumes:
  rows:
  _rows: {name: hidden}
  ext: {external: true}
  old: {external: {name: legacy}}
  named: {name: "${COMPOSE_PROJECT_NAME}-${STAGE}"}
  dev: {driver: local, driver_opts: {type: none, o: bind, device: ./files}}
  pwd: {driver_opts: {type: none, o: "bind,rw", device: "${PWD}/more"}}
  share: {driver_opts: {type: cifs, o: "user=a,password=${PASSWORD}", device: //nas/share}}
`}, Source{})
	if err != nil {
		t.Fatal(err)
	}

	spec := specOf(app, "Web")
	mounts := spec.List(image.KeyVolumes)
	second, _, _ := strings.Cut(mounts[1], ":")
	if mounts[0] != "rows:/rows" || second == "rows" || mounts[8] != "rows:/part:ro,subpath=a/b" {
		t.Errorf("the mounts are %q", mounts)
	}

	want := map[string]string{
		"rows":  "copy-from=shop_rows", // the application has another name
		second:  "name=hidden",
		"ext":   "external, name=ext",
		"old":   "external, name=legacy",
		"named": "name=shop-${STAGE}",
		"dev":   "option.device=./files, option.o=bind, option.type=none",
		"pwd":   `["option.device=./more", "option.o=bind,rw", "option.type=none"]`,
		"share": `["option.device=//nas/share", "option.o=user=a,password=${PASSWORD}", "option.type=cifs"]`,
	}
	if diff := cmp.Diff(want, spec.Family(image.KeyVolume)); diff != "" {
		t.Error(diff)
	}
	if found := findings(app); len(found) > 0 {
		t.Error(found)
	}
}

func TestFoldersInAnyScriptGetDifferentNames(t *testing.T) {
	nameOf := func(folder string) string {
		dir := filepath.Join("/home", folder)
		return applicationName(projectNameForFolder(dir), dir)
	}

	folders := map[string]string{}
	for _, folder := range []string{"app", "магазин", "блог", "商店", "shop", "shop-один", "shop-два"} {
		name := nameOf(folder)
		if other, taken := folders[name]; taken {
			t.Errorf("%s and %s are both called %s", other, folder, name)
		}
		folders[name] = folder
	}

	if name := nameOf("My Shop"); name != "myshop" {
		t.Errorf("a name in ASCII became %s", name)
	}
	if name := nameOf("2048"); name != "app-2048" {
		t.Errorf("a name that begins with a digit became %s", name)
	}
	if name := applicationName("chosen", "/home/магазин"); name != "chosen" {
		t.Errorf("the name of the Compose file became %s", name)
	}
}
