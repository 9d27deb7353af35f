package operate

import (
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

func TestRemovalPreviewNamesOnlyItsOwnVolumes(t *testing.T) {
	st := api.Status{Name: "shop", Environment: "prod", Instances: []api.Instance{
		{Path: "/web1/web", ServiceName: "web", Replica: "/web1/web"},
		{Path: "/web2/web", ServiceName: "web", Replica: "/web2/web"},
		{Path: "/db/db", ServiceName: "db", Replica: "/db/db"},
	}}
	volumes := []api.Volume{{Name: "data", Own: true}, {Name: "other"}, {Name: "mount", Own: true, Stays: "in use"}}

	const services = "This would stop shop and remove it from prod:\n  - web (2 replicas)\n  - db\n"
	const end = "The volume mount would be kept.\nDry run: nothing was changed."
	for deleteVolumes, want := range map[bool]string{
		false: services + "The volume data would be kept.\n" + end,
		true:  services + "The volume data would be deleted with its data.\n" + end,
	} {
		p := newRemovalPreview(st, volumes, deleteVolumes)
		p.Deployed = true

		if got := i18n.Join("\n", p.lines()...).String(); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}
