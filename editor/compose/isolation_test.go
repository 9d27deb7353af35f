package compose

import (
	"strings"
	"testing"
)

const separatedServices = `
services:
  web: {image: a, networks: [front], cap_drop: [ALL], post_start: [{command: touch $$HOME, user: root}]}
  api: {image: a, networks: [front, back]}
  db: {image: a, networks: {back: {aliases: [store], ipv4_address: 10.5.0.9}}}
  side: {image: a, network_mode: "service:web"}
  sealed: {image: a, network_mode: none}
  legacy: {image: a, network_mode: bridge}
  plain: {image: a}
networks:
  front:
  back: {internal: true, ipam: {config: [{subnet: 10.5.0.0/24}]}}
`

func convertServices(t *testing.T, text string, from Source) *Application {
	t.Helper()

	app, err := project(t, map[string]string{"compose.yaml": text}, from)
	if err != nil {
		t.Fatal(err)
	}

	return app
}

func TestIsolationBecomesKeys(t *testing.T) {
	app := convertServices(t, separatedServices, Source{})

	wantKeys(t, app, "Web", `networks = front
		cap-drop = ALL
		post-start.1 = ["touch", "$$HOME"]
		post-start-user.1 = root`)
	wantKeys(t, app, "Api", "networks = back, front\nnetwork.back = internal, subnet=10.5.0.0/24\nnetwork.front")
	wantKeys(t, app, "Db", "aliases = db\nnetwork.back = internal, subnet=10.5.0.0/24, alias=store, address=10.5.0.9")
	wantKeys(t, app, "Side", "network-mode = service:Web\nnetworks")
	wantKeys(t, app, "Sealed", "network-mode = none\nnetworks")
	wantKeys(t, app, "Legacy", "networks = docker0\nnetwork-mode")
	wantKeys(t, app, "Plain", "networks\nnetwork-mode")
}

func TestOneSharedNetworkIsThatOfTheDeployment(t *testing.T) {
	app := convertServices(t, `
services:
  web: {image: a, networks: [shop]}
  db: {image: a, networks: {shop: {aliases: [store]}}}
networks:
  shop: {driver: bridge}
`, Source{})

	wantKeys(t, app, "Db", "networks\naliases = db, store")
	if found := report(app); found != "" {
		t.Errorf("findings:\n%s", found)
	}
}

func TestAnEarlierModelGainsNoIsolation(t *testing.T) {
	app := convertServices(t, separatedServices, Source{EarlierModel: true})

	for _, component := range []string{"Web", "Api", "Side", "Sealed", "Legacy"} {
		wantKeys(t, app, component, "networks\nnetwork.back\nnetwork-mode\ncap-drop\npost-start.1")
	}
	wantKeys(t, app, "Db", "aliases = db, store")

	for _, key := range []string{"networks: this model", "network_mode: left", "cap_drop: left", "post_start: left"} {
		if !strings.Contains(report(app), key) {
			t.Errorf("no %q in\n%s", key, report(app))
		}
	}
}
