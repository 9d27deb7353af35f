package openstack

import (
	"testing"

	"github.com/gophercloud/gophercloud/v2/openstack/image/v2/images"

	"github.com/roboconf/workbench/runtime/target"
)

func TestDebian13IsProposedWhereItFits(t *testing.T) {
	all := []images.Image{{Name: "Debian 12"}, {Name: "debian-13-genericcloud"}, {Name: "Debian 130"}}
	for number, want := range map[string]string{"": all[1].Name, "12": all[0].Name} {
		if got := findDebianImage(all, target.Answers{target.TopicDebian: number}.Debian(),
			"x86_64", ""); got.Name != want {
			t.Errorf("%q gives %s", number, got.Name)
		}
	}
}
