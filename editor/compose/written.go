package compose

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/format"
	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/tree"
	"github.com/compose-spec/compose-go/v2/types"
)

// The library replaces variables before it merges and validates files. It calls the cast of a key immediately after
// substituting the key's value (compose-go, interpolation.go), so the casts in this file can restore the written text.

// The keys of a service that keep their variables, grouped by the form of their values. No key may match two patterns,
// because the library tries them in any order. A * also matches the items of a list.
var (
	writtenTexts = strings.Fields(`image user working_dir hostname container_name stop_signal platform runtime
		labels.* annotations.* command.[] entrypoint.[] healthcheck.test healthcheck.test.[] networks.*.aliases.[]
		build.dockerfile build.target build.network build.args.* ports.[].published volumes.[].target
		cap_add.[] group_add.[] security_opt.[] tmpfs tmpfs.[] dns dns.[] dns_search dns_search.[] dns_opt.[]`)
	writtenLines  = strings.Fields("command entrypoint")
	writtenPaths  = strings.Fields(`build build.context env_file env_file.[] env_file.[].path`)
	writtenOthers = strings.Fields("environment.* build.additional_contexts.* ports.[] volumes.[] volumes.[].source")
)

// keepsVariables reports whether the variables of a key of a service stay as written.
func keepsVariables(key tree.Path) bool {
	keys := slices.Concat(writtenTexts, writtenLines, writtenPaths, writtenOthers)
	return slices.ContainsFunc(keys, func(pattern string) bool { return key.Matches(tree.Path(pattern)) })
}

const (
	// lineMark is the first word of a command that was written as one string. That string is the second word.
	lineMark = "\x00line"
	// passMark is appended to a text that the library must not mistake for the name of a variable.
	passMark = "\x00pass"
	// pathMark starts the last element of a placeholder path, and is followed by an index into reader.paths.
	pathMark = "\x00path"
	// shortSyntax is the extension key that carries the written text of a port, or the text after the source of a
	// volume.
	shortSyntax = "x-short-syntax"
)

// withKeepingCasts returns the library's casts together with the casts that keep values as written.
func (r *reader) withKeepingCasts(library map[tree.Path]interpolation.Cast) map[tree.Path]interpolation.Cast {
	casts := maps.Clone(library)
	add := func(keys []string, cast func(value string) any) {
		for _, key := range keys {
			casts[tree.Path(key)] = func(value string) (any, error) { return cast(value), nil }
		}
	}

	servicePaths := func(keys ...string) (paths []string) {
		for _, key := range keys {
			paths = append(paths, "services.*."+key)
		}
		return paths
	}

	add(append(servicePaths(writtenTexts...), "configs.*.content"), func(string) any { return r.lastWritten })
	add(servicePaths("environment.*"), r.keepVariable)
	add(servicePaths("build.additional_contexts.*"), r.keepContext)
	add(servicePaths(writtenLines...), func(string) any { return []any{lineMark, r.lastWritten} })
	add(append(servicePaths(writtenPaths...), "secrets.*.file", "configs.*.file"), func(value string) any {
		return r.keepPath(r.lastWritten, value)
	})
	add(servicePaths("volumes.[].source"), func(value string) any { return r.keepSource(r.lastWritten, value) })
	add([]string{"volumes.*.name", "volumes.*.external.name"}, func(string) any { return r.lastWritten })
	add([]string{"volumes.*.driver_opts.*"}, r.keepDriverOption)
	casts["services.*.ports.[]"] = r.keepPort
	casts["services.*.volumes.[]"] = r.keepVolume

	return casts
}

// keepVariable keeps a value or an item of environment as written. The library would fill an item without a value from
// the variables of an included file, so such a name gets passMark.
func (r *reader) keepVariable(string) any {
	if _, known := r.includedVars(r.lastWritten); known {
		return r.lastWritten + passMark
	}
	return r.lastWritten
}

var contextName = regexp.MustCompile(`^[\w.:/-]+=`)

// keepContext keeps a value or an item of additional_contexts as written.
func (r *reader) keepContext(resolved string) any {
	name := contextName.FindString(r.lastWritten)
	return name + r.keepPath(strings.TrimPrefix(r.lastWritten, name), strings.TrimPrefix(resolved, name))
}

// keepPort converts an item of ports to the long syntax of its first port, with the whole item in shortSyntax.
func (r *reader) keepPort(resolved string) (any, error) {
	ports, err := types.ParsePortConfig(resolved)
	if err != nil || len(ports) == 0 {
		if !hasVariable(r.lastWritten) {
			return resolved, nil // the library reports it
		}
		ports = []types.ServicePortConfig{{Published: r.lastWritten, Protocol: "tcp"}}
	}

	p := ports[0]
	long := map[string]any{"target": int(p.Target), "protocol": p.Protocol, shortSyntax: r.lastWritten}
	if p.Published != "" {
		long["published"] = p.Published
	}
	if p.HostIP != "" {
		long["host_ip"] = p.HostIP
	}

	return long, nil
}

// keepVolume converts a volume to the long syntax, with the text after its source in shortSyntax.
func (r *reader) keepVolume(resolved string) (any, error) {
	parts := splitAtColons(r.lastWritten)
	if !strings.Contains(r.lastWritten, "$") {
		v, err := format.ParseVolume(resolved)
		if err != nil || v.Source == "" {
			return resolved, nil // the library reports it, or it is anonymous
		}
		parts = append([]string{v.Source}, strings.Split(strings.TrimPrefix(resolved, v.Source+":"), ":")...)
	}

	if len(parts) == 1 {
		return map[string]any{"type": types.VolumeTypeVolume, "target": r.lastWritten}, nil
	}

	source, err := r.substitute(parts[0], func(string) (string, bool) { return "", false })
	if before, _, found := strings.Cut(resolved, ":"); found && source == "" {
		source = before
	}

	long := map[string]any{
		"type": types.VolumeTypeVolume, "source": r.keepSource(parts[0], source), "target": parts[1],
		shortSyntax: strings.Join(parts[1:], ":"),
	}

	if isHostPath(parts[0], source) {
		long["type"] = types.VolumeTypeBind
	}

	return long, err
}

var (
	// currentFolder matches a leading $PWD, which Compose gets from the shell in the folder of the file.
	currentFolder = regexp.MustCompile(`^\$(PWD|\{PWD(:?[-?][^{}]*)?\})(/|$)`)
	driveLetter   = regexp.MustCompile(`^[A-Za-z]:[\\/]`)
)

// isHostPath reports whether the source of a volume is a path. A variable without a value counts as a path.
func isHostPath(written, resolved string) bool {
	return resolved == "" || strings.ContainsAny(resolved[:1], "/.~") || driveLetter.MatchString(resolved) ||
		currentFolder.MatchString(written)
}

// keepSource keeps the source of a volume as written if it is a path. A volume name must be resolved, because the file
// declares it.
func (r *reader) keepSource(written, resolved string) string {
	if isHostPath(written, resolved) {
		return r.keepPath(written, resolved)
	}
	return resolved
}

// writtenPath is a path that contains variables, or that is not relative to the folder of its file.
type writtenPath struct{ written, resolved string }

// keepPath returns a relative path that stands in for a written path. The library prepends the folder of the file to
// it.
func (r *reader) keepPath(written, resolved string) string {
	if currentFolder.MatchString(written) {
		written = currentFolder.ReplaceAllString(written, "./")
		resolved, _ = r.substitute(written, func(string) (string, bool) { return "", false }) // it was valid before
	}

	if !strings.Contains(written, "$") && !strings.HasPrefix(written, "~") && !path.IsAbs(written) {
		return resolved
	}

	r.paths = append(r.paths, writtenPath{written, resolved})
	return "./" + pathMark + strconv.Itoa(len(r.paths)-1)
}

var markedPath = regexp.MustCompile(`\./` + pathMark + `\d+`)

// restorePaths replaces the placeholder paths in a message of the library with the paths as written.
func (r *reader) restorePaths(text string) string {
	return markedPath.ReplaceAllStringFunc(text, func(marked string) string {
		written, _ := r.recipePath(marked)
		return written
	})
}

// isRemote reports whether a build context is something other than a local folder.
func isRemote(context string) bool {
	return strings.Contains(context, "://") || strings.HasPrefix(context, "git@") ||
		strings.HasPrefix(context, "github.com/") || strings.HasPrefix(context, types.ServicePrefix)
}

// recipePath returns a path of the loaded project in the form that the recipe uses, and its current location on disk.
// onDisk is "" if the location is unknown.
func (r *reader) recipePath(loaded string) (written, onDisk string) {
	isForeignDrive := driveLetter.MatchString(loaded) && !filepath.IsAbs(loaded)
	if isRemote(loaded) || isForeignDrive {
		return loaded, ""
	}

	if !filepath.IsAbs(loaded) {
		loaded = filepath.Join(r.dir, loaded)
	}

	folder, index, kept := strings.Cut(loaded, pathMark)
	n, err := strconv.Atoi(index)
	isPlaceholder := kept && err == nil && n >= 0 && n < len(r.paths)
	if !isPlaceholder {
		return addDotSlash(escapeDollars(relativePath(r.source.Root, loaded))), loaded
	}

	p := r.paths[n]
	switch {
	case p.resolved == "" || strings.HasPrefix(p.resolved, "~") || isRemote(p.resolved):
		return p.written, ""
	case !path.IsAbs(p.resolved):
		// A relative path is joined to its folder below.
	case !hasVariable(p.written) && filepath.IsLocal(relativePath(r.source.Root, p.resolved)):
		return addDotSlash(escapeDollars(relativePath(r.source.Root, p.resolved))), p.resolved
	default:
		return p.written, p.resolved
	}

	written = p.written
	if dir := relativePath(r.source.Root, folder); dir != "." {
		written = addDotSlash(escapeDollars(dir)) + "/" + strings.TrimPrefix(written, "./")
	}

	return written, filepath.Join(folder, p.resolved)
}

// addDotSlash makes a relative path start with ./ or ../, which distinguishes it from the name of a volume.
func addDotSlash(name string) string {
	if first, _, _ := strings.Cut(name, "/"); first == "." || first == ".." || first == "" {
		return name
	}
	return "./" + name
}
