package load

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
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
	KeyOnMissing    = "on-missing-import"
	KeyRun          = "run"
	KeyReady        = "ready"
	KeyReload       = "reload"
	KeyPackages     = "packages"
	KeyUser         = "user"
	KeySync         = "sync"
	KeySource       = "source"
	KeySourceFiles  = "source.files"
	KeyExecSetup    = "exec.setup"
	KeyExecClient   = "exec.client"
	KeyDrain        = KeyTimeout + "drain"
)

// The values of KeyRestart, KeyOnLost and KeyOnMissing.
const (
	RestartNo        = "no"
	RestartOnFailure = "on-failure" // optionally followed by a colon and a limit
	Withdraw         = "withdraw"
	Keep             = "keep"
	Stop             = "stop"
)

// GitFiles is the value of KeySourceFiles: the source has the files that git sees.
const GitFiles = "git"

// maxRetries is the highest number of retries that KeyRestart accepts.
const maxRetries = 1000

// RecipeKeys are all keys of recipe.properties, in the order of completions.
var RecipeKeys = []string{
	KeyRun, KeyReady, KeyReload, KeyPackages, KeyUser, KeySource, KeySourceFiles, KeySync,
	KeyRestart, KeyRestartDelay, model.KeyRestartUnhealthy, KeyJob, KeyOnLost, KeyOnMissing,
	model.KeyStopSignal, model.KeyStopOrder,
	KeyTimeout + "start", KeyTimeout + "deploy", KeyTimeout + "update", KeyTimeout + "stop", KeyTimeout + "undeploy",
	KeyTimeout + "initialize", KeyDrain, model.KeyReadyTimeout, KeyExecSetup, KeyExecClient,
	model.KeyQuorum, model.KeyReplication, model.KeyFailoverTime, model.KeyFailoverNeeds, model.KeySwitchoverTime,
}

// RecipeKeysOf returns the RecipeKeys that apply to an image, or to another kind of recipe. How an image stops is set
// by image.Keys instead.
func RecipeKeysOf(image bool) []string {
	return slices.DeleteFunc(slices.Clone(RecipeKeys), func(key string) bool {
		return image && (key == model.KeyStopSignal || key == model.KeyStopOrder)
	})
}

// RecipeFault is an invalid key or value of recipe.properties. It is ignored.
type RecipeFault struct {
	At       source.Span
	Word     string
	Expected []string // the valid values
}

var (
	recipeSchema = newRecipeSchema(false, false)
	sourceSchema = newRecipeSchema(false, true)
	imageSchema  = newRecipeSchema(true, false)
)

// readRecipeSettings checks recipe.properties. A file that names an image has more keys.
func readRecipeSettings(name string, f *properties.File) *properties.Values {
	if f.Value(image.KeyImage) != "" || f.Value(image.KeyBuild) != "" {
		return imageSchema.Read(name, f)
	}
	if f.Value(KeySource) != "" {
		return sourceSchema.Read(name, f)
	}

	return recipeSchema.Read(name, f)
}

// newRecipeSchema returns the keys that recipe.properties may have, with their types. ofImage selects the schema for a
// component that runs an image. ofSource selects the schema for a component that runs a source, which also allows
// image.KeyEnvFiles.
func newRecipeSchema(ofImage, ofSource bool) properties.Schema {
	duration := func(examples ...string) properties.Type {
		return properties.Duration(scalar.Seconds, time.Nanosecond, model.MaxDuration, examples...)
	}
	known := map[string]properties.Key{
		KeyRun:          {Command: true, Misnomers: []string{"command", "cmd", "exec"}},
		KeyReady:        {Type: readyType, Command: true, Strict: true, Misnomers: []string{"health", "readiness"}},
		KeyReload:       {Type: reloadType, Command: true, Strict: true},
		KeyExecSetup:    {Command: true},
		KeyExecClient:   {Command: true},
		KeyPackages:     {Type: packagesType, Strict: true},
		KeyUser:         {Type: userType, Strict: true},
		KeySync:         {Type: syncType, Strict: true},
		KeySource:       {Type: sourceType, Strict: true},
		KeySourceFiles:  {Type: properties.Choice(GitFiles), Strict: true},
		KeyRestart:      {Type: restartType},
		KeyRestartDelay: {Type: duration(model.DefaultPolicy.Delay.String())},
		KeyJob:          {Type: properties.Bool},
		KeyOnLost:       {Type: properties.Choice(Withdraw, Keep)},
		KeyOnMissing:    {Type: properties.Choice(Stop, Keep)},
		KeyDrain:        {Type: properties.Duration(scalar.Seconds, 0, model.MaxDuration, "60s", "0")},

		model.KeyRestartUnhealthy: {Type: properties.Bool},

		model.KeyStopSignal: {Type: signalType, Strict: true},
		model.KeyStopOrder:  {Type: properties.Choice(model.StopTogether, model.StopMainFirst), Strict: true},
	}

	for name, plain := range clusterKeyTypes {
		known[name] = properties.Key{Type: orReference(plain)}
	}

	s := properties.Schema{Lenient: true, Filled: true, AnyCase: KeyTimeout}

	if ofImage {
		known[KeyUser] = properties.Key{Type: image.User, Command: true, Strict: true}
		known[KeyRestart] = properties.Key{Type: imageRestartType}
	}

	for _, name := range RecipeKeysOf(ofImage) {
		k, ok := known[name]
		k.Name = name
		if !ok {
			k.Type = duration("90s", "15m")
		}
		s.Keys = append(s.Keys, k)
	}

	for _, k := range image.Keys() {
		if ofImage || k.Name == image.KeyImage || k.Name == image.KeyBuild ||
			(k.Name == image.KeyEnvFiles && ofSource) {
			s.Keys = append(s.Keys, k)
		}
	}

	return s
}

func imageRestartType(value string) (string, *properties.Invalid) {
	if strings.EqualFold(value, image.RestartAlways) {
		return image.RestartAlways, nil
	}
	return restartType(value)
}

func sourceType(value string) (string, *properties.Invalid) {
	if sourceOf(value) == "" {
		return "", &properties.Invalid{Reason: diag.Say("write a relative path, such as src or ../shop")}
	}
	return value, nil
}

func restartType(value string) (string, *properties.Invalid) {
	n, ok := parseRetries(strings.ToLower(value))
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

// CheckPolicy is like ReadPolicy, but returns findings. name is the path of the file in those findings.
func CheckPolicy(name string, f *properties.File) (model.Policy, []diag.Problem) {
	v := readRecipeSettings(name, f)
	if image.SpecOf(name, v) != nil {
		return imagePolicyOf(v, v.Valid(KeyRun)), v.Problems
	}
	return policyOf(v, v.Valid(KeyRun)), v.Problems
}

// imagePolicyOf is like policyOf, but for an image. The user of an image belongs to its program, and no account is
// created for it.
func imagePolicyOf(v *properties.Values, run string) model.Policy {
	p := policyOf(v, cmp.Or(run, model.RunImage))
	p.Image = true
	p.User = ""

	if v.Valid(KeyRestart) == image.RestartAlways {
		p.Retries = model.Unlimited
	}

	return p
}

// policyOf returns the policy of the valid values. run is the command of the service, or "". A job has no service.
func policyOf(v *properties.Values, run string) model.Policy {
	p := model.DefaultPolicy
	job := v.Valid(KeyJob) == "true"
	if run != "" && !job {
		p = model.ServicePolicy
		p.Run = run
		p.Ready = parseReady(v.Valid(KeyReady))
		p.Reload = v.Valid(KeyReload)
	}

	if run != "" { // a job that overlays a service keeps its account, for its start script to switch to
		p.User = v.Valid(KeyUser)
	}

	p.Job = job
	p.KeepLost = v.Valid(KeyOnLost) == Keep
	p.KeepRunning = v.Valid(KeyOnMissing) == Keep && !job
	p.Packages = v.Valid(KeyPackages)
	p.Sync = v.Valid(KeySync)

	for _, e := range v.File.Entries { // the keys of timeouts have any letter case
		if d, err := scalar.Seconds(v.Valid(e.Key)); err == nil && strings.EqualFold(e.Key, KeyDrain) {
			p.Drain = cmp.Or(d, model.NoDrain)
		}
	}

	if n, ok := parseRetries(v.Valid(KeyRestart)); ok {
		p.Retries = n
	}

	if d, ok := model.ParseDuration(v.Valid(KeyRestartDelay)); ok {
		p.Delay = min(d, model.MaxDelay)
	}

	return p
}

// parseRetries returns the number of retries that a value of KeyRestart allows.
func parseRetries(value string) (int, bool) {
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

// readPolicies sets the policy of each component from its recipe, which is its overlay, or else the folder of its first
// super component that has a folder (MOD-55).
func (l *loader) readPolicies() {
	var policies map[string]model.Policy
	l.Images = nil

	if len(l.listing.configured)+len(l.Overlays) > 0 {
		policies = l.collectPolicies()
	}

	l.App.Graph = l.App.Graph.WithPolicies(policies)
}

// collectPolicies reads the settings of all recipes, and returns the policies by component. It also fills
// Result.Images and l.clusterKeys.
func (l *loader) collectPolicies() map[string]model.Policy {
	g := l.App.Graph
	l.Images = map[string]*image.Spec{}
	l.clusterKeys = map[string]model.ClusterKeys{}

	policies := make(map[string]model.Policy, len(l.listing.configured)+len(l.Overlays))
	for _, name := range slices.Sorted(maps.Keys(l.Overlays)) {
		l.applySettings(policies, name, l.Overlays[name].Settings, []*model.Component{g.Component(name)})
	}

	for _, folder := range l.listing.configured {
		owner := g.Component(folder)
		if owner == nil || l.Overlays[folder] != nil {
			continue
		}

		users := slices.DeleteFunc(append(g.Subs(owner), owner), func(c *model.Component) bool {
			return l.recipeFolder(c) != folder || g.IsMachine(c)
		})
		l.applySettings(policies, folder, []string{path.Join(graphDir, folder, RecipeFile)}, users)
	}

	for _, importer := range slices.Sorted(maps.Keys(l.Images)) {
		for _, exporter := range l.Images[importer].List(image.KeyStartAfter) {
			if p := policies[exporter]; p.Image && p.Service() {
				p.EarlyFor = strings.TrimSpace(p.EarlyFor + " " + importer)
				policies[exporter] = p
			}
		}
	}

	return policies
}

// applySettings gives the components that use a recipe its policy and its source folder.
func (l *loader) applySettings(
	policies map[string]model.Policy, folder string, files []string, users []*model.Component,
) {
	texts := make([]string, len(files))
	for i, file := range files {
		// A missing file sets nothing. The check reports one that cannot be read.
		texts[i], _ = l.folder.read(l.folder.path(file))
	}

	v := readRecipeSettings(RecipeFile, properties.Parse(MergeSettings(texts)))
	run := v.Valid(KeyRun)
	if run == "" && l.usesRunScriptAsService(folder) {
		run = model.RunScript
	}

	service := policyOf(v, run)
	plain := policyOf(v, "")

	var spec *image.Spec
	if len(files) > 0 {
		spec = image.SpecOf(l.folder.path(files[0]), v)
	}
	if spec != nil {
		service = imagePolicyOf(v, run)
	}

	for _, c := range users {
		p := plain
		if model.RunsServices(l.App.Graph.Installer(c)) {
			p = service
		}
		if p.Image {
			l.Images[c.Name] = spec
		}
		if p != model.DefaultPolicy {
			policies[c.Name] = p
		}
		if keys := clusterKeysOf(v); keys != (model.ClusterKeys{}) && !p.Job {
			l.clusterKeys[c.Name] = keys
		}

		if dir, git := sourceIn(v); dir != "" {
			if l.Overlays[c.Name] == nil {
				l.addOverlay(c.Name, []string{path.Join(graphDir, folder)}, "")
			}

			o := l.Overlays[c.Name]
			o.Source = dir
			o.Git = git
			o.EnvFiles = v.Valid(image.KeyEnvFiles)
			at := slices.IndexFunc(texts, func(text string) bool { return strings.Contains(text, image.KeyEnvFiles) })
			o.SourceRecipe = l.folder.path(files[max(at, 0)])
		}
	}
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
