package scaffold

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
)

// InitOptions are the user's choices for init. An option that is not set keeps its value from the previous run.
type InitOptions struct {
	// From lists the files to convert, relative to the current folder or else to the project.
	From []string
	// Port is passed on as compose.Source.Port.
	Port uint16
	// Apps names the programs or parts to run.
	Apps []string
	// Start and Keep are passed on in detect.Choices. Needs is parsed by detect.ParseNeeds.
	Start       string
	Keep, Needs []string
	// Balancer is parsed by compose.ParseBalancer.
	Balancer string
	// Profiles lists the Compose profiles to enable in all environments. They take precedence over COMPOSE_PROFILES.
	Profiles []string
	// EnvFiles are read in place of .env. They are not remembered.
	EnvFiles []string
	// Reset discards the choices of the previous run.
	Reset bool
	// Language is the language of the comments in new files.
	Language diag.Language
	// LookupEnv returns a variable of the shell.
	LookupEnv func(name string) (string, bool)
}

// Plan is what init would write.
type Plan struct {
	// Model is the folder of the model, and New reports whether it does not exist yet.
	Model string
	New   bool
	App   *compose.Application
	// Changes lists the changes to an existing model, sorted by file name.
	Changes []Change
	// Conflicts name the parts that both the user and the project changed. The user's version stays.
	Conflicts []i18n.Text
	// Warnings describe other effects of the changes.
	Warnings []i18n.Text

	labChanges []Change // they keep the instances of the lab valid
	envCopies  []envCopy
	root       string
	options    InitOptions
	packages   []detect.Service // the packages to add
	balancer   compose.Balancer // the balancer to add
	baseline   baseline
	previous   string // the encoded baseline on which the plan is based
}

// Change describes a change to one file. An empty text means that the file does not exist.
type Change struct{ Name, Before, After string }

// PlanInit converts the files of a project and merges the result with the existing model. It writes nothing.
func PlanInit(ctx context.Context, root string, o InitOptions) (*Plan, error) {
	if info, err := os.Stat(root); err != nil {
		return nil, i18n.Errorf("open %s: %w", root, errors.Unwrap(err))
	} else if !info.IsDir() {
		return nil, i18n.Errorf("%s is a file; give the project folder as the argument, and the file with --from", root)
	}

	if _, err := os.Stat(filepath.Join(root, "descriptor", "application.properties")); err == nil {
		return nil, i18n.Errorf("%s is already a Roboconf application; to create another one from a Compose file, "+
			"run: roboconf new NAME --from-compose FILE", root)
	}

	p := &Plan{Model: filepath.Join(root, workspace.ModelFolder), root: root, options: o}
	old, err := readBaseline(p.Model)
	entries, listErr := os.ReadDir(p.Model)
	p.New = errors.Is(listErr, fs.ErrNotExist) || (listErr == nil && len(entries) == 0)
	switch {
	case p.New:
		// There is no baseline to read yet.
	case listErr != nil || errors.Is(err, fs.ErrNotExist):
		return nil, i18n.Errorf("%s already exists and was not created by init; rename or remove it first", p.Model)
	case err != nil:
		return nil, err
	}

	p.baseline, err = old.withOptions(root, o)
	if err != nil {
		return nil, err
	}

	c := &conversion{choices: p.baseline}
	c.source = compose.Source{LookupEnv: o.LookupEnv, EnvFiles: o.EnvFiles, Profiles: p.baseline.Profiles}
	if err := c.run(ctx, root); err != nil {
		return nil, err
	}

	if p.New {
		if withParts := planWithoutComposeFile(ctx, root, o, c.app); withParts != nil {
			return withParts, nil
		}
	}

	p.App = c.app
	if err := o.checkApplied(p.App); err != nil {
		return nil, err
	}

	if err := checkProfiles(p.App, o.Profiles); err != nil {
		return nil, err
	}

	p.baseline.Inputs = c.inputs(ctx, root)
	if len(p.baseline.Profiles) == 0 {
		p.baseline.Inputs.Profiles = p.App.VariableProfiles
	}

	p.planPackages(old, p.baseline.Needs)
	p.previous = old.encode()
	p.baseline.Name = p.App.Name
	p.baseline.Balancer = p.App.Balancer
	p.baseline.Balanced = p.App.Balanced
	p.baseline.setFiles(p.App)
	p.planEnvCopies(ctx)

	if p.New {
		return p, nil
	}

	p.labChanges, err = planLab(ctx, root, c, labChoice{})
	if err != nil {
		return nil, err
	}

	return p, p.planChanges(old.fileTexts(), fileTexts(p.App))
}

// checkApplied returns an error if the user made a choice that does not apply to the converted application.
func (o InitOptions) checkApplied(app *compose.Application) error {
	isProgram := app.Language != "" || slices.ContainsFunc(app.Sources, compose.IsDockerfile)
	balancer, _ := compose.ParseBalancer(o.Balancer) // the baseline has checked it
	balancerIgnored := balancer != compose.NoBalancer && balancer != app.Balancer
	hasDockerfileOptions := o.Start != "" || len(o.Keep) > 0 || (len(o.Apps) > 0 && len(app.Parts) == 0)

	switch {
	case balancerIgnored && !isProgram:
		return i18n.Errorf("--balancer needs exactly one web service in %s: it must publish one TCP port, "+
			"and no other service may depend on it", app.Sources[0])
	case balancerIgnored:
		return i18n.Errorf("--balancer needs a program with one HTTP port, but %s has none", app.Sources[0])
	case o.Port != 0 && !isProgram:
		return i18n.Errorf("--port does not apply to a Compose file; set the ports in %s", app.Sources[0])
	case len(o.Needs) > 0 && !isProgram:
		return i18n.Errorf("--needs does not apply to a Compose file; add the services to %s", app.Sources[0])
	case hasDockerfileOptions && app.Language == "":
		return i18n.Errorf("--start, --app and --keep only apply to a generated Dockerfile, but the project has %s",
			app.Sources[0])
	}

	return nil
}

// planPackages finds the packages that the program needs and that init has not added before. Those in chosen
// are added again if the user has removed them.
func (p *Plan) planPackages(old baseline, chosen []detect.Service) {
	if p.App.Balancer != old.Balancer {
		p.balancer = p.App.Balancer
	}

	p.baseline.Local = map[detect.Service]detect.Local{}
	for _, b := range p.App.Bindings {
		if b.Local != nil && b.Added {
			p.baseline.Local[b.Service] = *b.Local
		}

		wantedAgain := slices.Contains(chosen, b.Service) && !p.hasPackage(b.Service)
		if b.Server == "" && (wantedAgain || !slices.Contains(old.Packages, b.Service)) {
			p.packages = append(p.packages, b.Service)
		}
	}

	p.baseline.Packages = union(old.Packages, p.packages)

	for _, s := range old.Packages {
		isNeeded := slices.ContainsFunc(p.App.Bindings, func(b compose.Binding) bool {
			return b.Service == s && !b.Added
		})
		if !isNeeded && p.hasPackage(s) {
			p.Warnings = append(p.Warnings,
				i18n.Textf("%s stays with its data, although the program no longer uses it; "+
					"to remove it, run: roboconf packages remove %[1]s", s))
		}
	}
}

func (p *Plan) hasPackage(s detect.Service) bool {
	_, err := os.Stat(filepath.Join(p.Model, packages.Dir, string(s)))
	return err == nil
}

// Changed reports whether Apply changes an existing model.
func (p *Plan) Changed() bool { return len(p.Changes)+len(p.packages) > 0 }

// addPackages adds the balancer and the servers of the program to the model in a folder, as roboconf add does.
func (p *Plan) addPackages(ctx context.Context, dir string) error {
	if len(p.packages) == 0 && p.balancer == compose.NoBalancer {
		return nil
	}

	d, err := edit.Open(dir)
	if err != nil {
		return err
	}

	if err := p.draftPackages(ctx, d); err != nil {
		return err
	}

	c, err := d.Finish()
	if err != nil {
		return err
	}

	c.Translate(p.options.Language)
	return c.Write(ctx)
}

// draftPackages adds the balancer and the servers of the program to a draft.
func (p *Plan) draftPackages(ctx context.Context, d *edit.Draft) error {
	if p.balancer != compose.NoBalancer {
		if err := d.Add(ctx, edit.Service{Ref: catalogue.Ref{Location: string(p.balancer)}}); err != nil {
			return err
		}
	}

	for _, s := range p.packages {
		service := edit.Service{Ref: catalogue.Ref{Location: string(s)}, For: []string{compose.ProgramComponent}}
		if err := d.Add(ctx, service); err != nil {
			return err
		}
	}

	return nil
}

// Apply writes the model. It waits for other processes that do the same, and plans again if the model has changed since
// the plan was made.
func (p *Plan) Apply(ctx context.Context) error {
	unlock, err := lockModel(ctx, p.Model)
	if err != nil {
		return err
	}
	defer unlock()

	if p.isOvertaken() {
		again, err := PlanInit(ctx, p.root, p.options)
		if err != nil {
			return err
		}
		*p = *again
	}

	if err := p.copyEnvSamples(ctx); err != nil {
		return err
	}

	return p.write(ctx)
}

// isOvertaken reports whether the baseline, or a file that the plan changes, was modified after the plan was made.
func (p *Plan) isOvertaken() bool {
	if current, _ := readBaseline(p.Model); current.encode() != p.previous { // a new model has no baseline
		return true
	}

	return slices.ContainsFunc(p.Changes, func(c Change) bool {
		text, _, _ := textfile.ReadFile(filepath.Join(p.Model, filepath.FromSlash(c.Name))) // a missing file is empty
		return text != c.Before
	})
}

// write creates a new model atomically. In an existing model, each file is replaced atomically and the baseline is
// written last, so that another run completes an interrupted run.
func (p *Plan) write(ctx context.Context) error {
	if p.New {
		if err := p.createModel(ctx); err != nil {
			return i18n.Errorf("create %s: %w", p.Model, err)
		}
		return nil
	}

	for _, c := range slices.Concat(p.Changes, p.labChanges) {
		if err := p.updateFile(c.Name, c.After); err != nil {
			return err
		}
	}

	if err := p.addPackages(ctx, p.Model); err != nil {
		return i18n.Errorf("add the services to %s: %w", p.Model, err)
	}

	if old, _ := os.ReadFile(filepath.Join(p.Model, baselineFile)); string(old) == p.baseline.encode() {
		return nil
	}

	return p.updateFile(baselineFile, p.baseline.encode())
}

func (p *Plan) updateFile(name, text string) error {
	file := filepath.Join(p.Model, filepath.FromSlash(name))
	if err := writeOrRemove(file, text); err != nil {
		return i18n.Errorf("update %s: %w", file, err)
	}
	return nil
}

// createModel creates the folder of the model on disk, with the planned files, the baseline, translated comments and
// the packages that the program needs. It replaces an empty folder, and leaves no partial model behind if it fails.
func (p *Plan) createModel(ctx context.Context) error {
	files := fileTexts(p.App)
	files[baselineFile] = p.baseline.encode()
	files[".gitattributes"] = gitAttributes + baselineFile + " linguist-generated\n"
	_ = os.Remove(p.Model) // the folder may exist and be empty
	return createAtomically(p.Model, p.App.Name, func(tmp string) error {
		for _, name := range modelFolders {
			_ = os.Remove(filepath.Join(tmp, name)) // version control would not keep empty folders
		}

		if err := writeFiles(tmp, files); err != nil {
			return err
		}

		if err := Translate(tmp, p.options.Language); err != nil {
			return err
		}

		return p.addPackages(ctx, tmp)
	})
}

// writeOrRemove writes text to a file, or removes the file if text is empty.
func writeOrRemove(file, text string) error {
	if text == "" {
		err := os.Remove(file)
		_ = os.Remove(filepath.Dir(file)) // the folder stays if it contains other files
		return err
	}

	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}

	return atomicfile.Write(file, []byte(text), 0o644)
}
