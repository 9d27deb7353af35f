package load

import (
	"fmt"
	"maps"
	"path"
	"slices"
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
	KeyRestart, KeyRestartDelay, KeyJob, KeyOnLost, KeyTimeout + "start", KeyTimeout + "deploy", KeyTimeout + "update", KeyTimeout + "stop",
	KeyTimeout + "undeploy", KeyTimeout + "initialize",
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
	types := map[string]properties.Type{
		KeyRestart: restartType, KeyRestartDelay: duration(model.DefaultPolicy.Delay.String()),
		KeyJob: properties.Bool, KeyOnLost: properties.Choice(Withdraw, Keep),
	}
	s := properties.Schema{Lenient: true, Filled: true, AnyCase: KeyTimeout}
	for _, name := range RecipeKeys {
		k := properties.Key{Name: name, Type: types[name]}
		if k.Type == nil {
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
		if problem.Code != diag.XPropertyRepeated {
			faults = append(faults, RecipeFault{problem.Place.Span, problem.Details[0].Text, problem.Expected()})
		}
	}
	return p, faults
}

// CheckPolicy is ReadPolicy with findings, for the file with a name.
func CheckPolicy(name string, f *properties.File) (model.Policy, []diag.Problem) {
	v, p := recipeSchema.Read(name, f), model.DefaultPolicy
	p.Job, p.KeepLost = v.Valid(KeyJob) == "true", v.Valid(KeyOnLost) == Keep
	if n, ok := retries(v.Valid(KeyRestart)); ok {
		p.Retries = n
	}
	if d, ok := model.ParseDuration(v.Valid(KeyRestartDelay)); ok {
		p.Delay = min(d, model.MaxDelay)
	}
	return p, v.Problems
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

// readPolicies returns the policy of each component from the recipe.properties of its recipe: that of its first super
// component that has a folder (MOD-55).
func (l *loader) readPolicies() {
	var policies map[string]model.Policy
	if len(l.listing.settings) > 0 {
		policies = l.policies()
	}
	l.App.Graph = l.App.Graph.WithPolicies(policies)
}

func (l *loader) policies() map[string]model.Policy {
	byFolder := make(map[string]model.Policy, len(l.listing.settings))
	for _, name := range l.listing.settings {
		text, err := l.folder.read(name)
		if err != nil {
			continue // the file was just deleted: the next load reports it
		}
		if p, _ := ReadPolicy(properties.Parse(text)); p != model.DefaultPolicy {
			byFolder[path.Base(path.Dir(name))] = p
		}
	}
	g := l.App.Graph
	policies := make(map[string]model.Policy, len(byFolder))
	for _, folder := range slices.Sorted(maps.Keys(byFolder)) {
		owner := g.Component(folder)
		if owner == nil {
			continue
		}
		for _, c := range append(g.Subs(owner), owner) {
			if l.recipeFolder(c) == folder && !g.IsMachine(c) {
				policies[c.Name] = byFolder[folder]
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
