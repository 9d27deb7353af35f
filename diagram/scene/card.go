package scene

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

var roleNames = map[services.Role]i18n.Text{
	services.RoleService:     "[[role]]service",
	services.RoleBalancer:    "[[role]]load balancer",
	services.RoleProxy:       "[[role]]proxy",
	services.RoleWeb:         "[[role]]web service",
	services.RoleWorker:      "[[role]]worker",
	services.RoleJob:         "[[role]]job",
	services.RoleDatabase:    "[[role]]database",
	services.RoleCache:       "[[role]]cache",
	services.RoleQueue:       "[[role]]queue",
	services.RoleSearch:      "[[role]]search engine",
	services.RoleMailCatcher: "[[role]]mail catcher",
	services.RoleConsole:     "[[role]]admin console",
	services.RoleMonitoring:  "[[role]]monitoring",
	services.RoleTestRunner:  "[[role]]test runner",
	services.RoleQuorum:      "[[role]]quorum",
}

// cardOf returns what the box of a service says below its name.
func cardOf(
	app *model.Application, find model.Finder, s services.Service, role services.Role, translate translator,
) diagram.Card {
	card := diagram.Card{Role: translate(roleNames[role]), Port: portOf(app.Graph, find, s)}
	if !s.External {
		card.Source = translate(sourceOf(app, s))
		card.Status = translate(i18n.Plural(len(s.Copies), "%d replica", "%d replicas"))
	}

	return card
}

// portOf returns the port of a service after a colon, or "" if it exports none with a fixed number.
func portOf(g *model.Graph, find model.Finder, s services.Service) string {
	i := find(s.Copies[0].Path)
	if i == nil {
		return ""
	}

	port := ""
	for _, v := range model.EffectiveExports(g, s.Copies[0].Path, i, "") {
		prefix, name := model.SplitName(v.Name)
		if _, err := strconv.ParseUint(v.Value.Text, 10, 16); err != nil || name != "port" {
			continue
		}

		if prefix == s.Component || (port == "" && prefix != services.MetricsFacet) {
			port = ":" + v.Value.Text
		}
	}

	return port
}

// sourceOf returns the image of a service, or else its machines. It returns "" if they are named after the service.
func sourceOf(app *model.Application, s services.Service) i18n.Text {
	const maxNamed = 2

	if image := app.Traits[s.Component].Image; image != "" {
		withoutDigest, _, _ := strings.Cut(image, "@")
		return i18n.Raw(path.Base(withoutDigest))
	}

	first := s.Copies[0].Machine
	if first == "" || strings.HasPrefix(path.Base(first), s.Name) {
		return ""
	}

	machines := make([]string, len(s.Copies))
	for k, c := range s.Copies {
		machines[k] = path.Base(c.Machine)
	}

	slices.Sort(machines)
	machines = slices.Compact(machines)
	if len(machines) > maxNamed {
		return i18n.Textf("on %d machines", len(machines))
	}

	return i18n.Textf("[[machines]]on %s", strings.Join(machines, ", "))
}
