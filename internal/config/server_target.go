package config

import (
	"io/fs"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/config/webrules"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// checkWithoutServer adds a finding for each one-server key in an environment that does not set one-server.
// onEngine says whether its machines are containers of one engine.
func (e Environment) checkWithoutServer(onEngine bool) {
	if e.Wrong(targetkeys.OneServer) || e.Misspelt(targetkeys.OneServer) {
		return
	}

	for _, entry := range e.File.Entries {
		isAllowed := entry.Key == targetkeys.OneServer || (onEngine && entry.Key == targetkeys.WebCheck)
		if IsServerKey(entry.Key) && !isAllowed && e.isInEffect(entry) {
			e.Refuse(entry, diag.Say("it needs the line one-server = true"))
		}
	}
}

// isInEffect reports whether a line has a valid value that no later line overrides.
func (e Environment) isInEffect(entry properties.Entry) bool {
	return entry.Value != "" && strings.EqualFold(e.Valid(entry.Key), entry.Value)
}

// checkOneServer adds findings for the lines that contradict one-server = true. targets contains the lines that name
// targets.
func (e Environment) checkOneServer(fsys fs.FS, targets []properties.Entry) {
	for _, entry := range e.File.Entries {
		switch {
		case !e.isInEffect(entry):
		case entry.Key == KeyManager, entry.Key == keyAddress:
			e.Refuse(entry, diag.Say("one server runs its manager itself; delete this line"))
		case entry.Key == KeyMounts && !strings.EqualFold(entry.Value, MountsCopy):
			e.Refuse(entry, diag.Say("one server always gets a copy of the mounted files; delete this line"))
		}
	}

	e.checkWebRules(webrules.Parse)

	for _, entry := range targets {
		if entry.Key != KeyTarget {
			e.Refuse(entry, diag.Say("one server has one target for all machines; delete this line"))
			// ReadTarget reports a parse error.
		} else if f, err := parseFile(fsys, Path(Targets, entry.Value)); err == nil {
			e.checkServerTarget(entry, f)
		}
	}
}

// checkWebRules adds a finding for each mistake in the domain, the routes and the redirects.
func (e Environment) checkWebRules(parse func(map[string]string) (webrules.Site, []webrules.Mistake)) {
	_, mistakes := parse(e.Map)
	for _, m := range mistakes {
		if entry, found := e.File.Find(m.Key); found && !e.Wrong(m.Key) {
			e.Refuse(entry, m.Reason)
		}
	}
}

// checkServerTarget adds a finding if a target does not provide exactly one server.
func (e Environment) checkServerTarget(entry properties.Entry, target *properties.File) {
	name := target.Value(keyHandler)
	handler, _ := targetkeys.Find(name)
	// ReadTarget reports a parse error.
	hosts, _ := targetkeys.ParseHosts(target.Value("embedded.ip"))
	switch {
	case handler.IsCluster(), strings.EqualFold(name, localHandler):
		e.Refuse(entry,
			diag.Say("one server is a host with SSH or a machine of a cloud, and this target has the handler %s",
				name))
	case len(hosts) > 1:
		e.Refuse(entry, diag.Say("it has several hosts; keep one in embedded.ip, or delete the line one-server"))
	case handler.IsCloud() && strings.EqualFold(target.Value("connect"), "join"):
		e.Refuse(entry, diag.Say("it has connect = join, but one server is reached by SSH; write connect = ssh"))
	}
}
