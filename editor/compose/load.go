package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/tree"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/textfile"
)

// Source names the Compose files to read.
type Source struct {
	// Files are merged in order, as docker compose -f does; "-" is the standard input. Paths in them are relative to
	// the folder of the first one. For a single file with a usual name, the override file beside it is read too.
	Files []string
	// Stdin is read for "-".
	Stdin io.Reader
}

// reader loads Compose files and keeps secret values out of the result.
type reader struct {
	dir     string // absolute
	details types.ConfigDetails
	vault   *vault
	// shown are variables in places that cannot contain a reference, such as a port number or a size.
	shown map[string]bool
	// missing are the variables without value or default in such places.
	missing map[string]bool
	plain   types.Mapping
}

// open returns a reader for the files, with the variables of .env.
func open(s Source, v *vault) (*reader, []string, error) {
	if len(s.Files) == 0 {
		return nil, nil, errors.New("read a Compose file: none is named")
	}
	r := &reader{vault: v, shown: map[string]bool{}, missing: map[string]bool{}}
	first := s.Files[0]
	if first == "-" {
		first = "compose.yaml"
	}
	dir, err := filepath.Abs(filepath.Dir(first))
	if err != nil {
		return nil, nil, fmt.Errorf("find the folder of %s: %w", first, err)
	}
	r.dir = dir
	files := s.Files
	if len(files) == 1 {
		files = append(files, override(files[0])...)
	}
	for _, name := range files {
		text, err := s.text(name)
		if err != nil {
			return nil, nil, fmt.Errorf("read %s: %w", name, reason(err))
		}
		r.details.ConfigFiles = append(r.details.ConfigFiles, types.ConfigFile{Filename: name, Content: []byte(text)})
	}
	r.details.WorkingDir = dir
	r.plain, err = surroundings(filepath.Join(dir, ".env"))
	return r, files, err
}

// override returns the file that Compose merges into one with a usual name (compose-go, cli/options.go:
// DefaultOverrideFileNames).
func override(file string) []string {
	names := []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}
	if !slices.Contains(names, filepath.Base(file)) {
		return nil
	}
	for _, name := range []string{"compose.override", "docker-compose.override"} {
		for _, end := range []string{".yml", ".yaml"} {
			beside := filepath.Join(filepath.Dir(file), name+end)
			if _, err := os.Stat(beside); err == nil {
				return []string{beside}
			}
		}
	}
	return nil
}

// surroundings returns the variables of the .env file; none if it does not exist.
func surroundings(file string) (types.Mapping, error) {
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		return types.Mapping{}, nil
	}
	env := types.Mapping{}
	return env, variables(file, "", env, env.Resolve)
}

// oddities describes the first odd character in the files, such as a no-break space, because YAML reads it as a letter;
// "" if there is none.
func (r *reader) oddities() string {
	for _, f := range r.details.ConfigFiles {
		text := string(f.Content)
		for _, odd := range textfile.Odds(text) {
			line := 1 + strings.Count(text[:odd.Start], "\n")
			return fmt.Sprintf("; line %d of %s has %s, which YAML takes for a letter: replace it", line, filepath.Base(f.Filename), odd.Name(text))
		}
	}
	return ""
}

func reason(err error) error {
	var pe *fs.PathError
	if errors.As(err, &pe) {
		return pe.Err
	}
	return err
}

// load reads the project as written, without the defaults that Compose adds. Possible secrets are replaced by
// references from the start, except in places that cannot contain one, such as a port number.
func (r *reader) load(ctx context.Context) (*types.Project, error) {
	logrus.SetOutput(io.Discard) // the library writes warnings there; the notes contain the important ones
	project, err := r.attempt(ctx, nil)
	if err == nil {
		return project, nil
	}
	names := r.vault.variables()
	all := map[string]bool{}
	for _, name := range names {
		all[name] = true
	}
	if _, bare := r.attempt(ctx, all); bare != nil {
		return nil, r.blame(ctx, bare, all)
	}
	r.show(ctx, names, all)
	clear(r.missing) // those of the attempts before
	return r.attempt(ctx, r.shown)
}

// show finds the variables whose values are needed, by bisection, because there are only a few.
func (r *reader) show(ctx context.Context, names []string, all map[string]bool) {
	others := maps.Clone(all)
	for _, name := range names {
		delete(others, name)
	}
	if _, err := r.parse(ctx, others, true); err == nil {
		return
	}
	if len(names) == 1 {
		r.shown[names[0]] = true
		return
	}
	r.show(ctx, names[:len(names)/2], all)
	r.show(ctx, names[len(names)/2:], all)
}

// attempt loads the project with the values of the variables in shown. It first validates the files as Compose does,
// then loads them without the defaults that Compose adds.
func (r *reader) attempt(ctx context.Context, shown map[string]bool) (*types.Project, error) {
	whole, err := r.parse(ctx, shown, true)
	if err != nil {
		return nil, err
	}
	project, err := r.parse(ctx, shown, false)
	if err == nil {
		project.Name = whole.Name
	}
	return project, err
}

func (r *reader) parse(ctx context.Context, shown map[string]bool, whole bool) (*types.Project, error) {
	return loader.LoadWithContext(ctx, r.surrounded(shown), func(o *loader.Options) {
		r.options(o, shown)
		o.SkipNormalization, o.SkipDefaultValues, o.SkipConsistencyCheck = !whole, !whole, !whole
	})
}

// surrounded returns the files with their variables.
func (r *reader) surrounded(shown map[string]bool) types.ConfigDetails {
	details := r.details
	details.Environment = types.Mapping{}
	for _, name := range sortedKeys(r.plain) {
		details.Environment[name] = r.vault.variable(shellForm(name), r.plain[name], shown)
	}
	return details
}

func (r *reader) options(o *loader.Options, shown map[string]bool) {
	o.SetProjectName(loader.NormalizeProjectName(filepath.Base(r.dir)), false)
	o.Profiles = []string{"*"}
	o.ResourceLoaders = []loader.ResourceLoader{others{r.dir}}
	o.SkipResolveEnvironment, o.SkipResolveLabels = true, true // these files may be missing here
	// again repeats the last substitution, with references for all variables.
	var again func() (string, error)
	o.Interpolate.Substitute = func(text string, values template.Mapping) (string, error) {
		lookup := func(name string) (string, bool) {
			value, known := values(name)
			if known {
				value = r.vault.variable(name, value, shown) // the variables of included files are used as they are
			}
			return value, known
		}
		again = func() (string, error) { return r.substitute(text, lookup, nil) }
		return r.substitute(text, lookup, shown)
	}
	// The library calls a cast right after the substitution of the same value (compose-go, interpolation.go).
	o.Interpolate.TypeCastMapping = maps.Clone(o.Interpolate.TypeCastMapping)
	volume := tree.NewPath("services", tree.PathMatchAll, "volumes", tree.PathMatchList)
	o.Interpolate.TypeCastMapping[volume] = func(text string) (_ any, err error) {
		if slices.Contains(strings.Split(text, ":"), "") {
			text, err = again()
		}
		return r.vault.mount(text), err
	}
}

var variableName = regexp.MustCompile(`^\$\{?([A-Za-z_][A-Za-z0-9_]*)`)

// substitute replaces the variables of a text (compose-spec, 12-interpolation.md). A variable without value and default
// becomes a reference, even if it is required, because the file with its value is often not available.
func (r *reader) substitute(text string, values template.Mapping, shown map[string]bool) (string, error) {
	if n := nesting(text); n > deepest {
		return "", fmt.Errorf("a variable has defaults in defaults, %d deep, and at most %d are read", n, deepest)
	}
	return template.SubstituteWithOptions(text, values, template.WithoutLogging, template.WithReplacementFunction(
		func(part string, values template.Mapping, c *template.Config) (string, error) {
			rest := ""
			if end := closing(part); end > 0 {
				part, rest = part[:end], part[end:]
			}
			value, applied, err := template.DefaultReplacementAppliedFunc(part, values, c)
			required := &template.MissingRequiredError{}
			absent := errors.As(err, &required) || err == nil && !applied
			if name := variableName.FindStringSubmatch(part); absent && name != nil {
				if value, err = r.vault.absent(name[1], err != nil, shown), nil; value == "" {
					r.missing[name[1]] = true
				}
			}
			if err == nil && rest != "" {
				rest, err = r.substitute(rest, values, shown)
			}
			return value + rest, err
		}))
}

// deepest limits how deep variables may be nested in defaults, because the library reads all inner ones again for each
// level.
const deepest = 50

// nesting returns the greatest depth of nested variables in a text.
func nesting(text string) (most int) {
	depth := 0
	for i := range len(text) {
		switch {
		case text[i] == '{' && i > 0 && text[i-1] == '$':
			depth++
			most = max(most, depth)
		case text[i] == '}' && depth > 0:
			depth--
		}
	}
	return most
}

// closing returns the end of the first ${...} of a text. The pattern of the library would extend it to the last brace.
func closing(text string) int {
	depth := 0
	for i, c := range text {
		switch c {
		case '{':
			depth++
		case '}':
			if depth--; depth == 0 {
				return i + 1
			}
		}
	}
	return 0
}

// blame returns the service and key that cause an error. The library often names neither, so each key is read
// separately.
func (r *reader) blame(ctx context.Context, problem error, shown map[string]bool) error {
	names := r.names()
	fail := func(err error) error { return fmt.Errorf("read %s: %w%s", names, err, r.oddities()) }
	raw, err := loader.LoadModelWithContext(ctx, r.surrounded(shown), func(o *loader.Options) {
		r.options(o, shown)
		o.SkipValidation, o.SkipNormalization, o.SkipInterpolation = true, true, true
	})
	if err != nil {
		return fail(clean(problem))
	}
	services, _ := raw["services"].(map[string]any)
	for _, name := range sortedKeys(services) {
		service, _ := services[name].(map[string]any)
		for _, key := range sortedKeys(service) {
			if !strings.HasPrefix(key, "x-") && !slices.Contains(serviceKeys(), key) {
				return fail(fmt.Errorf("service %s: %s is no key of a service%s", name, key, meant(key)))
			}
			alone := map[string]any{"image": "x"}
			alone[key] = service[key]
			details := r.surrounded(shown)
			file := types.ConfigFile{Filename: names, Content: []byte{}}
			file.Config = map[string]any{"services": map[string]any{name: alone}}
			details.ConfigFiles = []types.ConfigFile{file}
			_, err := loader.LoadWithContext(ctx, details, func(o *loader.Options) {
				r.options(o, shown)
				o.SkipNormalization, o.SkipConsistencyCheck, o.SkipExtends = true, true, true
			})
			if err != nil {
				at, text := located(name, key, clean(err).Error())
				return fail(fmt.Errorf("service %s, %s: %s%s", name, at, text, r.without(service[key])))
			}
		}
	}
	return fail(fmt.Errorf("%w%s", clean(problem), r.without(raw)))
}

func meant(key string) string {
	if names := near.Names(key, serviceKeys()); len(names) > 0 {
		return "; did you mean " + names[0] + "?"
	}
	return ""
}

func (r *reader) names() string {
	var names []string
	for _, f := range r.details.ConfigFiles {
		if f.Filename == "-" {
			f.Filename = "the standard input"
		}
		names = append(names, f.Filename)
	}
	return strings.Join(names, ", ")
}

// without returns the names of variables without a value.
func (r *reader) without(value any) string {
	var names []string
	for _, name := range sortedKeys(r.missing) {
		if text := fmt.Sprint(value); strings.Contains(text, "${"+name) || strings.Contains(text, "$"+name) {
			names = append(names, name)
		}
	}
	if names == nil {
		return ""
	}
	return "; .env gives no value to " + strings.Join(names, ", ")
}

// located removes the path of the key from an error of the library: services.web.ports.0, or 'services[web].ports[0]'.
func located(service, key, text string) (at, rest string) {
	service, key = regexp.QuoteMeta(service), regexp.QuoteMeta(key)
	path := regexp.MustCompile(`'?services[.\[]` + service + `\]?\.(` + key + `[^ ':]*)'?:? `)
	if m := path.FindStringSubmatchIndex(text); m != nil {
		return text[m[2]:m[3]], text[:m[0]] + text[m[1]:]
	}
	return key, text
}

// ahead matches the text before the actual error: the step of the library, the file.
var ahead = regexp.MustCompile(`^(?:(?:validating|failed to parse) [^:]*: |` +
	`decoding failed due to the following error\(s\):)?\s*`)

// clean returns the actual error, because the callers name the file, the service and the key.
func clean(err error) error {
	if text := ahead.ReplaceAllString(err.Error(), ""); text != "" {
		return errors.New(strings.ReplaceAll(text, "\n", " "))
	}
	return err
}
