package detect

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/image"
)

// Every image has the project in AppDir, and runs as AppUser.
const (
	AppDir  = "/app"
	AppUser = "app"
)

// Stage is a stage of a Dockerfile.
type Stage struct {
	// From is an official image that is based on Debian or Ubuntu, or the Name of an earlier stage.
	From, Name string
	// Fallback lists the Debian packages that replace the image where no registry is reachable, the runtime first. It
	// is empty but not nil for plain Debian, and nil if From is an earlier stage.
	Fallback []string
	Steps    []Step
}

// Step is zero or more instructions. The functions that return a Step quote texts from the project, so that they cannot
// become syntax.
type Step struct {
	lines []string
	// packages is set if the step is a result of Apt.
	packages []string
}

func instruction(format string, args ...any) Step {
	return Step{lines: []string{fmt.Sprintf(format, args...)}}
}

// Steps joins steps.
func Steps(steps ...Step) (all Step) {
	for _, s := range steps {
		all.lines = append(all.lines, s.lines...)
	}
	return all
}

// If returns the steps if condition is true, and an empty step otherwise.
func If(condition bool, steps ...Step) Step {
	if !condition {
		return Step{}
	}
	return Steps(steps...)
}

// Line formats a shell command line. Each %s in the format takes one word, which is quoted. The format must contain no
// text from the project.
func Line(format string, words ...string) string {
	var line strings.Builder
	for _, word := range words {
		var before string
		before, format, _ = strings.Cut(format, "%s")
		line.WriteString(before + shellword.Join(word))
	}
	return line.String() + format
}

// Run runs shell command lines one after the other. Texts from the project must be inserted with Line.
func Run(lines ...string) Step { return RunCached("", lines...) }

// RunCached is like Run, with a cache folder that the builder keeps between builds. Only root is sure to have
// permission to write to it, because Docker 20.10 ignores its mode.
func RunCached(cache string, lines ...string) Step {
	lines = slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return line == "" })
	if len(lines) == 0 {
		return Step{}
	}

	if cache != "" {
		lines[0] = "--mount=type=cache,target=" + cache + " " + lines[0]
	}

	if one := instruction("RUN %s", strings.Join(lines, " && ")); len(one.lines[0]) <= 100 || len(lines) == 1 {
		return one
	}

	var s Step
	for _, line := range lines {
		s.lines = append(s.lines, " && "+line+` \`)
	}

	s.lines[0] = "RUN " + lines[0] + ` \`
	s.lines[len(lines)-1] = " && " + lines[len(lines)-1]
	return s
}

// WriteFile writes lines into a file of the image.
func WriteFile(name string, lines ...string) Step {
	s := Step{lines: []string{`RUN printf '%s\n' \`}}
	for _, line := range lines {
		s.lines = append(s.lines, "    "+shellword.Join(line)+` \`)
	}
	return Steps(s, instruction("    >%s", shellword.Join(name)))
}

// Apt installs Debian packages, as root.
func Apt(names ...string) Step {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	s := If(len(names) > 0, Run(
		aptUpdate,
		"apt-get install -y --no-install-recommends "+shellword.Join(names...),
		"rm -rf /var/lib/apt/lists/*",
	))

	s.packages = names
	return s
}

const aptUpdate = "apt-get update"

// AsAppUser creates AppUser, who owns a home and AppDir. The steps after it run there, as that user.
func AsAppUser() Step {
	return Steps(
		Run(Line("useradd --create-home %s", AppUser), Line("install -d -o %s -g %s %s", AppUser, AppUser, AppDir)),
		instruction("WORKDIR %s", AppDir),
		instruction("USER %s", AppUser),
	)
}

// AsBuilder prepares a stage that only builds. The steps after it run in AppDir as root, so they can use RunCached.
func AsBuilder() Step { return Steps(Run(Line("useradd %s", AppUser)), Workdir(AppDir)) }

// GiveToAppUser creates a folder outside of AppDir that AppUser can write to. It belongs after AsAppUser.
func GiveToAppUser(dir string) Step {
	return Steps(
		instruction("USER root"),
		Run(Line("install -d -o %s -g %s %s", AppUser, AppUser, dir)),
		instruction("USER %s", AppUser),
	)
}

// StopSignal sets the signal that asks the program to stop.
func StopSignal(name string) Step { return instruction("STOPSIGNAL %s", name) }

// Workdir changes the folder of the following steps, and of the program.
func Workdir(dir string) Step { return instruction("WORKDIR %s", quoteWord(dir)) }

// Comment explains the next step.
func Comment(text string) Step { return instruction("# %s", text) }

// Env sets variables of the image. It takes alternating names and values.
func Env(pairs ...string) Step {
	line := "ENV"
	for pair := range slices.Chunk(pairs, 2) {
		line += " " + pair[0] + "=" + quoteWord(pair[1])
	}
	return If(len(pairs) > 0, instruction("%s", line))
}

// Path prepends folders to PATH.
func Path(dirs ...string) Step {
	return instruction("ENV PATH=%s:$PATH", quoteWord(strings.Join(dirs, ":")))
}

var plainWord = regexp.MustCompile(`^[\w./@+][\w./@+:,=-]*$`)

// quoteWord quotes a text as one word of ENV or WORKDIR (Dockerfile reference, "Environment replacement").
func quoteWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`).Replace(text) + `"`
}

// Copy copies files or folders of the project for AppUser. The last path is the destination.
func Copy(paths ...string) Step { return CopyFrom("", paths...) }

// wildcardEscaper escapes the characters that COPY treats as a pattern (Dockerfile reference, "Pattern matching").
var wildcardEscaper = strings.NewReplacer("[", "[[]", "*", "[*]", "?", "[?]")

// CopyFrom is like Copy, but copies from an earlier stage.
func CopyFrom(stage string, paths ...string) Step {
	flags := "--chown=" + AppUser + ":" + AppUser
	words := strings.Join(paths, " ")

	if stage != "" {
		flags = "--from=" + stage + " " + flags
	}

	if slices.ContainsFunc(paths, func(name string) bool { return !plainWord.MatchString(name) }) {
		paths = slices.Clone(paths)
		for n, name := range paths {
			if n < len(paths)-1 {
				name = wildcardEscaper.Replace(name)
			}
			paths[n] = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `'`, `\'`, `$`, `\$`).Replace(name)
		}
		words = jsonArray(paths)
	}

	return If(len(paths) > 1, instruction("COPY %s %s", flags, words))
}

// jsonArray formats words as a JSON array.
func jsonArray(words []string) string {
	items := make([]string, len(words))
	for n, word := range words {
		var item strings.Builder
		e := json.NewEncoder(&item)
		e.SetEscapeHTML(false)
		_ = e.Encode(word) // a string has a JSON form
		items[n] = strings.TrimSpace(item.String())
	}

	return "[" + strings.Join(items, ", ") + "]"
}

// compoundCommand matches a line that exec cannot run, because it has several commands or starts with an assignment.
var compoundCommand = regexp.MustCompile("[&|;()`\n]|^\\w+=|^(exec|cd|if|for|while|source|\\.) ")

var quotedText = regexp.MustCompile(`\\.|'[^']*'|"(?:[^"\\]|\\.)*"`)

// Command returns the words that run a command line. A single command replaces its shell, so that it receives the stop
// signal.
func Command(line string) []string {
	words := strings.Fields(line)
	needsQuoting := slices.ContainsFunc(words, func(word string) bool { return shellword.Join(word) != word })
	if !needsQuoting && !compoundCommand.MatchString(line) {
		return words
	}

	if !compoundCommand.MatchString(quotedText.ReplaceAllString(line, "''")) {
		line = "exec " + line
	}

	return []string{"bash", "-c", line}
}

// Dockerfile returns the text of the Dockerfile.
func (d *Description) Dockerfile() (string, error) {
	return renderDockerfile(strings.Join(d.Summary, ", "), d.debian, d.stagesWithVariables(),
		d.dataSteps(),
		instruction("LABEL %s=true", image.LabelKeepFiles),
		If(!d.Worker, instruction("ENV PORT=%s", d.PortValue()), instruction("EXPOSE %d", d.Port)),
		If(d.Start != "", instruction("CMD %s", jsonArray(Command(d.Start)))),
	)
}

// renderDockerfile returns the text of a Dockerfile with the given stages, followed by the steps in last.
func renderDockerfile(title string, r debian.Release, stages []Stage, last ...Step) (string, error) {
	lines := []string{"# " + title + ". Written by roboconf, which keeps your edits."}
	r = fallbackRelease(r, stages)
	for _, s := range stages {
		lines = append(lines, "")
		if s.Fallback != nil {
			lines = append(lines, fallbackComment(r, s.Fallback))
		}

		lines = append(lines, "FROM "+s.From)
		if s.Name != "" {
			lines[len(lines)-1] += " AS " + s.Name
		}

		lines = append(lines, Steps(s.Steps...).lines...)
	}

	lines = append(lines, Steps(last...).lines...)
	for _, line := range lines {
		if strings.ContainsFunc(line, unicode.IsControl) {
			return "", i18n.Errorf("a name in the project has a line break or a control character, "+
				"which a Dockerfile cannot hold: %q", line)
		}
	}

	return strings.Join(lines, "\n") + "\n", nil
}
