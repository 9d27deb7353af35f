package edit

import (
	"cmp"
	"path"
	"regexp"
	"slices"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/properties"
)

// Form says how a program gets onto its machines.
type Form string

const (
	// SourceForm copies the source, and runs its Procfile with Debian's packages. It works on any machine.
	SourceForm Form = "source"
	// ImageForm builds an image with the dependencies of the program. It needs containers.
	ImageForm Form = "image"
)

// baseProperty returns the property that the base component of a program's processes has in this form.
func (f Form) baseProperty() (property, value string) {
	if f == ImageForm {
		return "installer", "script"
	}
	return "extends", "App"
}

// formOf returns the form of a component that AddApp has declared, or "" for any other component.
func (d *Draft) formOf(name string) Form {
	switch c := d.graph().Component(name); {
	case c != nil && c.Extends.Name == "App":
		return SourceForm
	case c != nil && d.files.exists(GeneratedFile(name)):
		return ImageForm
	}
	return ""
}

// libraryPackage matches the Debian packages of language libraries, following their maintainers' naming policies, and
// the packages of a compiler. Other entries of an Aptfile do not provide a program's dependencies.
var libraryPackage = regexp.MustCompile(`^(python3|node|ruby|php[\d.]*)-|^lib.*-(java|perl)$|` +
	`^(golang|rails|gunicorn|uvicorn|celery)`)

// userSuppliesDependencies reports whether the user provides the dependencies of a program in the source form, through
// extra packages, a build script, or libraries in the Aptfile.
func (p *program) userSuppliesDependencies() bool {
	return len(p.Packages) > 0 || p.buildScript() != "" ||
		slices.ContainsFunc(p.aptPackages(), libraryPackage.MatchString)
}

// lacksDependencies reports whether the program needs more than the Debian packages that its files and commands
// suggest.
func (p *program) lacksDependencies() bool {
	if p.description == nil || !p.description.Installs {
		return false
	}

	unknown := func(line process) bool { return len(packagesFor(line.command)) == 0 }
	if findLanguageManifest(p.fsys, false) != "" || slices.ContainsFunc(p.processes, unknown) {
		return true
	}

	// Debian has packages for the commands of the Procfile, such as gunicorn, so only the imports in the Python code
	// matter.
	code := slices.DeleteFunc(slices.Clone(p.project.Files), func(name string) bool { return path.Ext(name) != ".py" })
	alone, err := detect.Describe(all.Languages(), detect.NewProject(p.fsys, code, detect.Choices{Start: "true"}))
	return err == nil && alone.Installs
}

// chooseForm returns the form that the user chose, or else the form that the program already has. For a new program it
// prefers the source form wherever that works, because the source form also runs on plain hosts.
func (p *program) chooseForm() Form {
	switch {
	case p.Form != "" || p.previousForm != "":
		return cmp.Or(p.Form, p.previousForm)
	case len(p.Packages) > 0:
		return SourceForm
	case !p.hasFile(procfile) || p.Start != "" || p.Program != "":
		return ImageForm
	case p.userSuppliesDependencies():
		return SourceForm
	case p.lacksDependencies() || p.detectErr != nil || (p.dockerfile != "" && len(p.runtimePackages()) == 0):
		return ImageForm
	}

	return SourceForm
}

// checkForm returns an error if the form is unknown, or if an option was given that the form does not support.
func (p *program) checkForm() error {
	switch {
	case p.Form != SourceForm && p.Form != ImageForm:
		return i18n.Errorf("there is no form %s; choose %s or %s", p.Form, SourceForm, ImageForm)
	case p.Form == ImageForm && len(p.Packages) > 0:
		return i18n.Errorf("an image gets Debian packages from its Dockerfile; " +
			"list them in an Aptfile, or use --form source")
	case p.Form == SourceForm && p.Start+p.Program != "":
		return i18n.Errorf("the source form runs the lines of its Procfile; " +
			"write the command there, or use --form image")
	}

	return nil
}

// noteForm adds a note that explains the limits of the program's form, and how to switch to the other form.
func (d *Draft) noteForm(p *program) {
	switch {
	case p.Form == ImageForm && p.previousForm != ImageForm:
		d.note("%s is built as an image, so it needs containers. For hosts and clouds, "+
			"name its libraries in an Aptfile, and run: roboconf add app %[1]s --form source", p.Name)
	case p.Form == SourceForm && p.lacksDependencies() && !p.userSuppliesDependencies() &&
		!slices.ContainsFunc(d.declaredPackages(p.Name), func(name string) bool {
			return !slices.Contains(p.runtimePackages(), name) && libraryPackage.MatchString(name)
		}):
		d.note("nothing installs what %s needs: name Debian packages with --packages, or build an image with: "+
			"roboconf add app %s --form image", path.Join(p.Source, p.project.Manifest), p.Name)
	case p.Form == SourceForm && p.previousForm != SourceForm:
		file := p.project.First(".python-version", ".nvmrc", ".node-version", ".ruby-version", "runtime.txt")
		if file != "" {
			d.note("%s is not followed, because the machines get Debian's version; --form image follows it",
				path.Join(p.Source, file))
		}
	}
}

// switchForm removes the processes of a program whose form changes, and updates its base component. It stores the
// number of web processes and the schedules in p, so that they are recreated. The bindings are kept. If the form is
// unchanged, switchForm does nothing.
func (d *Draft) switchForm(p *program) error {
	if p.previousForm == "" || p.previousForm == p.Form {
		return nil
	}

	d.caution("%s gets the form %s: its processes and their machines are written anew, without your edits and "+
		"without the files that they have written", p.Name, p.Form)

	if p.hasProcess(webProcess) {
		p.Count = cmp.Or(p.Count, len(d.instancesOf(p.component(webProcess))))
	}

	for name, component := range d.processesOf(p.Name) {
		_, _, job := taskFiles(p.Name, name)
		if times := properties.Parse(d.text(job)).Value("cron"); times != "" && p.hasProcess(name) {
			p.Cron[name] = cmp.Or(p.Cron[name], times)
		}

		if err := d.removeProcess(p.Name, name, component); err != nil {
			return err
		}
	}

	for _, file := range []string{recipeOf(p.Name), dockerfileOf(p.Name), GeneratedFile(p.Name)} {
		d.files.remove(file)
	}

	d.loaded = nil

	if err := d.removeChildren([]string{p.Name}); err != nil {
		return err
	}

	property, value := p.Form.baseProperty()
	err := d.apply(refactor.AddEntry(d.Model(), d.graph().Component(p.Name), property, value))
	property, value = p.previousForm.baseProperty()
	if err == nil {
		err = d.apply(refactor.RemoveEntries(d.Model(), d.graph().Component(p.Name), property, []string{value}))
	}

	return err
}
