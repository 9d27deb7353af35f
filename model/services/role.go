package services

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// Role is what a service is for, as far as its image, its name and its connections tell. It only describes the service
// to people.
type Role uint8

// The roles.
const (
	RoleService Role = iota // nothing more is known
	RoleBalancer
	RoleProxy
	RoleWeb
	RoleWorker
	RoleJob
	RoleDatabase
	RoleCache
	RoleQueue
	RoleSearch
	RoleMailCatcher
	RoleConsole
	RoleMonitoring
	RoleTestRunner
	RoleQuorum // it elects the primary of another service
)

var serverRoles = map[Kind]Role{
	SQL: RoleDatabase, Database: RoleDatabase, Cache: RoleCache, Queue: RoleQueue, Search: RoleSearch,
}

// knownTools match the images and names of the tools that developers run beside an application.
var knownTools = []struct {
	role Role
	name *regexp.Regexp
}{
	{RoleMailCatcher, toolPattern(`mailhog|mailpit|mailcatcher|maildev|smtp4dev|inbucket|mailcrab|mailslurper|greenmail`)},
	{RoleConsole, toolPattern(`adminer|phpmyadmin|pgadmin4?|pgweb|mongo-?express|redis-?commander|redis-?insight|` +
		`cloudbeaver|dbgate|kafka-?ui|kafdrop|akhq|flower|portainer(-ce)?|dozzle`)},
	{RoleMonitoring, toolPattern(`jaeger(tracing)?|zipkin(-slim)?|tempo|otel-?(collector|lgtm)|` +
		`opentelemetry-collector(-contrib)?|aspire-dashboard|prometheus|grafana|kibana|cadvisor|node-exporter`)},
	{RoleTestRunner, toolPattern(`cypress|playwright|selenium(-hub)?|k6|locust|karma|tests?|e2e|test-?runner`)},
}

func toolPattern(names string) *regexp.Regexp { return regexp.MustCompile(`(?i)^(` + names + `)$`) }

var (
	proxyName     = regexp.MustCompile(`(?i)^(traefik|caddy|nginx|openresty|envoy|kong|varnish|httpd|apache)([-_].*)?$`)
	webServerName = regexp.MustCompile(`(?i)^(tomcat|jetty|wordpress)|(web|api|frontend|backend)\d*$`)
	workerName    = regexp.MustCompile(`(?i)worker|cron|scheduler|celery|sidekiq|consumer`)
)

// imageName returns the name of an image without its registry, its owner and its tag.
func imageName(image string) string {
	image = path.Base(image)
	return image[:strings.IndexAny(image+":", ":@")]
}

// toolOf recognises a tool for developers by its image, the owner of its image, or the name of its component. It
// returns RoleService for anything else. Only images count, because Compose files are where such tools are listed.
func toolOf(app *model.Application, component string) Role {
	if !app.Graph.Policy(component).Image {
		return RoleService
	}

	image := app.Traits[component].Image
	for _, name := range []string{imageName(image), path.Base(path.Dir(image)), component} {
		for _, tool := range knownTools {
			if tool.name.MatchString(name) {
				return tool.role
			}
		}
	}

	return RoleService
}

// Roles returns the role of each service, in the order of m.Services. app is the application that m was made of.
func (m *Map) Roles(app *model.Application) []Role {
	callees := map[string][]string{}
	called := map[string]bool{}
	for _, d := range slices.Concat(m.Dependencies, m.Guessed) {
		callees[d.From] = append(callees[d.From], d.To)
		called[d.To] = true
	}

	roles := make([]Role, len(m.Services))
	behindProxy := map[string]bool{}
	for k, s := range m.Services {
		roles[k] = knownRole(app, s, len(callees[s.Name]) > 0)
		if roles[k] == RoleBalancer || roles[k] == RoleProxy {
			for _, name := range callees[s.Name] {
				behindProxy[name] = true
			}
		}
	}

	for k, s := range m.Services {
		// The code of an image may listen on a port that no file names.
		onlyCalls := !s.Listens && !called[s.Name] && len(callees[s.Name]) > 0 && !app.Graph.Policy(s.Component).Image
		isWeb := s.Entry || behindProxy[s.Name] || Exports(app.Graph, s.Component, backendPrefix)

		switch {
		case roles[k] != RoleService:
		case !s.Entry && workerName.MatchString(s.Name), onlyCalls && !isWeb:
			roles[k] = RoleWorker
		case isWeb, webServerName.MatchString(s.Component):
			roles[k] = RoleWeb
		}
	}

	return roles
}

// knownRole returns the role of a job or a well-known program, and RoleService for any other service. A web server only
// counts as a proxy if it calls other services.
func knownRole(app *model.Application, s Service, callsOthers bool) Role {
	c := app.Graph.Component(s.Component)
	names := []string{imageName(app.Traits[s.Component].Image), s.Component, s.Name}
	isBackend := func(i model.Import) bool { return i.Prefix == backendPrefix }
	isHAProxy := func(name string) bool { return strings.EqualFold(name, "haproxy") }

	switch {
	case s.Job:
		return RoleJob
	case s.Elects:
		return RoleQuorum
	case s.Kind != "":
		return serverRoles[s.Kind]
	case c != nil && slices.ContainsFunc(app.Graph.Imports(c), isBackend), slices.ContainsFunc(names, isHAProxy):
		return RoleBalancer
	case callsOthers && slices.ContainsFunc(names, proxyName.MatchString):
		return RoleProxy
	}

	return toolOf(app, s.Component)
}
