package services

import (
	"strings"

	"github.com/roboconf/workbench/model"
)

// proxyOf returns the kind of proxy that a component runs, if that proxy finds its backends through the engine.
func proxyOf(component string, traits model.Traits) model.Proxy {
	for _, name := range []string{imageName(traits.Image), strings.ToLower(component)} {
		switch name {
		case "traefik":
			return model.Traefik
		case "caddy-docker-proxy":
			return model.CaddyDockerProxy
		case "nginx-proxy", "nginxproxy":
			return model.NginxProxy
		}
	}

	return model.NoProxy
}

// routedBy returns the names of the services whose labels or variables ask a proxy for requests.
func (m *Map) routedBy(proxy Service, traits map[string]model.Traits) (names []string) {
	kind := proxyOf(proxy.Component, traits[proxy.Component])
	if kind == model.NoProxy {
		return nil
	}

	for _, s := range m.Services {
		if traits[s.Component].RoutedBy == kind && s.Name != proxy.Name && !s.Job {
			names = append(names, s.Name)
		}
	}

	return names
}

// isBehindOutsideProxy reports whether a component asks for requests from a proxy that is not part of the application.
func isBehindOutsideProxy(app *model.Application, component string) bool {
	kind := app.Traits[component].RoutedBy
	if kind == model.NoProxy {
		return false
	}

	for _, i := range model.Walk(app.Instances) {
		if proxyOf(i.Component, app.Traits[i.Component]) == kind {
			return false
		}
	}

	return true
}
