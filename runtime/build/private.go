package build

import (
	"context"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// imagesMayLeave reports whether the images may leave this computer, because they are built for an environment or on
// another host.
func (p *project) imagesMayLeave(e Engine) bool {
	return p.Environment != "" || (e != nil && isRemoteEngine(e.Host()))
}

// isRemoteEngine reports whether the address of an engine names another computer.
func isRemoteEngine(host string) bool {
	address, err := url.Parse(host)
	if err != nil || address.Hostname() == "" {
		return false
	}

	isLoopback := address.Hostname() == "localhost" || net.ParseIP(address.Hostname()).IsLoopback()
	return address.Scheme == "ssh" || !isLoopback
}

// withholdPrivateFiles hides from all builds the files that must not leave this computer in an image. A lab on this
// computer does not call it, and so builds from the same files as Docker.
func (p *project) withholdPrivateFiles(ctx context.Context) error {
	p.withholdsFiles = true

	for _, c := range p.sortedComponents() {
		if c.build == nil || !filepath.IsAbs(c.build.Context) {
			continue
		}

		files, err := c.privateFiles(ctx)
		if err != nil {
			return i18n.Errorf("%s: build %s: %w", c.keyPosition(image.KeyBuild), c.name, err)
		}

		c.withheldFiles = files
		c.build.Hidden = slices.Concat(c.build.Hidden, files)
		for _, file := range files {
			c.noteEnvFile(file, func(f *template.EnvFile) { f.HiddenFrom = c.name })
			c.noteLostPublicVariables(file)
		}
	}

	return nil
}

// privateFiles returns the files that the component's build would take, that git does not track, and that hold secrets
// or the lab's settings.
func (c *component) privateFiles(ctx context.Context) (private []string, err error) {
	b := c.build
	if c.options.useGitFiles {
		files, err := c.gitQuery(*b).Files(ctx)
		for _, f := range files {
			if file := filepath.Join(b.Context, f.Name); !f.Tracked && holdsSecrets(file) {
				private = append(private, file)
			}
		}
		return private, err
	}

	files, err := dockerfile.Open(b.Context, b.Dockerfile, b.Hidden...)
	if err != nil {
		return nil, err
	}

	labFiles := c.labFilesOf(c.spec)
	err = files.Walk(".", func(name string, d fs.DirEntry) error {
		if d.IsDir() && (slices.Contains(installedFolders, d.Name()) || !isReadable(filepath.Join(b.Context, name))) {
			return fs.SkipDir
		}

		file := filepath.Join(b.Context, name)
		isLabFile := slices.Contains(labFiles, file)
		isPrivate := !d.IsDir() && (holdsSecrets(file) || (isLabFile && !c.needsEnvFile(files, file)))
		if isPrivate && !isIncludedByName(files, name) && mayRead(files, name) && !isTracked(ctx, file) {
			private = append(private, file)
		}

		return ctx.Err()
	})

	return private, err
}

// isReadable reports whether a folder can be listed. If it cannot, the builder gets none of its files either.
func isReadable(dir string) bool {
	f, err := os.Open(dir)
	return err == nil && f.Close() == nil
}

// installedFolders hold what tools have downloaded. They are large, and have no settings of the user.
var installedFolders = []string{".git", "node_modules", ".venv", "site-packages"}

// isIncludedByName reports whether the ignore file has a line !NAME, by which the user asks for that very file.
func isIncludedByName(files *dockerfile.Context, name string) bool {
	return slices.ContainsFunc(strings.Fields(files.Ignore), func(line string) bool {
		pattern, isException := strings.CutPrefix(line, "!")
		return isException && path.Join(".", pattern) == name
	})
}

// mayRead reports whether the Dockerfile copies a file, or may get it through a mount.
func mayRead(files *dockerfile.Context, name string) bool {
	return dockerfile.Parse(files.Text).Copies(name) || strings.Contains(files.Text, "type=bind")
}

func isTracked(ctx context.Context, file string) bool {
	return len(listedByGit(ctx, filepath.Dir(file), "--", filepath.Base(file))) > 0
}

var (
	envFilePattern    = regexp.MustCompile(`^\.env($|[._-])|\.env$|^\.(envrc|flaskenv|dev\.vars)$`)
	sampleFilePattern = regexp.MustCompile(`example|sample|template|\.dist$|\.[cm]?[jt]s$`)
	// loginPattern matches a token or a password in the settings of a package manager, but no variable in its place.
	loginPattern = regexp.MustCompile(`(?im)^[^#;\n]*(_auth(Token)?|npmAuth(Token|Ident)|password)"?[ \t]*[=: ][ \t]*"?[^\s"$=]|` +
		`://[^/\s$]+:[^/\s$]+@`)
	loginFiles = []string{".npmrc", ".yarnrc", ".yarnrc.yml", ".netrc", ".pypirc", "pip.conf", ".git-credentials"}
)

// holdsSecrets reports whether a file is an env file with a secret, or has the login of a package manager.
func holdsSecrets(file string) bool {
	name := filepath.Base(file)
	if slices.Contains(loginFiles, name) {
		text, _ := readText(file) // The builder cannot read it either.
		return loginPattern.MatchString(text)
	}

	if !envFilePattern.MatchString(name) || sampleFilePattern.MatchString(name) {
		return false
	}

	// Each line is judged alone, so that a mistake in the file hides no secret.
	text, _ := readText(file)
	for line := range strings.Lines(text) {
		variable, value, _ := strings.Cut(strings.TrimLeft(line, "# \t"), "=")
		variable = strings.TrimSpace(strings.TrimPrefix(variable, "export "))
		if !image.IsPublic(variable) && secret.IsLikely(variable, strings.Trim(value, " \t\r\n\"'")) {
			return true
		}
	}

	return false
}

var (
	commentLinePattern = regexp.MustCompile(`(?m)^\s*#.*`)
	// strictLoaderPattern matches the libraries whose usual call fails if the env file is missing.
	strictLoaderPattern = regexp.MustCompile(`joho/godotenv|symfony/dotenv|vlucas/phpdotenv`)
)

// needsEnvFile reports whether a build or its program seems to need an env file itself, not only its values.
func (c *component) needsEnvFile(files *dockerfile.Context, file string) bool {
	texts := []string{files.Text, c.spec.Values[image.KeyCommand], c.spec.Values[image.KeyEntrypoint]}
	for _, name := range c.keySuffixes(image.KeyBuildArg) {
		texts = append(texts, c.spec.Values[image.KeyBuildArg+name])
	}

	for line := range strings.Lines(files.Ignore) {
		if strings.HasPrefix(strings.TrimSpace(line), "!") {
			texts = append(texts, line)
		}
	}

	readers := []string{"package.json", "go.mod"}
	// Laravel names the file, but runs without it.
	if _, err := os.Stat(filepath.Join(files.Dir, "artisan")); err != nil {
		readers = append(readers, "composer.json")
	}

	scripts, _ := fs.Glob(os.DirFS(files.Dir), "*.sh") // The pattern is valid.
	commands := strings.Join(texts, "\n")
	scripts = slices.DeleteFunc(scripts, func(name string) bool { return !strings.Contains(commands, name) })
	for _, name := range append(readers, scripts...) {
		text, _ := readText(filepath.Join(files.Dir, name)) // Most of these files are missing.
		texts = append(texts, text)
	}

	all := commentLinePattern.ReplaceAllString(strings.Join(texts, "\n"), "")
	named, _ := regexp.MatchString(`(^|\W)`+regexp.QuoteMeta(filepath.Base(file))+`($|[^\w.-])`, all)
	values, _ := readText(file)

	return named || strictLoaderPattern.MatchString(all) ||
		(readNpmScripts(files.Dir)["build"] != "" && image.PublicAssignment.MatchString(values))
}
