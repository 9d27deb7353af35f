package api

import (
	"net/url"
	"strings"
)

// ConsoleView is a view of the console.
type ConsoleView string

// The views.
const (
	PictureView   ConsoleView = "picture"
	InstancesView ConsoleView = "instances"
	TimelineView  ConsoleView = "timeline"
	LogsView      ConsoleView = "logs"
	PlanView      ConsoleView = "plan"
	RolloutView   ConsoleView = "rollout"
	RulesView     ConsoleView = "rules"
	CostsView     ConsoleView = "costs"
	DriftView     ConsoleView = "drift"
)

// ConsoleViews returns all views.
func ConsoleViews() []ConsoleView {
	return []ConsoleView{
		PictureView, InstancesView, TimelineView, LogsView, PlanView, RolloutView, RulesView, CostsView, DriftView,
	}
}

// ConsolePage identifies what the console shows. Path and View may be empty.
type ConsolePage struct {
	Application, Path string
	View              ConsoleView
}

// URL returns the address that logs in with a link and shows the page. The secret and the page are in the URL's
// fragment, which browsers never send to a server.
func (p ConsolePage) URL(link Credential) string {
	query := url.Values{"app": {p.Application}}
	if p.Path != "" {
		query.Set("path", p.Path)
	}

	if p.View != "" {
		query.Set("view", string(p.View))
	}

	return link.Address + "/#link=" + link.Secret + "&" + strings.ReplaceAll(query.Encode(), "%2F", "/")
}
