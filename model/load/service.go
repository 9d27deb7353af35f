package load

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// Signals are the values of KeyReload that are not commands. Each can also be written with SIG before it.
var Signals = []string{"HUP", "USR1", "USR2", "WINCH", "INT", "QUIT", "TERM"}

// ReadyKinds are the first words of the values of KeyReady.
var ReadyKinds = []string{
	string(model.ReadyTCP), string(model.ReadyHTTP), string(model.ReadyExec), string(model.ReadyNone),
}

var (
	// packageName follows section 5.6.1 of the Debian Policy Manual. apt-get removes a package whose name is followed
	// by a minus sign (apt-get(8)), so no name ends with one.
	packageName = regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]*[a-z0-9+]$`)
	// userName is the default NAME_REGEX of adduser.conf(5), with the limit of useradd(8).
	userName = regexp.MustCompile(`^[a-z_][a-z0-9_-]{0,31}$`)
	// signalName matches words that are meant as signals, because no program has such a name.
	signalName      = regexp.MustCompile(`^-?(?:[A-Z][A-Z0-9]*|[0-9]+)$`)
	variablePattern = regexp.MustCompile(`^\$(?:[A-Za-z_]\w*|\{[A-Za-z_]\w*\})$`)
	// runScriptName matches the name of model.RunScript as a whole word, on a line that is not a comment.
	runScriptName = regexp.MustCompile(`(?m)^[ \t]*(?:[^#\s].*[^\w.\n-]|[^#\w.\s-])?run\.sh(?:$|[^\w.-])`)
)

// parseReady splits a value of KeyReady.
func parseReady(value string) model.Ready {
	kind := value
	arg := ""
	if i := strings.IndexFunc(value, unicode.IsSpace); i >= 0 {
		kind = value[:i]
		arg = strings.TrimSpace(value[i:])
	}

	r := model.Ready{Kind: model.ReadyKind(strings.ToLower(kind)), Arg: arg}
	if r.Kind == model.ReadyHTTP && arg == "" {
		r.Arg = "/"
	}

	return r
}

// readyType validates the value of a readiness check, which is "tcp [PORT]", "http PATH", "exec COMMAND" or "none". It
// returns the value unchanged, or the reason why it is invalid.
func readyType(value string) (string, *properties.Invalid) {
	var reason diag.Phrase
	switch r := parseReady(value); {
	case !slices.Contains(ReadyKinds, string(r.Kind)), r.Kind == model.ReadyNone && r.Arg != "":
		reason = diag.Say("write tcp, tcp PORT, http PATH, exec COMMAND or none")
		return "", &properties.Invalid{Reason: reason, Valid: ReadyKinds}
	case r.Kind == model.ReadyTCP && r.Arg != "" && !isPort(r.Arg):
		reason = diag.Say("a port is a number from 1 to 65535, or a variable such as $port")
	case r.Kind == model.ReadyHTTP && (r.Arg[0] != '/' || strings.ContainsFunc(r.Arg, unicode.IsSpace)):
		reason = diag.Say("write only the path, such as http /health; the request goes to the exported port")
	case r.Kind == model.ReadyExec && r.Arg == "":
		reason = diag.Say("write a command after exec")
	default:
		return value, nil
	}

	return "", &properties.Invalid{Reason: reason}
}

func isPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return (err == nil && n > 0) || variablePattern.MatchString(text)
}

// signalType accepts a signal, and returns it in the form "SIGHUP".
func signalType(value string) (string, *properties.Invalid) {
	if name := strings.TrimPrefix(strings.ToUpper(value), "SIG"); slices.Contains(Signals, name) {
		return "SIG" + name, nil
	}
	return "", &properties.Invalid{Reason: diag.Say("write one of %s", strings.Join(Signals, ", ")), Valid: Signals}
}

// reloadType accepts a signal, which it returns in the form "SIGHUP", or a command, which it returns unchanged.
func reloadType(value string) (string, *properties.Invalid) {
	first := value
	if end := strings.IndexAny(value, " \t#;,"); end >= 0 {
		first = value[:end]
	}

	first = strings.Trim(first, `"'`)
	switch signal, invalid := signalType(first); {
	case invalid == nil && first == value:
		return signal, nil
	case invalid == nil: // a shell would take it for a program
		reason := diag.Say("write the signal alone; a comment needs a line of its own")
		return "", &properties.Invalid{Reason: reason}
	case first == "" || signalName.MatchString(value):
		reason := diag.Say("write a command, or one of the signals %s", strings.Join(Signals, ", "))
		return "", &properties.Invalid{Reason: reason, Valid: Signals}
	}

	return value, nil
}

// splitItems splits a list at commas and blanks.
func splitItems(value string) []string {
	return strings.FieldsFunc(value, func(c rune) bool { return c == ',' || unicode.IsSpace(c) })
}

func packagesType(value string) (string, *properties.Invalid) {
	names := splitItems(value)
	for _, name := range names {
		if !packageName.MatchString(name) {
			return "", &properties.Invalid{
				Reason: diag.Say("%s is not the name of a Debian package, such as redis-server", name),
			}
		}
	}

	slices.Sort(names)
	return strings.Join(slices.Compact(names), " "), nil
}

func userType(value string) (string, *properties.Invalid) {
	if !userName.MatchString(value) {
		return "", &properties.Invalid{Reason: diag.Say("write the name of an account in lower case, such as www-data")}
	}
	return value, nil
}

// syncType accepts the patterns that model.Policy.Synced understands.
func syncType(value string) (string, *properties.Invalid) {
	patterns := splitItems(value)
	for i, pattern := range patterns {
		// A pattern without a slash matches at any depth.
		if rest, ok := strings.CutPrefix(pattern, "**/"); ok && rest != "" && !strings.Contains(rest, "/") {
			pattern = rest
		}

		pattern = strings.TrimPrefix(pattern, "./")
		_, err := path.Match(pattern, "")
		inner := strings.TrimSuffix(strings.TrimSuffix(pattern, "/**"), "/")
		switch {
		case err != nil || strings.ContainsAny(pattern, "{}"):
			return "", &properties.Invalid{
				Reason: diag.Say("%s is not a pattern such as *.css or static/", patterns[i]),
			}
		case !fs.ValidPath(inner) || inner == ".":
			return "", &properties.Invalid{
				Reason: diag.Say("%s is not a path inside the folder of the recipe", patterns[i]),
			}
		case strings.Contains(inner, "**") && inner != "**":
			return "", &properties.Invalid{
				Reason: diag.Say("write a folder or a name without **: both match at any depth"),
			}
		}

		patterns[i] = pattern
	}

	return strings.Join(patterns, " "), nil
}

// Command is a value of recipe.properties, or the last part of a value, in which variables are expanded.
type Command struct {
	properties.Entry
	Text string
}

// Place returns the span in the file of a part of Text.
func (c Command) Place(s source.Span) source.Span {
	skipped := len(c.Value) - len(c.Text)
	return c.Span(skipped+s.Start, skipped+s.End)
}

// Commands returns the values of KeyRun, KeyReady and KeyReload, without the kind of check.
func Commands(f *properties.File) (list []Command) {
	for _, key := range []string{KeyRun, KeyReady, KeyReload} {
		e, _ := f.Find(key)
		c := Command{e, e.Value}
		if key == KeyReady {
			c.Text = parseReady(e.Value).Arg
		}
		if c.Text != "" && strings.HasSuffix(e.Value, c.Text) {
			list = append(list, c)
		}
	}

	return list
}

// CallsRunScript reports whether a text names model.RunScript outside of its comments.
func CallsRunScript(text string) bool {
	return strings.Contains(text, "run.sh") && runScriptName.MatchString(text)
}

// maxCallerSize is the size above which a file is not searched for a call of model.RunScript.
const maxCallerSize = 256 << 10

// usesRunScriptAsService reports whether model.RunScript is the service of a recipe folder. It is not if another file
// of the recipe names it: recipes that are older than services start their own run.sh.
func (l *loader) usesRunScriptAsService(folder string) bool {
	files := l.Resources[folder]
	if !slices.Contains(files, model.RunScript) {
		return false
	}

	for _, file := range files {
		if file == model.RunScript || file == RecipeFile || hasExt(file, ".md") {
			continue
		}

		name := l.RecipePath(folder, file)
		if info, err := fs.Stat(l.folder.fsys, name); err != nil || info.Size() > maxCallerSize {
			continue
		}

		// A file that is not a text calls nothing.
		if text, _ := l.folder.read(name); CallsRunScript(text) {
			return false
		}
	}

	return true
}
