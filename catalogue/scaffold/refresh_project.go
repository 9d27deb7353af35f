package scaffold

import (
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/textfile"
)

const instancesFile = "instances/main.instances"

func recipeFile(component string) string { return path.Join("graph", component, load.RecipeFile) }

// refreshProject converts the project again, and drafts the changes to its model.
func (r *refresh) refreshProject(ctx context.Context) error {
	old, err := readBaseline(r.model)
	if old.Format > partsFormat {
		return r.leaveOutdated(i18n.Textf("the model is not updated from your files: %s", err))
	}
	if err != nil {
		return err
	}

	convert := r.convertAsRecorded
	if old.Inputs == nil {
		convert = r.convertUnrecorded
	}

	c, err := convert(ctx, old)
	if c == nil || err != nil {
		return err
	}

	if err := r.refreshLab(ctx, c); err != nil {
		return err
	}

	if maps.Equal(fileTexts(c.app), old.fileTexts()) {
		r.recordUnchanged(ctx, old, c)
		return nil
	}

	if old.Inputs == nil && !r.isPlainEdit(ctx, old, c) {
		return r.leaveOutdated(i18n.Textf("the model differs from %s, but an older version of Roboconf wrote it, "+
			"so it is not updated automatically; review and update it once with: %s",
			c.app.Sources[0], command("init", r.root)))
	}

	if err := r.checkSources(old, c.app); err != nil {
		return err
	}

	return r.draftChanges(ctx, old, c)
}

// refreshLab drafts the instances of the services that only the lab gets. For an environment, it only keeps them valid.
func (r *refresh) refreshLab(ctx context.Context, c *conversion) error {
	if err := checkProfiles(c.app, r.Profiles); err != nil {
		return err
	}

	var choice labChoice
	if r.Environment == "" {
		choice = labChoice{r.labProfiles(c), r.Services, r.NewLab}
	}

	for _, name := range r.Profiles {
		if r.Environment != "" && !slices.Contains(c.source.Profiles, name) {
			return i18n.Errorf("environments only get the profiles of the model; to add %s to them, run: %s",
				name, command("init --profile "+shellword.Join(name), r.root))
		}
	}

	changes, err := planLab(ctx, r.root, c, choice)
	if err != nil || len(changes) == 0 {
		return err
	}

	return r.draftFiles(changes)
}

// labProfiles returns the profiles that the user has chosen for this run. As in Compose, the flag takes precedence over
// COMPOSE_PROFILES, and the shell over .env.
func (r *refresh) labProfiles(c *conversion) []string {
	if len(r.Profiles) > 0 {
		return r.Profiles
	}

	if value, found := lookupIn(nil, r.LookupEnv)(compose.ProfilesVariable); found {
		return compose.SplitProfiles(value)
	}

	return c.app.VariableProfiles
}

// draftFiles adds changes to the draft.
func (r *refresh) draftFiles(changes []Change) error {
	if err := r.openDraft(); err != nil {
		return i18n.Errorf("update the model in %s: %w", r.model, err)
	}

	for _, change := range changes {
		if text, _, _ := textfile.Read(r.draft.FS(), change.Name); text != change.Before { // a missing file is empty
			return i18n.Errorf("%s was changed meanwhile; nothing was written, try again", change.Name)
		}
		r.draft.SetFile(change.Name, change.After)
	}

	r.result.Updated = true
	return nil
}

// isDetached reports whether the model has replaced the files from which it was converted.
func (b baseline) isDetached(root string) bool {
	isDetected := b.hasGeneratedDockerfile() || b.Format == partsFormat
	return len(b.From)+len(b.listed) == 0 && !isDetected && compose.FindUsual(root) == ""
}

func (b baseline) hasGeneratedDockerfile() bool { return b.Files["Dockerfile"] != nil }

// convertAsRecorded converts the project with the recorded variables of the shell, so that the result is the same in
// every shell. The lab follows .env; an environment, and a clone without .env, use its recorded variables. It returns
// nil for a detached model.
func (r *refresh) convertAsRecorded(ctx context.Context, old baseline) (*conversion, error) {
	recorded := &conversion{choices: old}
	recorded.source = compose.Source{
		LookupEnv:      lookupIn(old.Inputs.Shell, nil),
		EnvFiles:       r.EnvFiles,
		FallbackDotenv: old.Inputs.Dotenv,
		IgnoreDotenv:   r.Environment != "" && len(r.EnvFiles) == 0,
		Profiles:       append([]string{}, union(old.Profiles, old.Inputs.Profiles)...),
	}

	var err error
	recorded.choices, err = r.selectFiles(old)
	if err != nil || recorded.choices.isDetached(r.root) {
		return nil, err
	}

	err = recorded.run(ctx, r.root)
	if err == nil && !r.hasOtherVariables(recorded) {
		return recorded, nil
	}

	live := &conversion{choices: recorded.choices, source: recorded.source}
	live.source.LookupEnv = lookupIn(old.Inputs.Shell, r.LookupEnv)
	live.source.IgnoreDotenv = false
	liveErr := live.run(ctx, r.root)

	switch {
	case err != nil: // the files may need a new variable
		return live, liveErr
	case liveErr == nil && !maps.Equal(fileTexts(live.app), fileTexts(recorded.app)):
		r.warnOfIgnored(recorded.inputs(ctx, r.root).changedVariables(live.inputs(ctx, r.root)))
	}

	return recorded, nil
}

// hasOtherVariables reports whether this shell, or an ignored .env, may have other values than a conversion used.
func (r *refresh) hasOtherVariables(c *conversion) bool {
	for name, used := range c.variables {
		if value, found := lookupIn(nil, r.LookupEnv)(name); found && (!used.IsSet || value != used.Value) {
			return true
		}
	}
	return c.source.IgnoreDotenv && c.app.HasDotenv
}

func (r *refresh) warnOfIgnored(variables []string) {
	r.warn("ignoring the local value of %s, because it would change the model for every environment; "+
		"to use it, run: %s", strings.Join(variables, ", "), command("init", r.root))
}

// selectFiles returns the choices with the files that COMPOSE_FILE selects. Like other variables, it is taken from .env
// for the lab, and otherwise from the record.
func (r *refresh) selectFiles(b baseline) (baseline, error) {
	if len(b.From) > 0 {
		return b, nil
	}

	listing := compose.Listing{Files: b.Inputs.Listed}
	followsDotenv := r.Environment == "" && isFile(filepath.Join(r.root, ".env"))
	if len(b.ShellFiles) > 0 {
		listing = compose.Listing{}
	} else if followsDotenv {
		var err error
		if listing, err = compose.ReadListing(r.root, r.shellWithoutListing); err != nil {
			return b, err
		}
	}

	b, err := b.withListing(r.root, listing)
	if err != nil {
		return b, err
	}

	live, _ := compose.OwnListing(r.root, lookupIn(nil, r.LookupEnv)) // an invalid .env selects nothing
	if len(live.Files) > 0 && !slices.Equal(live.Files, b.listed) && !slices.Equal(live.Files, b.Inputs.Sources) {
		r.warnOfIgnored([]string{compose.FileVariable})
	}

	return b, nil
}

// shellWithoutListing returns a variable of the shell, except COMPOSE_FILE.
func (r *refresh) shellWithoutListing(name string) (string, bool) {
	if name == compose.FileVariable {
		return "", false
	}
	return lookupIn(nil, r.LookupEnv)(name)
}

// convertUnrecorded converts the project of a model without recorded inputs. It returns nil for a detached model.
func (r *refresh) convertUnrecorded(ctx context.Context, old baseline) (*conversion, error) {
	listing, _ := compose.OwnListing(r.root, lookupIn(nil, r.LookupEnv)) // the conversion reports an invalid .env
	choices, err := old.withListing(r.root, listing)
	if err != nil || choices.isDetached(r.root) {
		return nil, err
	}

	c := &conversion{choices: choices}
	c.source = compose.Source{LookupEnv: r.LookupEnv, EnvFiles: r.EnvFiles, Profiles: []string{}}
	if err := c.run(ctx, r.root); err != nil {
		return nil, err
	}

	if profiles := old.formerProfiles(c.app); len(profiles) > 0 {
		c.source.Profiles = profiles
		if err := c.run(ctx, r.root); err != nil {
			return nil, err
		}
	}

	return c, nil
}

// isPlainEdit reports whether a model without recorded inputs differs from its conversion because the user has edited a
// file. Otherwise the cause may be a variable, or this version may convert the same files differently.
func (r *refresh) isPlainEdit(ctx context.Context, old baseline, c *conversion) bool {
	return len(r.editedSources(c.choices, c.app)) > 0 && !r.dependsOnThisComputer(ctx, old, c)
}

// editedSources returns the files of the project that were modified after the last conversion.
func (r *refresh) editedSources(choices baseline, app *compose.Application) []string {
	var files []string
	for _, name := range app.Sources {
		files = append(files, filepath.Join(r.root, filepath.FromSlash(name)))
	}

	return r.modifiedAfter(filepath.Join(r.model, baselineFile), append(files, choices.readFiles(r.root)...))
}

// dependsOnThisComputer reports whether another shell or another clone may convert the project differently.
func (r *refresh) dependsOnThisComputer(ctx context.Context, old baseline, c *conversion) bool {
	// The other files may be those that COMPOSE_FILE selected in a .env that is missing here.
	hasUnreadFiles := slices.ContainsFunc(compose.Variants(r.root), func(name string) bool {
		return !compose.IsDockerfile(name) && !slices.Contains(c.app.Sources, name)
	})
	mayLackListing := hasUnreadFiles && !c.app.HasDotenv && len(old.From)+len(old.ShellFiles) == 0
	if mayLackListing || !slices.Equal(old.ShellFiles, c.choices.ShellFiles) {
		return true
	}

	others := map[string]compose.Variable{}
	for name, v := range c.variables {
		if !v.IsSet && name != compose.ProjectVariable {
			others[name] = compose.Variable{Value: "7"} // valid as a count, a port, a size and a name
		}
	}

	other, err := c.choices.convert(ctx, r.root, c.withOnly(others))
	return err != nil || !maps.Equal(fileTexts(other), fileTexts(c.app))
}

// checkSources returns an error if the model would be generated from another kind of file than before, or if an
// environment would gain or lose the settings of an override file. Such a file often exists on only one computer.
func (r *refresh) checkSources(old baseline, app *compose.Application) error {
	isSameKind := old.hasGeneratedDockerfile() == (app.Language != "")
	if old.Inputs != nil && len(old.Inputs.Sources) > 0 {
		isSameKind = compose.IsYAML(old.Inputs.Sources[0]) == compose.IsYAML(app.Sources[0])
	}

	if !isSameKind {
		return i18n.Errorf("the model was not generated from %s, which now describes the project; to switch to it, "+
			"run: %s; to choose another file, add --from FILE", app.Sources[0], command("init", r.root))
	}

	if old.Inputs == nil {
		return nil
	}

	for _, name := range union(old.Inputs.Sources, app.Sources) {
		wasRead := slices.Contains(old.Inputs.Sources, name)
		switch {
		case !compose.IsOverrideFile(name) || wasRead == slices.Contains(app.Sources, name):
		case r.Environment != "" && wasRead:
			return i18n.Errorf("the model includes %s, which is missing here; restore the file, or update the model "+
				"with: %s", name, command("init", r.root))
		case r.Environment != "":
			return i18n.Errorf("the model does not include %s yet; move the file away, or update the model with: %s",
				name, command("init", r.root))
		case wasRead:
			r.warn("%s is missing, so its settings are removed from the model, for every environment", name)
		default:
			r.warn("the model now includes the settings of %s, for every environment", name)
		}
	}

	return nil
}

// nextInputs returns the inputs to record after a conversion.
func (r *refresh) nextInputs(ctx context.Context, old baseline, c *conversion) *inputs {
	in := c.inputs(ctx, r.root)
	in.Profiles = c.source.Profiles
	if old.Inputs != nil {
		in.Profiles = old.Inputs.Profiles
	}
	return in
}

// recordUnchanged handles a project whose generated files have not changed. It reports new findings, such as an
// unsupported key, and records them so that they are reported only once. It also records the inputs of an older model.
func (r *refresh) recordUnchanged(ctx context.Context, old baseline, c *conversion) {
	if old.Inputs != nil {
		findings := old.Inputs.newFindings(c.app)
		if len(findings) == 0 {
			return
		}
		r.result.Warnings = append(r.result.Warnings, findings...)
	}

	// A deployment must not modify a clean checkout only to keep a record.
	if r.DryRun || r.Environment != "" {
		return
	}

	if old.Inputs == nil {
		old.Inputs = r.nextInputs(ctx, old, c)
	}

	old.Inputs.Notes = union(old.Inputs.Notes, noteIDs(c.app))
	_ = writeOrRemove(filepath.Join(r.model, baselineFile), old.encode()) // the next call tries again
}

// draftChanges merges the newly generated files into the draft, with the packages that they need and the new baseline.
func (r *refresh) draftChanges(ctx context.Context, old baseline, c *conversion) error {
	p := &Plan{Model: r.model, App: c.app, baseline: c.choices}
	p.baseline.Inputs = r.nextInputs(ctx, old, c)
	p.planPackages(old, nil)
	p.baseline.setFiles(c.app)

	if err := p.planChanges(old.fileTexts(), fileTexts(c.app)); err != nil {
		return err
	}
	if len(p.Conflicts) > 0 {
		return &ConflictError{p.Conflicts, command("init", r.root)}
	}

	if err := r.draftFiles(p.Changes); err != nil {
		return err
	}

	r.draft.SetFile(baselineFile, p.baseline.encode())
	if err := p.draftPackages(ctx, r.draft); err != nil {
		return i18n.Errorf("add the services to %s: %w", r.model, err)
	}

	r.describeChanges(old, p)
	return nil
}

// describeChanges fills in the result for a planned update.
func (r *refresh) describeChanges(old baseline, p *Plan) {
	r.result.Warnings = slices.Concat(r.result.Warnings, p.Warnings, droppedParts(old, p.App))
	for _, s := range p.packages {
		r.warn("added the service %s, which the program now needs", s)
	}

	var variables []string
	if old.Inputs != nil {
		r.result.Warnings = append(r.result.Warnings, old.Inputs.newFindings(p.App)...)
		variables = old.Inputs.changedVariables(p.baseline.Inputs)
	}

	if len(variables) > 0 {
		r.warn("%s changed; the model stores the new value, and uses it in every environment",
			strings.Join(variables, ", "))
	}

	r.result.Changed = r.editedSources(p.baseline, p.App)
	if len(r.result.Changed) == 0 {
		r.result.Changed = p.App.Sources[:1]
	}
}

// droppedParts returns a warning for each service and each volume that the model had, and that app lacks.
func droppedParts(old baseline, app *compose.Application) (warnings []i18n.Text) {
	var now baseline
	now.setFiles(app)

	services := now.instanceNames()
	for _, name := range old.instanceNames() {
		if !slices.Contains(services, name) {
			warnings = append(warnings, i18n.Textf("the service %s is no longer part of the application", name))
		}
	}

	volumes := now.mountedVolumes()
	for _, name := range old.mountedVolumes() {
		if !slices.Contains(volumes, name) {
			warnings = append(warnings, i18n.Textf("no service mounts the volume %s any more", name))
		}
	}

	return warnings
}

// instanceNames returns the names of the generated instances inside the machines, which are those of the services.
func (b baseline) instanceNames() (names []string) {
	for _, line := range b.Files[instancesFile] {
		if name, found := strings.CutPrefix(line, "\t\tname: "); found {
			names = append(names, strings.TrimSuffix(name, ";"))
		}
	}
	return names
}
