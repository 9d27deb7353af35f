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

// ConsolePage is what the console shows. Path and View may be empty.
type ConsolePage struct {
	Application, Path string
	View              ConsoleView
}

// URL returns the address that logs in with a link and shows the page. All of that is in the fragment, which browsers
// send to no server.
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
