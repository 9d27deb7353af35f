package weak

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// Unsaved is the reason why a server acknowledges writes that are only in its memory.
type Unsaved string

// The reasons, from redis.conf and mosquitto.conf(5).
const (
	RedisDumps        Unsaved = "redis-dumps" // by default, an hour after a single change
	RedisNoDumps      Unsaved = "redis-no-dumps"
	MosquittoAutosave Unsaved = "mosquitto-autosave"
)

// directivePattern returns a pattern that matches a setting in a file, in a command, or in a command's array of words.
func directivePattern(name, value string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)` + name + `[\s"',=\\]+` + value + `\b`)
}

var (
	redisName          = regexp.MustCompile(`(?i)^(redis|valkey|keydb)([-_]?(db|server|stack|primary|master))*\d*([:@]|$)`)
	redisProgram       = regexp.MustCompile(`\b(redis|valkey|keydb)-server\s+[-/"$]`)
	mosquittoName      = regexp.MustCompile(`(?i)^(eclipse-)?mosquitto([:@]|$)`)
	commentLine        = regexp.MustCompile(`(?m)^\s*#.*`)
	appendOnlyEnabled  = directivePattern("appendonly", "yes")
	appendOnlyDisabled = directivePattern("(appendonly|AOF_ENABLED)", "no")
	dumpsDisabled      = regexp.MustCompile(`\bsave("?,)?\s*(""|'')`)
	autosaveOnChanges  = directivePattern("autosave_on_changes", "true")
	autosaveEachChange = directivePattern("autosave_interval", "1")
	unreadSetting      = regexp.MustCompile(`\.(conf|sh)\b|appendonly\W+\$|(?m)^(build|env-files)=`)
)

// unsavedOf returns why a crash of a replica loses writes, or "" if nothing indicates that. guess is true if the server
// may have settings that are not in the model.
func (s *Subject) unsavedOf(files fs.FS, r *load.Result, c services.Copy) (reason Unsaved, guess bool) {
	name := model.Find(s.App.Instances, c.Path).Component
	text := ""
	for _, at := range append([]string{c.Path}, c.Parts...) {
		text += settingsOf(files, r, model.Find(s.App.Instances, at).Component)
	}

	spec := r.Images[name]
	if spec != nil && spec.Values[image.KeyImage] != "" {
		name = spec.Values[image.KeyImage]
	}

	switch {
	case mosquittoName.MatchString(path.Base(name)) &&
		(!autosaveOnChanges.MatchString(text) || !autosaveEachChange.MatchString(text)):
		return MosquittoAutosave, spec != nil
	case !redisName.MatchString(path.Base(name)) && !redisProgram.MatchString(text),
		appendOnlyEnabled.MatchString(text),
		// its REDIS_AOF_ENABLED is yes by default
		strings.Contains(name, "bitnami") && !appendOnlyDisabled.MatchString(text):
		return "", false
	case dumpsDisabled.MatchString(text):
		return RedisNoDumps, unreadSetting.MatchString(text)
	}

	return RedisDumps, spec == nil || unreadSetting.MatchString(text)
}

// settingsOf returns the text in which the settings of a component may appear, without comments: its command, the keys
// of its image, and its templates, scripts and configuration files.
func settingsOf(files fs.FS, r *load.Result, component string) string {
	g := r.App.Graph
	texts := []string{g.Policy(component).Run}
	if spec := r.Images[component]; spec != nil {
		for _, key := range slices.Sorted(maps.Keys(spec.Values)) {
			texts = append(texts, key+"="+spec.Values[key])
		}
	}

	for _, owner := range g.Supers(g.Component(component)) {
		for _, file := range r.Resources[owner.Name] {
			if dir := path.Dir(file); dir == "templates" || dir == "scripts" || path.Ext(file) == ".conf" {
				texts = append(texts, readText(files, r.RecipePath(owner.Name, file)))
			}
		}
	}

	return commentLine.ReplaceAllString(strings.Join(texts, "\n"), "") + "\n"
}

// durabilityAdvice says how to make the server persist each write.
func (d Data) durabilityAdvice() i18n.Text {
	if d.Unsaved == MosquittoAutosave {
		return i18n.Textf("%s saves at intervals, or never; set persistence true, autosave_on_changes true and "+
			"autosave_interval 1", d.Service)
	}
	return i18n.Textf("start %s with --appendonly yes; if it has data, first send it CONFIG SET appendonly yes, "+
		"or it starts empty", d.Service)
}
