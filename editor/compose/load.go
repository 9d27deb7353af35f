package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/textfile"
)

// reader loads Compose files and keeps their variables as written.
type reader struct {
	source  Source
	dir     string // the absolute folder of the first file
	details types.ConfigDetails
	lines   *lineIndex
	// dotenv holds the variables of .env, or of what replaces it. See Application.HasDotenv.
	dotenv    types.Mapping
	hasDotenv bool
	// missingVars holds the variables that have no value and no default. An entry is true if the file requires the
	// variable.
	missingVars map[string]bool
	// includeOnlyVars holds the variables that have a value only in an included file.
	includeOnlyVars map[string]bool
	// lastWritten is the input of the latest substitution, and includedVars holds the variables that include passed to
	// the file of that text.
	lastWritten  string
	includedVars template.Mapping
	// paths holds the paths that the library must not resolve; see keepPath.
	paths []writtenPath
}

// newReader returns a reader for the source's files, with the variables of .env.
func newReader(s Source) (*reader, error) {
	if len(s.Files) == 0 {
		return nil, i18n.Errorf("read a Compose file: none is named")
	}

	dir, err := filepath.Abs(filepath.Dir(s.Files[0]))
	if err != nil {
		return nil, i18n.Errorf("find the folder of %s: %w", s.Files[0], err)
	}

	r := &reader{dir: dir, missingVars: map[string]bool{}, includeOnlyVars: map[string]bool{}}
	r.source, err = s.withAbsoluteFolders(dir)
	if err != nil {
		return nil, err
	}

	r.lines = &lineIndex{base: r.source.displayBase(dir)}
	files := s.Files
	if len(files) == 1 && !s.Listed {
		files = slices.Concat(files, findOverrideFile(files[0]))
	}

	for _, name := range files {
		s.willRead(name)

		text, err := s.readInput(name)
		if err != nil {
			return nil, i18n.Errorf("read %s: %w", name, unwrapPathError(err))
		}

		r.details.ConfigFiles = append(r.details.ConfigFiles, types.ConfigFile{Filename: name, Content: []byte(text)})
		r.lines.addFile(name, text, false)
	}

	r.details.WorkingDir = dir
	return r, r.loadDotenv()
}

// oddCharacterHint describes the first odd character in the files, such as a no-break space, because YAML reads it as a
// letter. It returns "" if there is none.
func (r *reader) oddCharacterHint() i18n.Text {
	for _, f := range r.details.ConfigFiles {
		text := string(f.Content)
		for _, odd := range textfile.Odds(text) {
			line := 1 + strings.Count(text[:odd.Start], "\n")
			return i18n.Textf("; line %d of %s has %s, which YAML takes for a letter: replace it",
				line, filepath.Base(f.Filename), odd.Name(text))
		}
	}

	return ""
}

// unwrapPathError removes the operation and the path from a file error.
func unwrapPathError(err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		return pe.Err
	}
	return err
}

// loadProject validates the files as Compose does, then loads them without the defaults that Compose adds.
func (r *reader) loadProject(ctx context.Context) (*types.Project, error) {
	logrus.SetOutput(io.Discard) // the library logs warnings; the notes contain the important ones

	validated, err := loadRecovering(ctx, loader.LoadWithContext, r.detailsWithoutEnv(), r.setLoaderOptions)
	if err != nil {
		return nil, r.locateError(ctx, err)
	}

	skipDefaults := func(o *loader.Options) {
		o.SkipNormalization = true
		o.SkipDefaultValues = true
		o.SkipConsistencyCheck = true
	}
	project, err := loadRecovering(ctx, loader.LoadWithContext, r.detailsWithoutEnv(), r.setLoaderOptions, skipDefaults)
	if err != nil {
		return nil, r.locateError(ctx, err)
	}

	project.Name = validated.Name
	return project, nil
}

// loadRecovering calls a loader of the library and turns a panic into an error. The library panics for some values of
// the wrong type, such as an empty build context (absContextPath in its package paths).
func loadRecovering[T any](
	ctx context.Context, load func(context.Context, types.ConfigDetails, ...func(*loader.Options)) (T, error),
	details types.ConfigDetails, options ...func(*loader.Options),
) (result T, err error) {
	defer func() {
		if recover() != nil {
			err = i18n.Errorf("a value is empty, or has a wrong type")
		}
	}()
	return load(ctx, details, options...)
}

// detailsWithoutEnv returns the files without variables, because the library would copy their values into the project.
func (r *reader) detailsWithoutEnv() types.ConfigDetails {
	details := r.details
	details.Environment = types.Mapping{}
	return details
}

// setLoaderOptions configures the library to load all profiles and to keep variables as written.
func (r *reader) setLoaderOptions(o *loader.Options) {
	named, _ := r.lookupVariable(ProjectVariable)
	name := loader.NormalizeProjectName(cmp.Or(named, r.source.ProjectName, filepath.Base(r.dir)))
	o.SetProjectName(cmp.Or(name, "app"), named != "")
	o.Profiles = []string{"*"}
	o.ResourceLoaders = []loader.ResourceLoader{encodingGuard{r.dir, r.lines, r.source.willRead}}

	// The env files and label files may be missing here.
	o.SkipResolveEnvironment = true
	o.SkipResolveLabels = true

	o.Interpolate.Substitute = func(text string, values template.Mapping) (string, error) {
		r.lastWritten = text
		r.includedVars = values
		return r.substitute(text, values)
	}

	o.Interpolate.TypeCastMapping = r.withKeepingCasts(o.Interpolate.TypeCastMapping)
}

// locateError returns an error that names the service and key that cause problem. The library often names neither, so
// each key is loaded separately.
func (r *reader) locateError(ctx context.Context, problem error) error {
	names := r.fileNames()
	fail := func(err error) error { return i18n.Errorf("read %s: %w%s", names, err, r.oddCharacterHint()) }

	raw, err := loadRecovering(ctx, loader.LoadModelWithContext, r.detailsWithoutEnv(), func(o *loader.Options) {
		r.setLoaderOptions(o)
		o.SkipValidation = true
		o.SkipNormalization = true
		o.SkipInterpolation = true
		o.ResolvePaths = false
	})
	if err != nil {
		return fail(trimErrorPrefix(problem))
	}

	services, _ := raw["services"].(map[string]any)
	for _, name := range sortedKeys(services) {
		service, _ := services[name].(map[string]any)
		for _, key := range sortedKeys(service) {
			if !strings.HasPrefix(key, "x-") && !slices.Contains(serviceKeys(), key) {
				return r.errorAt(name, key, "service %s: %s is not a valid service key%s", name, key, suggestKey(key))
			}

			minimalService := map[string]any{"image": "x"}
			minimalService[key] = service[key]
			details := r.detailsWithoutEnv()
			file := types.ConfigFile{Filename: names, Content: []byte{}}
			file.Config = map[string]any{"services": map[string]any{name: minimalService}}
			details.ConfigFiles = []types.ConfigFile{file}

			_, err := loadRecovering(ctx, loader.LoadWithContext, details, func(o *loader.Options) {
				r.setLoaderOptions(o)
				o.SkipNormalization = true
				o.SkipConsistencyCheck = true
				o.SkipExtends = true
			})
			if err != nil {
				at, text := splitKeyPath(name, key, trimErrorPrefix(err).Error())
				return r.errorAt(name, key, "service %s, %s: %s%s",
					name, at, text, r.missingVariablesHint(service[key]))
			}
		}
	}

	return fail(i18n.Errorf("%s%s", r.restorePaths(trimErrorPrefix(problem).Error()), r.missingVariablesHint(raw)))
}

// errorAt returns an error at the line of a key of a service.
func (r *reader) errorAt(service, key string, format i18n.Text, args ...any) error {
	return i18n.Errorf("read %s: %s%s",
		r.lines.findKey(service, key), i18n.Textf(format, args...), r.oddCharacterHint())
}

// suggestKey returns a hint with a service key similar to key, or "" if there is none.
func suggestKey(key string) i18n.Text {
	if names := near.Names(key, serviceKeys()); len(names) > 0 {
		return i18n.Textf("; did you mean %s?", names[0])
	}
	return ""
}

func (r *reader) fileNames() string {
	var names []string
	for _, f := range r.details.ConfigFiles {
		if f.Filename == "-" {
			f.Filename = "the standard input"
		}
		names = append(names, f.Filename)
	}

	return strings.Join(names, ", ")
}

// missingVariablesHint returns a hint that names the variables in value that have no value, or "" if there are none.
func (r *reader) missingVariablesHint(value any) i18n.Text {
	var names []string
	for _, name := range sortedKeys(r.missingVars) {
		if text := fmt.Sprint(value); strings.Contains(text, "${"+name) || strings.Contains(text, "$"+name) {
			names = append(names, name)
		}
	}

	if names == nil {
		return ""
	}

	return i18n.Textf("; neither .env nor the shell gives a value to %s", strings.Join(names, ", "))
}

// splitKeyPath splits an error of the library into the path of the key and the rest. The library writes paths as
// services.web.ports.0 or 'services[web].ports[0]'.
func splitKeyPath(service, key, text string) (at, rest string) {
	service = regexp.QuoteMeta(service)
	key = regexp.QuoteMeta(key)
	path := regexp.MustCompile(`'?services[.\[]` + service + `\]?\.(` + key + `[^ ':]*)'?:? `)
	if m := path.FindStringSubmatchIndex(text); m != nil {
		return text[m[2]:m[3]], text[:m[0]] + text[m[1]:]
	}

	return key, text
}

// errorPrefix matches the text before the actual error, which names the step of the library and the file.
var errorPrefix = regexp.MustCompile(`^(?:(?:validating|failed to parse) [^:]*: |` +
	`decoding failed due to the following error\(s\):)?\s*`)

// trimErrorPrefix returns an error without its errorPrefix, because the callers name the file, the service and the key.
func trimErrorPrefix(err error) error {
	if text := errorPrefix.ReplaceAllString(err.Error(), ""); text != "" {
		return i18n.Errorf(i18n.Merge(strings.ReplaceAll(text, "\n", " "), i18n.FromError(err)))
	}
	return err
}
