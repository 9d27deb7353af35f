package weak

import (
	"fmt"
	"strings"
	"testing"
)

func TestMachinesThatMustShareANode(t *testing.T) {
	got := findSharedNodes(map[string][]string{
		"/db": {"rows"}, "/nginx": {"static"}, "/worker": {"media"}, "/zweb": {"media", "static"}, "/cache": nil,
	})

	if want := "[{[media static] [/nginx /worker /zweb]}]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestTheNodeOfASharedVolumeIsAWeakPoint(t *testing.T) {
	for _, c := range []struct {
		volume, keys string
		want         bool
	}{
		{"uploads", "", true},
		{"uploads", "kubernetes.shared-storage-class = nfs", false},
		{"data", "kubernetes.shared-storage-class = nfs", true},
	} {
		mount := fmt.Sprintf("image = shop\nvolumes = %s:/%[1]s\n", c.volume)
		s := shop(t, Options{},
			edit{"graph/Web/recipe.properties", "run = web\n", mount},
			edit{"graph/Worker/recipe.properties", "run = work\n", mount},
			edit{".roboconf/targets/prod.properties", "", "id = prod\nhandler = kubernetes\n" + c.keys},
			edit{prod, "", "target = prod"})

		report := describe(analyze(t, s))
		if strings.Contains(report, "node of the volume "+c.volume+"|down until you act") != c.want {
			t.Errorf("%s with %q:\n%s", c.volume, c.keys, report)
		}
	}
}
