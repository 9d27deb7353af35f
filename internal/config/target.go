package config

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
)

const (
	keyHandler    = "handler"
	localHandler  = "local" // only valid in environments
	dockerHandler = "docker"

	// These are suffixes of key names. The first key lists the names of volumes. The second kind of key configures one
	// volume.
	volumeListSuffix = ".use-block-storage"
	volumeSuffix     = "<volume>"
)

// Handlers returns the names of the handlers that the target of an environment can have.
func Handlers() []string {
	names := []string{localHandler}
	for _, h := range targetkeys.Handlers {
		if !h.Missing {
			names = append(names, h.Name)
		}
	}
	return names
}

// targetKeys returns the keys that a target with a handler can have.
func targetKeys(h targetkeys.Handler) []targetkeys.Key {
	keys := slices.Concat(targetkeys.Common, targetkeys.Waits, targetkeys.Elsewhere, h.Keys)
	if h.IsCloud() {
		keys = append(append(keys, targetkeys.Boot...), targetkeys.VolumeSize)
	}
	return keys
}

// ReadTarget reads and checks a target of the environments. instances returns the instances of the application. It is
// only called when their data matter: for the key of a volume that the file does not name, and for an invalid value
// that they may override.
func ReadTarget(fsys fs.FS, name string, instances func() []*model.Instance) (*properties.Values, error) {
	file := Path(Targets, name)
	f, err := parseFile(fsys, file)
	if err != nil {
		return nil, err
	}

	handler := strings.ToLower(targetkeys.WithoutAlias(f.Value(keyHandler)))
	h, _ := targetkeys.Find(handler)
	schema := properties.Schema{Keys: schemaKeys(targetKeys(h)), References: true}
	switch {
	// All other keys belong in the target.properties of the components.
	case handler == localHandler, handler == dockerHandler:
		allowed := []string{keyHandler, "docker.endpoint", "expires", "network"}
		schema.Keys = slices.DeleteFunc(schemaKeys(targetKeys(findDockerHandler())), func(k properties.Key) bool {
			return !slices.Contains(allowed, k.Name)
		})
		schema.Unknown = diag.XEnvironmentName
	case !slices.Contains(Handlers(), handler): // The keys of this handler are unknown.
		schema.Keys = schemaKeys(targetkeys.Common)
		schema.Open = true
	}

	v := schema.Read(file, f)
	checkHandler(v, handler)

	if schema.Unknown != "" {
		explainMisplacedKeys(v, findDockerHandler())
	} else if !schema.Open {
		checkRequired(v, h)
		checkVolumes(fsys, v, h, instances)
	}

	for _, m := range certainMistakes(v, h) {
		if m.Kind == targetkeys.Invalid && instanceDataCanFix(m, h, instances) {
			m.Kind = targetkeys.Doubtful
		}
		reportMistake(v, m)
	}

	if h.IsCloud() {
		checkExtraUserData(fsys, v)
	}

	return v, nil
}

func findDockerHandler() targetkeys.Handler {
	h, _ := targetkeys.Find(dockerHandler)
	return h
}

// explainMisplacedKeys rewrites the findings about keys that the handler knows, but that its target in an environment
// cannot have. They then say where the keys belong.
func explainMisplacedKeys(v *properties.Values, h targetkeys.Handler) {
	keys := targetKeys(h)
	for i := range v.Problems {
		if p := &v.Problems[i]; p.Code == diag.XEnvironmentName {
			if _, known := targetkeys.Known(keys, p.Details[0].Text); known {
				p.Related = nil
				p.Fixes = nil
				v.Note(p, diag.Say("with this handler, it belongs in the target.properties of a component"))
			}
		}
	}
}

// checkHandler adds a finding if the handler of a target is missing or unknown.
func checkHandler(v *properties.Values, handler string) {
	e, _ := v.File.Find(keyHandler)
	switch {
	case slices.Contains(Handlers(), handler), v.Wrong(keyHandler), v.Misspelt(keyHandler):

	case handler == "":
		v.Missing(keyHandler)

	default:
		p := v.Add(diag.XEnvironmentName, e.ValueSpan, newDetail(diag.KindName, e.Value))
		names := near.Names(handler, Handlers())
		if slices.Contains(Handlers(), "iaas-"+handler) {
			names = []string{"iaas-" + handler}
		}

		v.Suggest(p, e.Value, names)

		if len(names) == 0 {
			v.Note(p, diag.Say("write one of %s", strings.Join(Handlers(), ", ")))
		}
	}
}

// checkRequired adds a warning for each missing required key. The handler refuses such a target, unless the data of an
// instance set the key.
func checkRequired(v *properties.Values, h targetkeys.Handler) {
	for _, k := range h.Keys {
		if k.Required && v.Map[k.Name] == "" && !v.Misspelt(k.Name) {
			properties.Soften(v.Missing(k.Name))
		}
	}
}

// checkVolumes adds a finding for each key of a volume that neither the file nor the model names.
func checkVolumes(fsys fs.FS, v *properties.Values, h targetkeys.Handler, instances func() []*model.Instance) {
	i := slices.IndexFunc(h.Keys, func(k targetkeys.Key) bool { return strings.HasSuffix(k.Name, volumeListSuffix) })
	if i < 0 {
		return
	}

	list := h.Keys[i].Name
	if v.Wrong(list) || v.Misspelt(list) || strings.Contains(v.Map[list], "${") {
		return
	}

	volumes := targetkeys.Items(v.Map[list])
	complete := false
	for _, e := range v.File.Entries {
		k, _ := targetkeys.Known(h.Keys, e.Key)
		prefix, ofVolume := strings.CutSuffix(k.Name, volumeSuffix)
		volume := strings.TrimPrefix(e.Key, prefix)
		if !ofVolume || slices.Contains(volumes, volume) {
			continue
		}

		if !complete {
			volumes = slices.Concat(volumes, instanceDataItems(instances(), list), modelVolumes(fsys, instances()))
			complete = true
			if slices.Contains(volumes, volume) {
				continue
			}
		}

		var names []string
		for _, name := range near.Names(volume, volumes) {
			names = append(names, prefix+name)
		}

		p := v.Add(diag.XUnknownVolume, e.KeySpan, newDetail(diag.KindName, volume), newDetail(diag.KindExpected, list))
		v.Suggest(p, e.Key, names)
	}
}

// modelVolumes returns the names of the volumes that the model declares, whatever the target is.
func modelVolumes(fsys fs.FS, instances []*model.Instance) (names []string) {
	for _, i := range model.Walk(instances) {
		names = append(names, targetkeys.VolumeNames(model.WithDockerNames(i.Data)[model.DockerVolumes])...)
	}

	for _, pattern := range []string{"graph/*/*.properties", "src/main/model/graph/*/*.properties"} {
		files, _ := fs.Glob(fsys, pattern) // The pattern is valid.
		for _, file := range files {
			// The checks of the model report parse errors.
			if f, err := parseFile(fsys, file); err == nil {
				list := f.Value("machine.volumes") + "," + f.Value(model.DockerVolumes)
				names = append(names, targetkeys.VolumeNames(list)...)
			}
		}
	}

	return names
}

// instanceDataItems returns the list items that the data of any instance have for a key, sorted and without duplicates.
func instanceDataItems(instances []*model.Instance, key string) (names []string) {
	for _, i := range model.Walk(instances) {
		names = append(names, targetkeys.Items(i.Data[key])...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// CheckDefinition returns the warnings about a target definition in the folder of a machine. They are only warnings,
// because such a file may have keys of other tools, and not every deployment uses it.
func CheckDefinition(name string, f *properties.File) []diag.Problem {
	h, _ := targetkeys.Find(f.Value(keyHandler))
	schema := properties.Schema{Keys: schemaKeys(targetKeys(h)), References: true, Open: true}
	v := schema.Read(name, f)
	for _, m := range certainMistakes(v, h) {
		// The data of instances can add missing keys.
		if _, written := f.Find(m.Key); written && m.Kind != targetkeys.Missing {
			reportMistake(v, m)
		}
	}

	found := v.Problems
	for i := range found {
		properties.Soften(&found[i])
	}

	return found
}

// CheckDatum returns what is wrong with the value that the data of an instance give to a key of a target. It returns
// nil if the value is valid, or if no handler has the key.
func CheckDatum(key, value string) *properties.Invalid {
	if value == "" || strings.Contains(value, "${") {
		return nil
	}

	var h targetkeys.Handler
	k, known := targetkeys.Known(targetkeys.Waits, key)
	for i := 0; !known && i < len(targetkeys.Handlers); i++ {
		h = targetkeys.Handlers[i]
		k, known = targetkeys.Known(h.Keys, key)
	}

	if check := validatorFor(k); check != nil {
		if _, invalid := check(value); invalid != nil {
			return invalid
		}
	}

	for _, m := range h.Mistakes(map[string]string{key: value}) {
		if m.Key == key && m.With == nil && !isResolvedLater(value) {
			return &properties.Invalid{Reason: m.Reason}
		}
	}

	return nil
}
