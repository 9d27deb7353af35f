package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect/routes"
	"github.com/roboconf/workbench/internal/i18n"
)

// routeLines returns the lines that say which requests each part gets, with the front ends first.
func routeLines(app *compose.Application) []i18n.Text {
	if len(app.Routes) == 0 {
		return nil
	}

	width := 0
	for _, r := range app.Routes {
		width = max(width, len(r.Service))
	}

	hasFrontEnd := slices.ContainsFunc(app.Routes, func(r compose.Route) bool { return r.Pages != "" })
	var frontEnds, servers []i18n.Text
	for _, r := range app.Routes {
		name := i18n.Raw(fmt.Sprintf("  %-*s", width, r.Service))
		line := i18n.Join("  ", name, i18n.Join(", ", requestsOf(r, hasFrontEnd)...))
		if r.Pages != "" {
			frontEnds = append(frontEnds, line)
		} else {
			servers = append(servers, line)
		}
	}

	return slices.Concat([]i18n.Text{"Routes (change them in roboconf/graph/main.graph):"}, frontEnds, servers)
}

// maxShownPaths is the maximum number of paths that the summary shows for one part.
const maxShownPaths = 4

// requestsOf describes the requests that a part gets.
func requestsOf(r compose.Route, hasFrontEnd bool) (items []i18n.Text) {
	switch {
	case r.Pages != "" && len(r.Hosts) > 0:
		items = append(items, i18n.Textf("pages and their files at %s", strings.Join(r.Hosts, ", ")))
	case r.Pages != "":
		items = append(items, "pages and their files")
	}

	paths := slices.DeleteFunc(slices.Clone(r.Paths), func(p routes.Path) bool { return p.Prefix == "/" })
	for n, p := range paths {
		if n == maxShownPaths && len(paths) > n+1 {
			items = append(items, i18n.Textf("%d more", len(paths)-n))
			break
		}

		if p.Replacement == "" {
			items = append(items, i18n.Raw(p.Prefix))
		} else {
			items = append(items, i18n.Textf("%s as %s", p.Prefix, p.Replacement))
		}
	}

	for _, port := range r.DirectPorts {
		items = append(items, i18n.Raw(fmt.Sprint("localhost:", port)))
	}

	switch isMain := len(paths) < len(r.Paths); {
	case isMain && hasFrontEnd:
		items = append(items, "other requests of scripts")
	case isMain:
		items = append(items, "all other requests")
	case items == nil:
		items = append(items, "no requests")
	}

	return items
}
