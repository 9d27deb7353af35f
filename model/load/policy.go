package load

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/source"
)

// RecipeFile holds the settings of a recipe, beside its scripts.
const RecipeFile = "recipe.properties"

// The keys of recipe.properties. KeyTimeout is followed by the name of an operation; agents read it themselves.
const (
	KeyTimeout      = "timeout."
	KeyJob          = "job"
	KeyRestart      = "restart"
	KeyRestartDelay = "restart.delay"
	KeyOnLost       = "on-lost"
	KeyRun          = "run"
	KeyReady        = "ready"
	KeyReload       = "reload"
	KeyPackages     = "packages"
	KeyUser         = "user"
	KeySync         = "sync"
	KeyDrain        = KeyTimeout + "drain"
)

// The values of KeyRestart and KeyOnLost.
const (
	RestartNo        = "no"
	RestartOnFailure = "on-failure" // optionally followed by a colon and a limit
	Withdraw         = "withdraw"
	Keep             = "keep"
)

// maxRetries is the maximum limit of KeyRestart.
const maxRetries = 1000

// RecipeKeys are all keys of recipe.properties, in the order of completions.
var RecipeKeys = []string{
	KeyRun, KeyReady, KeyReload, KeyPackages, KeyUser, KeySync, KeyRestart, KeyRestartDelay, KeyJob, KeyOnLost,
	KeyTimeout + "start", KeyTimeout + "deploy", KeyTimeout + "update", KeyTimeout + "stop", KeyTimeout + "undeploy",
	KeyTimeout + "initialize", KeyDrain,
}

// RecipeFault is an invalid key or value of recipe.properties. It is ignored.
type RecipeFault struct {
	At       source.Span
	Word     string
	Expected []string // the valid values
}

var recipeSchema = newRecipeSchema()

func newRecipeSchema() properties.Schema {
	duration := func(examples ...string) properties.Type {
		return properties.Duration(scalar.Seconds, time.Nanosecond, model.MaxDuration, examples...)
	}
	known := map[string]properties.Key{
		KeyRun:          {Command: true, Misnomers: []string{"command", "cmd", "exec"}},
		KeyReady:        {Type: readyType, Command: true, Strict: true, Misnomers: []string{"health", "readiness"}},
		KeyReload:       {Type: reloadType, Command: true, Strict: true},
		KeyPackages:     {Type: packagesType, Strict: true},
		KeyUser:         {Type: userType, Strict: true},
		KeySync:         {Type: syncType, Strict: true},
		KeyRestart:      {Type: restartType},
		KeyRestartDelay: {Type: duration(model.DefaultPolicy.Delay.String())},
		KeyJob:          {Type: properties.Bool},
		KeyOnLost:       {Type: properties.Choice(Withdraw, Keep)},
		KeyDrain:        {Type: properties.Duration(scalar.Seconds, 0, model.MaxDuration, "60s", "0")},
	}
	s := properties.Schema{Lenient: true, Filled: true, AnyCase: KeyTimeout}
	for _, name := range RecipeKeys {
		k, ok := known[name]
		if k.Name = name; !ok {
			k.Type = duration("90s", "15m")
		}
		s.Keys = append(s.Keys, k)
	}
	return s
}

func restartType(value string) (string, *properties.Invalid) {
	n, ok := retries(strings.ToLower(value))
	if !ok {
		valid := []string{RestartNo, RestartOnFailure, RestartValue(model.DefaultPolicy.Retries)}
		return "", &properties.Invalid{Reason: diag.Say("write one of %s", strings.Join(valid, ", ")), Valid: valid}
	}
	return RestartValue(n), nil
}

// ReadPolicy reads recipe.properties. The last entry of a key counts (MOD-20).
func ReadPolicy(f *properties.File) (p model.Policy, faults []RecipeFault) {
	p, problems := CheckPolicy(RecipeFile, f)
	for _, problem := range problems {
		if problem.Code != diag.XPropertyRepeated && len(problem.Details) > 0 {
			faults = append(faults, RecipeFault{problem.Place.Span, problem.Details[0].Text, problem.Expected()})
		}
	}
	return p, faults
}

// CheckPolicy is ReadPolicy with findings, for the file with a name.
func CheckPolicy(name string, f *properties.File) (model.Policy, []diag.Problem) {
	v := recipeSchema.Read(name, f)
	return policyOf(v, v.Valid(KeyRun)), v.Problems
}

// policyOf returns the policy of the valid values. run is the command of the service, or "". A job has no service.
func policyOf(v *properties.Values, run string) model.Policy {
	p := model.DefaultPolicy
	job := v.Valid(KeyJob) == "true"
	if run != "" && !job {
		p = model.ServicePolicy
		p.Run, p.Ready, p.Reload, p.User = run, readyOf(v.Valid(KeyReady)), v.Valid(KeyReload), v.Valid(KeyUser)
	}
	p.Job, p.KeepLost = job, v.Valid(KeyOnLost) == Keep
	p.Packages, p.Sync = v.Valid(KeyPackages), v.Valid(KeySync)
	for _, e := range v.File.Entries { // the keys of timeouts have any letter case
		if d, err := scalar.Seconds(v.Valid(e.Key)); err == nil && strings.EqualFold(e.Key, KeyDrain) {
			p.Drain = cmp.Or(d, model.NoDrain)
		}
	}
	if n, ok := retries(v.Valid(KeyRestart)); ok {
		p.Retries = n
	}
	if d, ok := model.ParseDuration(v.Valid(KeyRestartDelay)); ok {
		p.Delay = min(d, model.MaxDelay)
	}
	return p
}

// retries reads a value of KeyRestart.
func retries(value string) (int, bool) {
	switch value {
	case RestartNo:
		return 0, true
	case RestartOnFailure:
		return model.Unlimited, true
	}
	limit, ok := strings.CutPrefix(value, RestartOnFailure+":")
	n, err := strconv.Atoi(limit)
	return n, ok && err == nil && n >= 0 && n <= maxRetries
}

// RestartValue returns the value of KeyRestart for a number of retries.
func RestartValue(retries int) string {
	switch retries {
	case 0:
		return RestartNo
	case model.Unlimited:
		return RestartOnFailure
	}
	return fmt.Sprintf("%s:%d", RestartOnFailure, retries)
}

// readPolicies returns the policy of each component from its recipe: that of its first super component that has a
// folder (MOD-55).
func (l *loader) readPolicies() {
	var policies map[string]model.Policy
	if len(l.listing.configured) > 0 {
		policies = l.policies()
	}
	l.App.Graph = l.App.Graph.WithPolicies(policies)
}

func (l *loader) policies() map[string]model.Policy {
	g := l.App.Graph
	policies := make(map[string]model.Policy, len(l.listing.configured))
	for _, folder := range l.listing.configured {
		owner := g.Component(folder)
		if owner == nil {
			continue
		}
		// A missing file sets nothing. The check reports one that cannot be read.
		text, _ := l.folder.read(l.folder.path(graphDir, folder, RecipeFile))
		v := recipeSchema.Read(RecipeFile, properties.Parse(text))
		run := v.Valid(KeyRun)
		if run == "" && l.runsScript(folder) {
			run = model.RunScript
		}
		service, plain := policyOf(v, run), policyOf(v, "")
		for _, c := range append(g.Subs(owner), owner) {
			p := plain
			if model.RunsServices(g.Installer(c)) {
				p = service
			}
			if p != model.DefaultPolicy && l.recipeFolder(c) == folder && !g.IsMachine(c) {
				policies[c.Name] = p
			}
		}
	}
	return policies
}

// recipeFolder returns the folder that holds the recipe of a component (MOD-55).
func (l *loader) recipeFolder(c *model.Component) string {
	for _, super := range l.App.Graph.Supers(c) {
		if _, ok := l.Resources[super.Name]; ok {
			return super.Name
		}
	}
	return ""
}
