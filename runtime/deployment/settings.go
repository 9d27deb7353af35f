package deployment

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
)

// Many settings change no instance. A deployment stores those that were applied last, so that a plan can name the
// changed ones, and say when they apply.

const settingsFormat = 1

// settings are the preferences, the environment and the targets of the components of an application.
type settings struct {
	Version int                `json:"version"`
	Keys    []setting          `json:"keys"`
	Limits  *manager.SetLimits `json:"limits,omitempty"` // nil if the preferences set none
}

// setting is a line of a file.
type setting struct {
	File      string `json:"file"`
	Key       string `json:"key"`
	Digest    string `json:"digest"`              // of the value, which may be a password
	Component string `json:"component,omitempty"` // whose target the file is
	Unused    bool   `json:"unused,omitempty"`    // no machine gets that target
}

// settingsPlan is what a plan does about settings.
type settingsPlan struct {
	next    *settings          // nil if they are stored already
	limits  *manager.SetLimits // those that follow a removed limit
	changed []string           // the keys
}

// The lines for changed keys of a file.
const (
	appliesNow        i18n.Text = "%s: %s changed; this applies at once"
	appliesToMessages i18n.Text = "%s: %s changed; this applies from the next message on"
	appliesToRules    i18n.Text = "%s: %s changed; this applies when a rule adds a machine"
	appliesToManager  i18n.Text = "%s: %s changed; this applies when a push starts or reaches the manager"
	appliesAtExpiry   i18n.Text = "%s: %s changed; this applies when machines expire, unless the environment is protected"
	appliesToMachines i18n.Text = "%s: %s changed; this applies to new machines"
	appliesElsewhere  i18n.Text = "%s: %s changed; the machines of this deployment do not use that"
)

// settingLines has the lines for preferences and environments, by the first word of a key. The other keys give steps,
// or other targets.
var settingLines = map[string]i18n.Text{
	"mail": appliesToMessages, "email": appliesToMessages, "webhook": appliesToMessages, "alarm": appliesToMessages,
	"autonomic": appliesToRules, "expired": appliesAtExpiry, config.KeyMounts: appliesNow,
	config.KeyManager: appliesToManager, config.KeyProtected: appliesNow, config.KeyDisposable: appliesNow,
	config.KeyRollback: appliesNow,
}

func (f *Record) settingsFile() string { return f.path(f.own("settings", ".json")) }

// readSettings reads the settings in a folder, with the targets in that of a model. Others report invalid files.
func (p *planner) readSettings(dir, modelDir string, g *model.Graph) settings {
	s := settings{Version: settingsFormat}
	add := func(of setting, values map[string]string) {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			of.Key = key
			of.Digest = fmt.Sprintf("%x", sha256.Sum256([]byte(values[key])))
			s.Keys = append(s.Keys, of)
		}
	}

	prefs, _ := preferences.Read(dir)
	add(setting{File: preferences.File}, prefs.All())
	if limits, set, _ := prefs.Limits(); set {
		s.Limits = &limits
	}

	if e, err := config.ReadEnvironment(os.DirFS(dir), p.Environment); err == nil {
		add(setting{File: e.Name}, e.Map)
	}

	targets, _ := template.Targets(os.DirFS(modelDir), g)
	for _, t := range targets {
		unused := template.DockerTarget(targets, t.Component).File != t.File
		add(setting{File: t.File, Component: t.Component, Unused: unused}, t.Properties())
	}

	return s
}

// planSettings compares the settings with those that were applied last. It returns a line for the changed ones.
func (p *planner) planSettings(c *Plan, files release.Choice) []i18n.Text {
	now := p.readSettings(p.plannedSettingsDir(), files.Dir, c.from.App.Graph)
	was, _ := jsonfile.Read[settings](p.settingsFile(), settingsFormat) // a damaged file is written again
	if !files.Deployed && (was.Version == 0 || !slices.Equal(was.Keys, now.Keys)) {
		c.settingsPlan.next = &now
	}

	if c.New {
		return nil
	}

	if dir := p.releases.Dir(files.Kept.Current()); was.Version == 0 && dir != "" { // earlier managers stored none
		was = p.readSettings(dir, dir, c.Before.Graph)
	}

	p.planLimits(c, was.Limits, now.Limits)

	if files.Deployed || was.Version == 0 {
		return nil
	}

	return p.describeChanges(c, was.Keys, now.Keys)
}

// describeChanges returns a line for each group of changed keys, and adds them to the plan.
func (p *planner) describeChanges(c *Plan, was, now []setting) (lines []i18n.Text) {
	type group struct {
		file string
		line i18n.Text
	}

	groups := map[group][]string{}
	for _, s := range slices.Concat(now, was) {
		if slices.Contains(was, s) && slices.Contains(now, s) {
			continue
		}

		if g := (group{s.File, p.lineFor(*c, s)}); g.line != "" {
			groups[g] = appendNew(groups[g], []string{s.Key})
			c.settingsPlan.changed = appendNew(c.settingsPlan.changed, []string{s.Key})
		}
	}

	for g, keys := range groups {
		lines = append(lines, i18n.Textf(g.line, g.file, strings.Join(keys, ", ")))
	}

	slices.SortFunc(lines, func(a, b i18n.Text) int { return strings.Compare(a.String(), b.String()) })
	return lines
}

// lineFor returns the line that says when a setting applies; "" if the rest of the plan says that.
func (p *planner) lineFor(c Plan, s setting) i18n.Text {
	if s.Component == "" {
		word, _, _ := strings.Cut(s.Key, ".")
		return settingLines[word]
	}

	if c.Before.Graph.Component(s.Component) == nil || c.from.App.Graph.Component(s.Component) == nil {
		return ""
	}

	machineWith := func(text string) map[string]string {
		targets := []template.Target{{Component: s.Component, Default: true, Text: "handler = docker\n" + text}}
		return p.sharedProperties(p.provider, &template.Template{App: c.from.App, Targets: targets}, s.Component, nil)
	}
	if s.Unused || maps.Equal(machineWith(""), machineWith(javaprops.Encode(s.Key, "1", ""))) {
		return appliesElsewhere
	}

	return appliesToMachines
}

// planLimits adds a step if the preferences have other limits than the manager. A limit ends with its line, unless a
// user has set another one since. The step has no operation, because limits concern all applications.
func (p *planner) planLimits(c *Plan, was, now *manager.SetLimits) {
	active := c.Before.Automation.Limits
	if now == nil && was != nil && *was == active {
		now = p.limitsOfOthers()
		c.settingsPlan.limits = now
	}

	if now == nil || *now == active {
		return
	}

	n := len(c.Diff.Steps) + 1
	c.Diff.Steps = append(c.Diff.Steps, plan.Step{Number: n, Kind: plan.Scripts, Reason: preferences.File + " changed"})

	if len(c.Diff.Phases) > 0 {
		c.Diff.Phases = append(c.Diff.Phases, plan.Phase{First: n, Last: n, Text: "apply " + preferences.File})
	}
}

// limitsOfOthers returns the limits that another application of the deployment sets; the zero value if none does.
func (f *Record) limitsOfOthers() *manager.SetLimits {
	for _, a := range f.Applications() {
		other := *f
		other.Application = a
		p, _ := preferences.Read(other.settingsDir())
		if limits, set, _ := p.Limits(); set && a.Name != f.Name {
			return &limits
		}
	}

	return &manager.SetLimits{}
}

// applySettings sets the limits of machines, and stores the settings of a plan.
func (s *Running) applySettings(ctx context.Context, c Plan) error {
	p, err := preferences.Read(s.Current().settingsDir())
	if err != nil {
		return err
	}

	limits, set, err := p.Limits()
	if !set && err == nil && c.settingsPlan.limits != nil {
		limits = *c.settingsPlan.limits
		set = true
	}

	if set {
		_, err = s.manager.Do(ctx, "", limits)
	}

	if err != nil || c.settingsPlan.next == nil {
		return err
	}

	f := s.Current()
	return jsonfile.Write(f.settingsFile(), c.settingsPlan.next)
}
