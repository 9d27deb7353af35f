package build

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/online"
	"github.com/roboconf/workbench/runtime/build/mirrors"
)

// StepPrefix, followed by a key, is the name of the image of a dockerfile.Checkpoint. Such images only come from kits.
const StepPrefix = "roboconf/step:"

// variesWithProject reports whether an image name in the Dockerfile is not a fixed image: it is an additional build
// context, the image of a component, or not a valid name.
func (j *job) variesWithProject(name string) bool {
	return j.Contexts[name] != "" || docker.CheckName(name) != nil || j.project.builderOf(name) != ""
}

// findCheckpoints returns the checkpoints of the Dockerfile for the current files of the context.
func (j *job) findCheckpoints(ctx context.Context) (*dockerfile.Steps, error) {
	in := dockerfile.Inputs{Platform: j.Platform, Varies: j.variesWithProject}
	add := func(name string, kind fs.FileMode) {
		sum := sync.OnceValue(func() string { return fileChecksum(filepath.Join(j.Context, name)) })
		if kind&^fs.ModeSymlink == 0 {
			in.Files = append(in.Files, dockerfile.Input{Name: name, Link: kind != 0, Sum: sum})
		}
	}

	if j.useGitFiles {
		files, err := j.project.gitQuery(j.Build).Files(ctx)
		if err != nil {
			return nil, err
		}

		for _, f := range files {
			add(f.Name, f.Info.Mode().Type())
		}
	} else if files, err := dockerfile.Open(j.Context, j.Dockerfile, j.Hidden...); err != nil {
		return nil, err
	} else if err := files.Walk(".", func(name string, d fs.DirEntry) error {
		add(name, d.Type())
		return ctx.Err()
	}); err != nil {
		return nil, err
	}

	slices.SortFunc(in.Files, func(a, b dockerfile.Input) int { return strings.Compare(a.Name, b.Name) })
	o := dockerfile.Settings{
		Target:        j.Target,
		Args:          j.Args,
		InstallBuilds: slices.ContainsFunc(in.Files, j.makesInstallReadSource),
	}
	return dockerfile.NewSteps(j.Text, o, in), nil
}

var (
	// localInputPattern matches npm's preinstall hook, and packages that pip or npm take from the project.
	localInputPattern = regexp.MustCompile(`(?m)"preinstall"\s*:|"file:|^(-f|--find-links)\b|^\.\.?/|^[\w./-]+\.(whl|tar\.gz)`)
	// requirementsIncludePattern matches a line that includes another requirements file ("Requirements File Format" in
	// the manual of pip).
	requirementsIncludePattern = regexp.MustCompile(`(?m)^(?:-[rc]|--requirement|--constraint)[ =]*(\S+)`)
)

// makesInstallReadSource reports whether a manifest makes the installation of dependencies read more than manifests.
func (j *job) makesInstallReadSource(f dockerfile.Input) bool {
	if !dockerfile.IsManifest(f.Name) {
		return false
	}

	file := filepath.Join(j.Context, f.Name)
	// A file that cannot be read has no checksum either.
	text, _ := readFile(file)
	unknown := func(found []string) bool { return !dockerfile.IsManifest(path.Join(path.Dir(f.Name), found[1])) }

	return installMayReadSource(filepath.Dir(file)) || localInputPattern.Match(text) ||
		slices.ContainsFunc(requirementsIncludePattern.FindAllStringSubmatch(string(text), -1), unknown)
}

// fileChecksum returns a checksum of a file that depends neither on the user's umask nor on the white space in common
// manifests. It returns "" if the file cannot be read.
func fileChecksum(name string) string {
	if target, err := os.Readlink(name); err == nil {
		return "link " + target
	}

	f, err := os.Open(name)
	if err != nil {
		return ""
	}
	defer f.Close()

	h := sha256.New()
	info, err := f.Stat()

	write := io.Copy
	if requirementsNamePattern.MatchString(filepath.ToSlash(name)) {
		write = copyRequirements
	} else if base := filepath.Base(name); base == "package.json" || base == "package-lock.json" {
		write = copyJSON
	}

	if _, unread := write(h, f); err != nil || unread != nil {
		return ""
	}

	return fmt.Sprintf("%x %o", h.Sum(nil), info.Mode()&0o100)
}

var requirementsNamePattern = regexp.MustCompile(`(requirements/?|/constraints)[^/]*\.(txt|in)$`)

// copyRequirements copies a requirements file of pip with uniform line endings. It drops blank lines, unless they end a
// continued line ("Requirements File Format" in the manual of pip).
func copyRequirements(to io.Writer, from io.Reader) (int64, error) {
	text, err := io.ReadAll(from)
	if err != nil {
		return 0, err
	}

	var kept bytes.Buffer
	for line := range strings.Lines(string(text)) {
		if strings.TrimSpace(line) != "" || bytes.HasSuffix(kept.Bytes(), []byte("\\\n")) {
			kept.WriteString(strings.TrimRight(line, "\r\n") + "\n")
		}
	}

	return kept.WriteTo(to)
}

// copyJSON copies JSON without the white space between its tokens. It copies any other text unchanged.
func copyJSON(to io.Writer, from io.Reader) (int64, error) {
	text, err := io.ReadAll(from)
	if err != nil {
		return 0, err
	}

	var compact bytes.Buffer
	if json.Compact(&compact, text) == nil {
		text = compact.Bytes()
	}

	return bytes.NewReader(text).WriteTo(to)
}

// stepImage returns the name of the image for a checkpoint key, or "" if the engine lacks it. It ignores engine errors,
// because the build reports them.
func (j *job) stepImage(ctx context.Context, key string) string {
	if id, _ := j.engine.Find(ctx, StepPrefix+key, ""); id == "" {
		return ""
	}
	return StepPrefix + key
}

// resumeFromKit rewrites j.Text to start from the images of a kit, if a kit has provided one of its bases. While the
// network is available, only a lab does that, and only where the cache of a builder would give the same result.
func (j *job) resumeFromKit(ctx context.Context) {
	if !slices.ContainsFunc(dockerfile.Bases(j.Text, j.Args), func(b dockerfile.Base) bool {
		return j.stepImage(ctx, dockerfile.BaseKey(b.Image, j.Platform)) != ""
	}) {
		return
	}

	steps, err := j.findCheckpoints(ctx)
	// The builder reports the unreadable file if it needs it.
	if err != nil {
		return
	}

	r := j.rewriteForKits(ctx, steps)
	j.isOffline = sync.OnceValue(func() bool {
		return j.project.Online != nil &&
			!j.project.Online(ctx, j.downloadServers(ctx))
	})
	if r.Text != j.Text &&
		(r.Inexact || (j.project.Environment != "" && j.project.Environment != labCompilerEnvironment)) {
		if !j.isOffline() {
			return
		}
		note := i18n.Textf("%s has the dependencies of a kit, because no mirror answers", j.label)
		j.notes = append(j.notes, note.String())
	}

	if r.Text != j.Text {
		j.noteFallbacksOfKit(ctx, steps)
	}

	j.Text = r.Text
	j.remainingSteps = r.Left
}

// noteFallbacksOfKit adds a note for each base that the kit replaces with a fallback, because its creator could not
// pull the base.
func (j *job) noteFallbacksOfKit(ctx context.Context, steps *dockerfile.Steps) {
	for _, b := range j.imagesToPull(steps) {
		// The kit may lack this base.
		ofKit, _ := j.engine.ConfigFor(ctx, StepPrefix+dockerfile.BaseKey(b.Image, j.Platform), "")
		if b.Fallback != nil && ofKit.Fallback != "" {
			j.noteFallback(ofKit.Fallback, b)
		}
	}
}

// rewriteForKits returns the Dockerfile rewritten to use every image that kits have for it. It takes either all bases
// from kits or none, because one stage runs what another has built.
func (j *job) rewriteForKits(ctx context.Context, steps *dockerfile.Steps) dockerfile.Resumed {
	r := steps.Resume(func(key string) string { return j.stepImage(ctx, key) })
	others := map[string]string{}
	needed := r.Text != j.Text
	for _, b := range j.imagesToPull(steps) {
		name := StepPrefix + dockerfile.BaseKey(b.Image, j.Platform)
		ofKit, _ := j.engine.Find(ctx, name, "")
		if own, _ := j.engine.Find(ctx, b.Image, j.Platform); ofKit != "" && own != ofKit {
			others[b.Image] = name
			r.Inexact = true
			needed = needed || own == ""
		}
	}

	if needed {
		r.Text = dockerfile.RenameImages(r.Text, j.Args, func(image string) string { return others[image] })
	}

	return r
}

// defaultDownloadServers lists the servers that builds download from, unless the user has mirrors.
const defaultDownloadServers = "https://pypi.org https://registry.npmjs.org https://repo.maven.apache.org http://deb.debian.org"

// mirrorSettingPattern matches a line that selects another download server.
var mirrorSettingPattern = regexp.MustCompile(`(?im)^[^#\n]*(index.url|registry|(https?_|go)proxy|mirror)[= "']+\w+://\S+`)

// noRetries turns off download retries, which saves a minute for npm and seconds for pip (npm-config(7);
// "Configuration" in the manual of pip).
const noRetries = "export PIP_RETRIES=0 npm_config_fetch_retries=0 UV_HTTP_RETRIES=0; "

// downloadServers returns the servers that the build downloads from. Whether they answer shows whether there is a
// network.
func (j *job) downloadServers(ctx context.Context) []string {
	settings := mirrorSettingPattern.FindAllString(j.Text, -1)
	for name, value := range j.Args {
		settings = append(settings, mirrorSettingPattern.FindString(name+"="+value))
	}

	// addMirrors reports the errors.
	if s, _ := mirrors.Read(ctx, j.project.Mirrors, j.Context); s != nil {
		settings = append(settings, s.Servers...)
	}

	if own := online.Servers(settings...); len(own) > 0 {
		return own
	}

	return online.Servers(defaultDownloadServers)
}

// runBuilder runs the builder, and returns the ID of the image. If a build from a kit has steps left and there is no
// network, each download is still tried once. The engine may reach more than this process, because it can have a proxy
// or be on another host.
func (j *job) runBuilder(ctx context.Context, b docker.Build) (string, error) {
	if strings.Contains(b.Text, StepPrefix) {
		j.progress("using the images of a kit, until roboconf kit remove")
	}

	if len(j.remainingSteps) == 0 || !j.isOffline() {
		return j.engine.Build(ctx, b, j.tags, j.output)
	}

	if at := slices.IndexFunc(j.remainingSteps, func(l dockerfile.Left) bool { return l.Downloads }); at >= 0 {
		j.progress(j.offlineHint(j.remainingSteps[at].Line))
	}

	b.Text, _ = dockerfile.PrefixRuns(b.Text, "", noRetries)
	b.Replace = append([]string{noRetries, ""}, b.Replace...)

	id, err := j.engine.Build(ctx, b, j.tags, j.output)
	if failed, ok := errors.AsType[*docker.BuildError](err); ok {
		j.hints = append(j.hints, j.offlineHint(failed.Line))
	}

	return id, err
}

// offlineHint returns the message that explains why the step at a line may fail without a network.
func (j *job) offlineHint(line int) i18n.Text {
	at := slices.IndexFunc(j.remainingSteps, func(l dockerfile.Left) bool { return l.Line == line && l.Downloads })
	if at < 0 {
		return "there is no network, so a build cannot download what the kit lacks"
	}
	return i18n.Textf("there is no network, and the kit lacks these dependencies; undo your change of %s, "+
		"or connect to a network; for the original, use roboconf kit load FILE --into DIR, or r in an exercise",
		cmp.Or(strings.Join(j.remainingSteps[at].Manifests, ", "), j.project.displayPath(j.Dockerfile)))
}
