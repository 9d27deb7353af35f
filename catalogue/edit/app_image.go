package edit

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// dockerfileOf returns the name of the generated Dockerfile of an application.
func dockerfileOf(app string) string { return path.Join("graph", app, "Dockerfile") }

// generateImage computes the Dockerfile and the recipes of a program as roboconf init does, adapts them to the
// application, and stores them in p.generated. It also replaces p.processes with the processes of the image.
func (d *Draft) generateImage(ctx context.Context, p *program) error {
	described, err := p.describeForImage()
	if err != nil {
		return err
	}

	from := compose.Source{
		Root:     p.dir,
		Model:    filepath.Join(p.modelDir, "graph", p.Name),
		Describe: func(string) (*compose.Program, error) { return described, nil },
	}

	if p.dockerfile != "" {
		from.Files = []string{p.dockerfile}
	}

	app, err := compose.ReadFrom(ctx, from, p.Name)
	if err != nil {
		return err
	}

	texts := map[string]string{}
	for _, f := range app.Files {
		texts[f.Name] = f.Text
	}

	p.generated = generatedImage{
		Format:     generatedFormat,
		Source:     p.Source,
		Start:      p.Start,
		Program:    p.Program,
		Whole:      !p.isEarlier,
		Dockerfile: splitLines(texts["Dockerfile"]),
		Recipes:    map[string][]string{},
		Services:   p.serviceVariables(),
	}

	last, err := readGenerated(d.files, p.Name) // mergeGenerated reports a damaged file
	p.generated.LabDotenv = err != nil || last.LabDotenv

	p.processes = nil
	for _, s := range app.Services {
		p.processes = append(p.processes, process{name: s.Name})
		if s.Copies == 0 {
			p.manualProcesses = append(p.manualProcesses, s.Name)
		}
		p.generated.Recipes[s.Name] = splitLines(p.adaptRecipe(texts[recipeOf(s.Component)], s, app))
	}

	d.note("%s: %s", cmp.Or(app.Language, path.Join(p.Source, app.Sources[0])), strings.Join(p.processNames(), ", "))
	d.noteFindings(p, app)
	return nil
}

// describeForImage returns the description from which the image is generated. The description lists no services,
// because AddApp binds them itself. describeForImage also records the secret variables in p.secrets and adds warnings
// to p.project. If the program has its own Dockerfile, it first replaces p.project and p.description.
func (p *program) describeForImage() (*compose.Program, error) {
	_, noStart := errors.AsType[*detect.NoStartError](p.detectErr)
	switch {
	case p.dockerfile != "" && p.Start+p.Program != "":
		return nil, i18n.Errorf("--start and --app are for a generated Dockerfile; %s names its command itself",
			p.dockerfile)
	case p.dockerfile != "":
		choices := detect.Choices{OnlyProcfile: true, EarlierModel: p.isEarlier}
		p.project = detect.NewProject(p.fsys, p.project.Files, choices)
		p.description = detect.Services(all.Languages(), p.project)
	case noStart:
		return nil, i18n.Errorf("%w; name the command with --start, or in a Procfile as web: COMMAND", p.detectErr)
	case p.detectErr != nil:
		return nil, i18n.Errorf("build an image of %s: %s", p.dir, p.rewriteInitHints(i18n.FromError(p.detectErr)))
	case p.description == nil && p.processes == nil:
		return nil, i18n.Errorf("%s has no Procfile; write one with a line such as web: python3 app.py", p.Source)
	case p.description == nil:
		return nil, i18n.Errorf("%s has no program in a known language; "+
			"write a Dockerfile there, or use --form source", p.Source)
	}

	own := *p.description
	own.Needs = nil

	for _, n := range p.description.Needs {
		if n.Schema != "" {
			p.project.Warn(detect.Place{File: n.Schema},
				"nothing creates these tables; load the file into %s once",
				n.Service)
		}

		if n.Local != nil && n.Local.At.File != "" { // a package has a random password
			p.project.Warn(n.Local.At,
				"this looks for %s on localhost, but it runs on a machine of its own; read the address from %s",
				n.Service, n.Service.URLVariable())
		}
	}

	for _, name := range slices.Sorted(maps.Keys(own.Env)) {
		if strings.HasPrefix(own.Env[name], detect.Secret) {
			// Each instance would get its own random value, so all processes import the value from the release job,
			// which has only one instance.
			p.secrets = append(p.secrets, name)
			own.Release = cmp.Or(own.Release, "true")
		}
	}

	return &compose.Program{Description: &own, Project: p.project, Dockerfile: p.dockerfile, HasAllVariables: true}, nil
}

// serviceVariables returns, for each built-in service, the environment variables from which the program reads its
// connection settings.
func (p *program) serviceVariables() map[detect.Service]map[string]string {
	variables := map[detect.Service]map[string]string{}
	for _, builtin := range catalogue.Builtin() {
		if s, err := detect.ServiceNamed(builtin.Name); err == nil {
			variables[s] = p.description.Bindings(p.project, s)
		}
	}
	return variables
}

// adaptRecipe returns the generated recipe of a process, rewritten to use the paths and component names of the
// application. The recipe publishes no port, because the load balancer does that. For the web process, adaptRecipe also
// sets p.port.
func (p *program) adaptRecipe(text string, s compose.Service, app *compose.Application) string {
	dir, _ := filepath.Rel(p.projectRoot(), p.dir) // both are absolute
	dir = strings.ReplaceAll(filepath.ToSlash(dir), "$", "$$")
	text = withKey(withoutKeys(text, image.KeyPorts, image.KeyAliases, image.KeyHostname), image.KeyBuild, dir)

	prefixes := image.Lab + image.Optional
	if p.description.KeepsDotenv || !p.generated.LabDotenv {
		prefixes = image.Optional
	}

	text = withKey(text, image.KeyEnvFiles, prefixes+path.Join(dir, ".env"))
	if p.dockerfile != "" && p.projectRoot() == p.modelDir && isWithin(p.modelDir, p.dir) {
		text = withKey(text, image.KeyBuildFiles, image.FilesProject)
	}

	var volumes []string
	for _, v := range p.description.Volumes() {
		volumes = append(volumes, kebabCase(p.Name)+"-"+v.Name+":"+v.Dir)
	}

	if volumes != nil {
		text = withKey(text, image.KeyVolumes, strings.Join(volumes, ", "))
	}
	if p.Cron[s.Name] != "" || slices.Contains(p.scheduledTasks, s.Name) {
		text = withKey(withoutKeys(text, load.KeyRestart), load.KeyJob, "true")
	}

	if s.Name == webProcess && len(s.Ports) > 0 {
		items, _ := image.ParsePorts(s.Ports[0]) // the conversion has checked it
		published, _ := model.ParsePublishedPort(items[0])
		p.port = published.Machine
		text = withKey(text, image.KeyWeb, strconv.Itoa(int(p.port)))
	}

	for _, other := range app.Services {
		variable := strings.ReplaceAll(p.component(other.Name), "-", "_")
		text = strings.ReplaceAll(text, "{{"+other.Component+"_0_", "{{"+variable+"_0_")
	}

	return text
}

// withoutKeys returns the text of a properties file without some keys.
func withoutKeys(text string, keys ...string) string {
	f := properties.Parse(text)
	for _, e := range slices.Backward(f.Entries) {
		if line := f.LineOf(e); slices.Contains(keys, e.Key) {
			text = text[:line.Start] + text[line.End:]
		}
	}
	return text
}

// rewriteInitHints returns a finding in which the suggested roboconf init commands are replaced by their roboconf add
// app equivalents.
func (p *program) rewriteInitHints(text i18n.Text) i18n.Text {
	pairs := []string{
		", which is published", "", "run roboconf init --port NUMBER", "name that with EXPOSE",
		", qui est publié", "", "lancez roboconf init --port NUMÉRO", "indiquez-le avec EXPOSE",
	}

	for _, rest := range []string{"--app", "--start", "--needs", "again", "à nouveau"} {
		pairs = append(pairs, "roboconf init "+rest, "roboconf add app "+p.Name+" "+rest)
	}

	finished := diag.Translatable(func(lang diag.Language) string { return locale.In(lang, text) })
	return finished.MapRaw(strings.NewReplacer(pairs...).Replace)
}

// noteFindings tells the user what the conversion has assumed, and what the user must do.
func (d *Draft) noteFindings(p *program, app *compose.Application) {
	for _, n := range app.Notes {
		switch {
		case n.Fate == compose.Kept || n.Fate == compose.Idle || n.Key != "":
		case n.At.File == "":
			d.note("%s", p.rewriteInitHints(n.Reason()))
		default:
			d.note("%s: %s", p.sourceLocation(detect.Place(n.At)), p.rewriteInitHints(n.Reason()))
		}
	}

	if !isWithin(gitfiles.WorkTree(p.projectRoot()), p.dir) {
		d.note("%s is outside of the project, so the first run needs: roboconf up --trust", p.Source)
	}
}

// writeImage writes the Dockerfile and the recipes of a program, and lets its processes share their secrets.
func (d *Draft) writeImage(p *program) error {
	if err := d.mergeGenerated(p.Name, p.generated); err != nil {
		return err
	}

	if err := d.syncExportedPort(p); err != nil {
		return err
	}

	for _, secret := range p.secrets {
		for _, line := range p.processes {
			c := d.graph().Component(p.component(line.name))
			property := "imports"
			entry := p.component(releaseProcess) + "." + secret
			has := slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Full() == entry })
			if line.name == releaseProcess {
				property = "exports"
				entry = "random[secret] " + secret
				has = slices.ContainsFunc(c.Exports, hasLocalName(secret))
			}

			if has {
				continue
			}

			if err := d.apply(refactor.AddEntry(d.Model(), c, property, entry)); err != nil {
				return err
			}
		}
	}

	return nil
}

// syncExportedPort updates the port that the web component exports to load balancers, so that it matches the port in
// the recipe.
func (d *Draft) syncExportedPort(p *program) error {
	c := d.graph().Component(p.component(webProcess))

	spec := d.Model().Images[p.component(webProcess)]
	if spec == nil {
		return nil
	}

	port, _, err := image.ParseWeb(spec.Values[image.KeyWeb])
	at := slices.IndexFunc(c.Exports, hasLocalName("port"))
	if err != nil || at < 0 || !c.Exports[at].Value.Set { // the user manages the port
		return nil
	}

	return d.apply([]source.Edit{{Place: c.Place(c.Exports[at].ValueSpan), With: strconv.Itoa(int(port))}}, nil)
}

// hasLocalName returns a function that reports whether a variable has a local name.
func hasLocalName(local string) func(model.Variable) bool {
	return func(v model.Variable) bool { return strings.HasSuffix("."+v.Name, "."+local) }
}
