package scaffold

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/atomicfile"
	"github.com/roboconf/workbench/model/packages"
)

const (
	// baselineFile has what init generated last, relative to the model. It tells the user's edits from the project's.
	baselineFile   = ".roboconf/init.json"
	baselineFormat = 1
)

// baseline is the content of baselineFile.
type baseline struct {
	Format int `json:"format"`
	// Name is kept, because another clone of the project may be in a folder with another name.
	Name string `json:"name"`
	// From are the files that the user chose, relative to the project.
	From []string `json:"from,omitempty"`
	Port uint16   `json:"port,omitempty"`
	// Files has the lines of each file, so that version control shows small differences.
	Files map[string][]string `json:"files"`
}

func readBaseline(model string) (b baseline, err error) {
	file := filepath.Join(model, baselineFile)
	data, err := os.ReadFile(file)
	if err != nil {
		return b, err
	}
	if err = json.Unmarshal(data, &b); b.Format > baselineFormat {
		return b, fmt.Errorf("read %s: it has format %d, and this version reads %d; upgrade roboconf",
			file, b.Format, baselineFormat)
	}
	for name := range b.Files { // any order: the error is the same
		if !filepath.IsLocal(name) {
			err = errors.New("it names a file outside of the model")
		}
	}
	if err != nil || b.Format < 1 {
		return b, fmt.Errorf("read %s: %w; restore it, or move %s away to begin again",
			file, cmp.Or(err, errors.New("it has no format")), model)
	}
	return b, nil
}

func (b baseline) texts() map[string]string {
	texts := map[string]string{}
	for name, lines := range b.Files {
		texts[name] = strings.Join(lines, "\n")
	}
	return texts
}

func (b baseline) encode() string {
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	_ = e.Encode(b) // it has only strings and numbers
	return text.String()
}

// InitOptions are the choices of a user. Those that are not set are as last time.
type InitOptions struct {
	// From are the files to convert, relative to the current folder or else to the project.
	From []string
	// Port is compose.Source.Port.
	Port uint16
	// LookupEnv returns a variable of the shell.
	LookupEnv func(name string) (string, bool)
}

// Plan is what init would write.
type Plan struct {
	// Model is the folder of the model, and New reports whether it does not exist yet.
	Model string
	New   bool
	App   *compose.Application
	// Changes are those of an existing model, sorted by name.
	Changes []Change
	// Conflicts name the parts that both the user and the project changed. The user's version stays.
	Conflicts []string

	baseline baseline
}

// Change is the change of a file. An empty text stands for a file that does not exist.
type Change struct{ Name, Before, After string }

// PlanInit converts the files of a project, and merges the result with the model that it has. It writes nothing.
func PlanInit(ctx context.Context, root string, o InitOptions) (*Plan, error) {
	if info, err := os.Stat(root); err != nil {
		return nil, fmt.Errorf("open %s: %w", root, errors.Unwrap(err))
	} else if !info.IsDir() {
		return nil, fmt.Errorf("open %s: it is a file; name the folder of the project, and the file with --from", root)
	}
	if _, err := os.Stat(filepath.Join(root, "descriptor", "application.properties")); err == nil {
		return nil, fmt.Errorf("%s is an application already; to convert a Compose file into another one: "+
			"roboconf new NAME --from-compose FILE", root)
	}
	p := &Plan{Model: filepath.Join(root, workspace.ModelFolder)}
	old, err := readBaseline(p.Model)
	entries, listErr := os.ReadDir(p.Model)
	switch p.New = errors.Is(listErr, fs.ErrNotExist) || listErr == nil && len(entries) == 0; {
	case p.New:
	case listErr != nil || errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s exists, and init did not write it; move it away first", p.Model)
	case err != nil:
		return nil, err
	}
	if p.baseline, err = old.with(root, o); err != nil {
		return nil, err
	}
	if p.App, err = p.baseline.convert(ctx, root, o.LookupEnv); err != nil {
		return nil, err
	}
	if o.Port != 0 && !compose.IsDockerfile(p.App.Sources[0]) {
		return nil, fmt.Errorf("--port is for a Dockerfile; %s names its ports itself", p.App.Sources[0])
	}
	p.baseline.Name, p.baseline.Files = p.App.Name, map[string][]string{}
	for _, f := range p.App.Files {
		p.baseline.Files[f.Name] = strings.Split(f.Text, "\n")
	}
	if p.New {
		return p, nil
	}
	return p, p.merge(old.texts(), textsOf(p.App))
}

// with returns the choices of the last time, with the new ones.
func (b baseline) with(root string, o InitOptions) (baseline, error) {
	b.Format, b.Port = baselineFormat, cmp.Or(o.Port, b.Port)
	if len(o.From) > 0 {
		b.From = nil
	}
	for _, file := range o.From {
		if file == "-" {
			return b, errors.New("--from needs a file, because init reads it again when the project changes")
		}
		if _, err := os.Stat(file); err != nil && !filepath.IsAbs(file) {
			file = filepath.Join(root, file)
		}
		absRoot, rootErr := filepath.Abs(root)
		abs, fileErr := filepath.Abs(file)
		name, err := filepath.Rel(absRoot, abs)
		if err = errors.Join(rootErr, fileErr, err); err != nil {
			return b, fmt.Errorf("find %s: %w", file, err)
		}
		b.From = append(b.From, filepath.ToSlash(name))
	}
	return b, nil
}

// lookup returns a variable of the shell.
type lookup = func(name string) (string, bool)

// convert reads the files of the project.
func (b baseline) convert(ctx context.Context, root string, env lookup) (*compose.Application, error) {
	names := b.From
	if len(names) == 0 {
		names = []string{compose.Find(root)}
	}
	if names[0] == "" {
		return nil, nothingToConvert(root)
	}
	from := compose.Source{Root: root, Model: filepath.Join(root, workspace.ModelFolder), LookupEnv: env, Port: b.Port}
	for _, name := range names {
		from.Files = append(from.Files, filepath.Join(root, filepath.FromSlash(name)))
	}
	return compose.ReadFrom(ctx, from, b.Name)
}

// mostCandidates limits the files that an error proposes.
const mostCandidates = 6

// nothingToConvert returns the error for a project without a file of a usual name, with what to do instead.
func nothingToConvert(root string) error {
	candidates := compose.Variants(root)
	entries, _ := os.ReadDir(root) // the error below is true in any case
	for _, e := range entries {
		if e.IsDir() && e.Name() != "node_modules" {
			for _, name := range compose.Variants(filepath.Join(root, e.Name())) {
				candidates = append(candidates, e.Name()+"/"+name)
			}
		}
	}
	advice := "write a Dockerfile for your program, or start from a sample with: roboconf new NAME"
	if _, err := os.Stat(filepath.Join(root, packages.Procfile)); err == nil {
		advice = "write a Dockerfile, or run the lines of its Procfile with: roboconf new . && roboconf add app"
	}
	if len(candidates) > 0 {
		advice = "choose one with --from: " + strings.Join(candidates[:min(len(candidates), mostCandidates)], ", ")
	}
	if root == "." {
		root = "this folder"
	}
	return fmt.Errorf("%s has no compose.yaml and no Dockerfile; %s", root, advice)
}

// Apply writes the model. A new one appears at once or not at all. In an existing one each file is replaced at once and
// the baseline last, so that another run completes an interrupted one.
func (p *Plan) Apply() error {
	if p.New {
		if err := p.create(); err != nil {
			return fmt.Errorf("create %s: %w", p.Model, err)
		}
		return nil
	}
	changes := p.Changes
	if old, _ := os.ReadFile(filepath.Join(p.Model, baselineFile)); string(old) != p.baseline.encode() {
		changes = append(slices.Clone(changes), Change{Name: baselineFile, After: p.baseline.encode()})
	}
	for _, c := range changes {
		file := filepath.Join(p.Model, filepath.FromSlash(c.Name))
		if err := replace(file, c.After); err != nil {
			return fmt.Errorf("update %s: %w", file, err)
		}
	}
	return nil
}

func (p *Plan) create() error {
	files := textsOf(p.App)
	files[baselineFile] = p.baseline.encode()
	_ = os.Remove(p.Model) // an empty folder
	return create(p.Model, p.App.Name, func(tmp string) error {
		for _, name := range folders {
			_ = os.Remove(filepath.Join(tmp, name)) // version control would not keep empty ones
		}
		return writeAll(tmp, files)
	})
}

// replace gives a file a text, or removes it for an empty one.
func replace(file, text string) error {
	if text == "" {
		err := os.Remove(file)
		_ = os.Remove(filepath.Dir(file)) // it stays if it has other files
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(file, []byte(text), 0o644)
}

// Outdated returns why a model that init wrote no longer matches its project; "" if it does, and for other
// models.
func Outdated(ctx context.Context, model string, env lookup) string {
	b, err := readBaseline(model)
	root := workspace.RootOf(model)
	if err != nil || root == "" || len(b.From) == 0 && compose.Find(root) == "" { // the model may have replaced them
		return ""
	}
	app, err := b.convert(ctx, root, env)
	switch {
	case err != nil:
		return fmt.Sprintf("the files of the project changed, and cannot be converted now (%v)", err)
	case !maps.Equal(textsOf(app), b.texts()):
		return "the model no longer matches " + strings.Join(app.Sources, " and ")
	}
	return ""
}
