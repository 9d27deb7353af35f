// Package detect describes the image of a project that has no Dockerfile.
//
// A Language reads the files of a Project and returns a Description. It reads no clock, network or variable, so the
// same files give the same Dockerfile. Each language is a package below this one; package all lists them.
package detect

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

// Language recognises the projects of one language.
type Language struct {
	// Name is the name of the language in messages.
	Name string
	// Manifests are patterns for the files at the root that mark such a project. The first match is shown to the user.
	Manifests []string
	// Programs are the programs in a Procfile line that belong to the language. They decide between several manifests.
	Programs []string
	// Weak is set if the manifests are only source files, which projects in other languages may have too.
	Weak bool
	// Matches, unless it is nil, is a further condition for a project that has one of the manifests. Unless Weak is set,
	// it may only look at the names of files.
	Matches func(p *Project) bool
	// Tools is the language's table of migration tools, workers and schedulers; see Project.UseTools.
	Tools []Tool
	// Describe reads a project. It reports what is wrong with Project.Fail, and may then return nil.
	Describe func(p *Project) *Description
}

// Description says how a project is built and started.
type Description struct {
	// Summary lists the language with its version, then the tools and the framework: "Python 3.13", "uv", "Django".
	Summary []string
	// Stages are the stages of the Dockerfile. The last stage is the image: its folder is AppDir, and its user is
	// AppUser.
	Stages []Stage
	// Installs reports whether the build installs libraries or compiles, so that the source alone would not run.
	Installs bool
	// KeepsDotenv is set if the .env that git sees is part of the source, and not the settings of one developer.
	KeepsDotenv bool

	// Start is the shell command that starts the program, with $PORT for its port, or "" if it is not known. A Procfile
	// or the user's choice replaces it.
	Start string
	// Worker is set if the program serves no HTTP.
	Worker bool
	// HasPages is set for static pages, and for the JavaScript frameworks that render pages.
	HasPages bool
	// PagesDir is the folder of the static pages, or "" for any other program. The build may create it.
	PagesDir string
	// Port is the port in PORT. It defaults to DefaultPort.
	Port uint16
	// PortIsAddress is set if the program expects a colon before that port.
	PortIsAddress bool
	// Host is the host name under which the program answers, if it refuses 127.0.0.1.
	Host string
	// Release is a command that runs to completion before the program starts, such as a migration. The release line of
	// a Procfile replaces it.
	Release string
	// Setup is a command that creates the tables, and may delete their rows. It only runs for a new SQLite database.
	Setup string
	// Workers lists the workers, schedulers and WebSocket servers that run beside the program, in its image.
	Workers []Process
	// KeepsWeb is set if the project's own image runs its command as the web process, beside the workers of a Procfile.
	KeepsWeb bool
	// SkipsEntrypoint is set if the entry point of the project's own image does not suit Release and Workers.
	SkipsEntrypoint bool
	// Env holds variables for all processes that are not part of the image. The user's own values take precedence. See
	// Secret.
	Env map[string]string
	// Address holds the variables that depend on how visitors reach the application. Their values have tags such as
	// PublicURL. They override .env, which has the addresses of a developer's computer.
	Address map[string]string
	// Files holds files that are written into the container before the program starts, by their absolute path.
	Files map[string]string
	// Folders lists the folders of a program that is only a part of the project: its own, then those of its libraries.
	Folders []string
	// Public lists the public variables that the code reads, see image.IsPublic.
	Public []Variable
	// Missing lists the variables that the program needs, and for which no value can be made up.
	Missing []Variable

	// Development describes the development server and the tests.
	Development Development

	// Needs lists the services that the program's drivers suggest.
	Needs []Need
	// LegacyMongoDB is set if the program's driver sends OP_QUERY, which MongoDB has refused since 5.1.
	LegacyMongoDB bool
	// Variables holds the variables that the framework reads for a service, besides or in place of the usual variables.
	// Their values contain the placeholders of Service.
	Variables map[Service]map[string]string
	// Data lists the files and folders in which the program keeps data. Folders have a trailing slash. They all move to
	// a volume.
	Data []string

	buildVariables  Step // replaces BuildVariables
	alternatives    []Need
	debian          debian.Release
	existingVolumes map[string]string // see Choices.Volumes

	stack *Stack
	// migration and seed are the processes of the tools that apply, or nil. The migration may be unable to run.
	migration, seed *Process
	migratesItself  bool
	// generated is how a project with its own Dockerfile would be built without it, and ownDir is the working
	// directory of its image.
	generated *Description
	ownDir    string
}

// PortValue returns the value of the variable PORT.
func (d *Description) PortValue() string {
	if d.PortIsAddress {
		return ":" + strconv.Itoa(int(d.Port))
	}
	return strconv.Itoa(int(d.Port))
}

// DefaultPort is the port of a program whose language has no usual one.
const DefaultPort = 8080

// Choices are the user's decisions about a project.
type Choices struct {
	// Manifest is the file that selects the language. If it is "", a manifest is searched for.
	Manifest string
	// App names one of several programs, see Project.ChooseApp.
	App string
	// Start is the command of the web process.
	Start string
	// Keep lists additional files and folders with data; see Description.Data.
	Keep []string
	// Port replaces the port of the description.
	Port uint16
	// Needs replaces the proposed services, unless it is nil.
	Needs []Service
	// Local holds what the code previously expected of its servers. It still applies, because these servers have the
	// data.
	Local map[Service]Local
	// Debian is the release of plain images and of fallbacks.
	Debian debian.Release
	// Volumes holds the volume names of an existing model, keyed by their folder in the container. These names are
	// kept.
	Volumes map[string]string
	// OuterSample holds the settings that the root of a repository suggests for its parts; see Project.Sample.
	OuterSample []Setting
	// Shared holds the files of the repository that belong to no part, or is nil. A part that has no way to create its
	// tables looks for SQL files there.
	Shared *Project
	// IsPart is set if the project is one of the parts of a repository.
	IsPart bool
	// EarlierModel is set for a model that version 0.4 or older created. It keeps its meaning, so what a new model
	// would gain, such as a worker, is only a finding.
	EarlierModel bool
	// OnlyProcfile is set if the user names all workers in a Procfile, as for roboconf add app.
	OnlyProcfile bool
}

// ErrNoProgram is the error for a folder that no language recognises.
var ErrNoProgram = i18n.Errorf("no program was found")

// NoStartError is the error for a project that has a language, but no known command.
type NoStartError struct{ Language, Manifest string }

func (e *NoStartError) Error() string { return e.Words().String() }

// Words returns the text of the error.
func (e *NoStartError) Words() i18n.Text {
	return i18n.Textf("found a %s project (%s), but not the command that starts it", e.Language, e.Manifest)
}

// Describe returns the description of a project, made by the first language that matches it.
func Describe(languages []Language, p *Project) (*Description, error) {
	l, err := p.chooseLanguage(languages)
	if err != nil {
		return nil, err
	}

	p.keepsWeb = p.listsOnlyWorkers(l)
	d := l.Describe(p)

	if p.err != nil {
		return nil, p.err
	}
	if p.App != "" && p.Apps == nil {
		return nil, i18n.Errorf("--app %s: this %s project has only one program; leave it out", p.App, l.Name)
	}

	p.applyProcfile(d)

	if d.Start == "" && !p.hasWorkers() {
		return nil, &NoStartError{l.Name, p.Manifest}
	}

	d.Port = cmp.Or(p.Port, d.Port, DefaultPort)
	d.debian = p.Debian
	p.findSecrets(d)
	p.readAppJSON(d)
	p.adaptToProxy(d)
	p.readAptfile(d)
	p.avoidRetiredDebian(d)
	p.provideDotenv(d)
	p.findData(d)
	d.existingVolumes = p.Choices.Volumes
	p.warnOfSharedVolumes(d)

	hasDriver := d.needsSQL()
	p.finalizeNeeds(d)
	p.finalizeRelease(d, hasDriver)
	p.finalizeWorkers(d)

	p.completeVariables(d)
	p.finalizeDevelopment(d)

	if p.err == nil {
		_, p.err = d.Dockerfile()
	}

	return d, p.err
}

// chooseLanguage returns the language of a project, and sets p.Manifest.
func (p *Project) chooseLanguage(languages []Language) (Language, error) {
	type match struct {
		Language
		manifest string
	}

	var found []match
	for _, l := range languages {
		for _, pattern := range l.Manifests {
			if chosen, _ := path.Match(pattern, p.Manifest); chosen && p.Has(p.Manifest) && p.Manifest != procfile {
				return l, p.err
			}
		}

		if names := p.Glob(l.Manifests...); len(names) > 0 && (l.Matches == nil || l.Matches(p)) {
			found = append(found, match{l, names[0]})
		}
	}

	switch {
	case p.err != nil:
		return Language{}, p.err
	case p.Manifest != "" && !p.Has(p.Manifest):
		return Language{}, i18n.Errorf("%s does not exist, or git ignores it", p.Manifest)
	case p.Manifest != "" && p.Manifest != procfile:
		return Language{}, i18n.Errorf("%s is not a Compose file, Dockerfile, Procfile or manifest of a known language",
			p.Manifest)
	case len(found) == 0:
		return Language{}, ErrNoProgram
	}

	words := strings.Fields(cmp.Or(p.Start, p.Processes[WebProcess], p.Text(procfile)))
	index := max(0, slices.IndexFunc(found, func(m match) bool {
		return slices.ContainsFunc(words, func(word string) bool {
			return slices.Contains(m.Programs, path.Base(word))
		})
	}))

	p.Manifest = found[index].manifest

	for _, other := range found {
		switch {
		case other.Name == found[index].Name || other.Weak:
		case other.manifest == "package.json" && p.hasOwnPages():
			p.Warn(Place{File: other.manifest}, "these pages are not built or served, because their folder also has a %s "+
				"program; move them into a folder such as frontend, and run: roboconf init --reset", found[index].Name)
		default:
			p.Note(Place{File: other.manifest}, "it is not built, because this is taken for a %s project; "+
				"if it is %s: roboconf init --from %s", found[index].Name, other.Name, other.manifest)
		}
	}

	return found[index].Language, nil
}

// hasOwnPages reports whether package.json builds a front end of its own, rather than the assets of a server.
func (p *Project) hasOwnPages() bool {
	manifest := p.Code("package.json")
	isVite := p.Has("index.html") && strings.Contains(manifest, `"vite"`)

	return isVite || (p.Has("public/index.html") && strings.Contains(manifest, `"react-scripts"`))
}
