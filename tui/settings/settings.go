// Package settings reads the settings file of the terminal.
package settings

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/textfile"
)

// Setting describes an option of the settings file.
type Setting struct {
	Name string
	// Values are the allowed values, the default first.
	Values []Value
	Title  i18n.Text // description
}

// Value is an allowed value.
type Value struct {
	Word  string
	Means i18n.Text
}

// Usual returns the default value of a setting.
func (s Setting) Usual() string { return s.Values[0].Word }

// allowedWords returns the allowed values without their descriptions.
func (s Setting) allowedWords() []string {
	words := make([]string, len(s.Values))
	for i, v := range s.Values {
		words[i] = v.Word
	}
	return words
}

// All lists the settings, in the order of the documentation.
var All = []Setting{
	{"theme", []Value{
		{"auto", "follow the terminal: dark, light or no colours"},
		{"dark", "for a dark background"},
		{"light", "for a light background"},
		{"contrast", "high contrast, few colours"},
		{"plain", "no colours: only bold, faint and reversed text"},
		{"ascii", "no colours, only ASCII characters"},
	}, "colour theme"},
	{"motion", []Value{
		{"all", "messages move in the diagram"},
		{"less", "messages highlight their connection, nothing moves"},
	}, "animations"},
	{"mouse", []Value{
		{"on", "the workbench uses the mouse"},
		{"off", "the terminal uses the mouse, to select and copy text"},
	}, "which program uses the mouse"},
	{"run", []Value{
		{"simulation", "simulation in virtual time, no machines"},
		{"containers", "lab with containers"},
		{"processes", "lab with processes, simulated recipes"},
		{"recipes", "lab with processes, real recipes"},
	}, "what F5 proposes first; the workbench saves your last choice here"},
	{LiveReloadName, []Value{
		{"on", "saved files reach the lab at once; what would undeploy something is asked first"},
		{"off", "saved files mark their instances as outdated; Shift+F4 reloads them"},
	}, "live reload in the lab of this host; never in an environment"},
	{"apply", []Value{
		{"saved", "the same as live-reload = on"},
		{"asked", "the same as live-reload = off"},
	}, "the former name of live-reload, which counts only without it"},
	{"session", []Value{
		{"restore", "restore the last session: files, cursor, selection, layout"},
		{"fresh", "start with the default layout"},
	}, "what to show when a project opens"},
	{OpenName, []Value{
		{"diagram", "the diagram of its services"},
		{"text", "the text of its graph"},
	}, "the pane on which a project opens if there is no session to restore"},
	{GuideName, []Value{
		{"on", "a line shows the path from design to deployment, and the next step"},
		{"off", "the panes get that line"},
	}, "the guide above the status bar"},
	{"wrap", []Value{
		{"off", "cut long lines at the edge of the pane"},
		{"on", "continue long lines on the next row"},
	}, "how to show lines that are wider than the pane"},
	{"format", []Value{
		{"asked", "format files only on request"},
		{"saved", "format files when they are saved; ^Z undoes the formatting"},
	}, "when to format files"},
	{"keys", []Value{
		{"plain", "normal typing"},
		{"vim", "vim keys: i to insert, Esc for commands, :w to save"},
	}, "keys in the editor"},
	{"notify", []Value{
		{"off", "no notification"},
		{"bell", "terminal bell"},
		{"osc9", "desktop notification in iTerm2, kitty, Windows Terminal, WezTerm"},
		{"osc777", "desktop notification in urxvt, foot, Ghostty, GNOME terminals"},
	}, "how to notify you that a long task has ended while you work elsewhere"},
}

// The names of settings that other packages read.
const (
	LiveReloadName = "live-reload"
	OpenName       = "open"
	GuideName      = "guide"
)

// LiveReload reports whether the values of settings turn live reload on.
func LiveReload(values map[string]string) bool {
	if value := values[LiveReloadName]; value != "" {
		return value == "on"
	}
	return values["apply"] != "asked"
}

// The prefixes of settings for keys; the ID of an action follows.
const (
	KeyOf    = "key."
	LeaderOf = "leader."
)

// Problem is an invalid line.
type Problem struct {
	Line int // starts at 1; 0 if the problem is not about a line
	Text i18n.Text
}

// Error returns the message in English.
func (p Problem) Error() string { return p.Words().String() }

// Words returns the message, prefixed with the line number in the format of compilers.
func (p Problem) Words() i18n.Text {
	if p.Line == 0 {
		return i18n.Textf("settings: %s", p.Text)
	}
	return i18n.Textf("settings:%d: %s", p.Line, p.Text)
}

// Settings is the content of a settings file.
type Settings struct {
	// Values are the explicit values by setting.
	Values map[string]string
	// Keys are the settings for keys, in the order of the file.
	Keys []KeyBinding
}

// Value returns the value of a setting, or its default.
func (s Settings) Value(name string) string {
	if v := s.Values[name]; v != "" {
		return v
	}

	if known, ok := findSetting(name); ok {
		return known.Usual()
	}

	return ""
}

func findSetting(name string) (Setting, bool) {
	i := slices.IndexFunc(All, func(s Setting) bool { return s.Name == name })
	if i < 0 {
		return Setting{}, false
	}
	return All[i], true
}

// Header is the first line of a file that the workbench creates. It contains the version of the format; a file
// without it has version 1.
const Header = "# roboconf settings 1"

// IsNewer reports whether a later version of the workbench created the file. Such a file must not be changed.
func IsNewer(text string) bool {
	first, _, _ := strings.Cut(textfile.Plain(text), "\n")
	number, headed := strings.CutPrefix(strings.TrimSpace(first), strings.TrimSuffix(Header, "1"))
	n, err := strconv.Atoi(number)
	return headed && err == nil && n > 1
}

// Read parses lines of the form "name = value". Empty lines and lines that begin with # are ignored. An invalid line
// is reported and ignored. Bind checks whether actions exist and their keys are free.
func Read(text string) (Settings, []Problem) {
	s := Settings{Values: map[string]string{}}
	var problems []Problem
	first := map[string]int{}

	if IsNewer(text) {
		problems = append(problems, Problem{
			1, "the file is of a newer version of roboconf: settings that are unknown here are ignored, and nothing is saved in it",
		})
	}

	for i, line := range strings.Split(text, "\n") {
		name, value, said := splitLine(line)
		if !said {
			continue
		}

		problem := s.store(i+1, name, value)
		if at := first[name]; at > 0 && problem == "" {
			problem = i18n.Textf("%s is already set in line %d; the last line is used", name, at)
		}

		if problem != "" {
			problems = append(problems, Problem{i + 1, problem})
		}

		first[name] = i + 1
	}

	return s, problems
}

// splitLine returns the name and the value of a line. ok is false for an empty line or a comment.
func splitLine(line string) (name, value string, ok bool) {
	line = strings.TrimSpace(textfile.Plain(line))
	if line == "" || line[0] == '#' {
		return "", "", false
	}

	name, value, _ = strings.Cut(line, "=")
	return strings.TrimSpace(name), strings.TrimSpace(value), true
}

// store stores the setting of one line. It returns a message if the setting is invalid, and "" otherwise.
func (s *Settings) store(line int, name, value string) i18n.Text {
	id, key := strings.CutPrefix(name, KeyOf)
	id, leader := strings.CutPrefix(id, LeaderOf)
	if key || leader {
		request := KeyBinding{Line: line, ID: id, Key: ReadKey(value), Leader: leader}
		s.Keys = slices.DeleteFunc(s.Keys, func(binding KeyBinding) bool {
			return binding.ID == id && binding.Leader == leader
		})
		s.Keys = append(s.Keys, request)
		return ""
	}

	known, ok := findSetting(name)
	if !ok {
		return withSuggestion(i18n.Textf("unknown setting %q", name), name, settingNames())
	}

	word := strings.ToLower(value)
	if on, err := scalar.Bool(value); err == nil && slices.Contains(known.allowedWords(), "off") {
		word = map[bool]string{true: "on", false: "off"}[on]
	}

	if !slices.Contains(known.allowedWords(), word) {
		return i18n.Textf("%s cannot be %q: use one of %s", name, value, strings.Join(known.allowedWords(), ", "))
	}

	s.Values[name] = word
	return ""
}

func settingNames() []string {
	var all []string
	for _, s := range All {
		all = append(all, s.Name)
	}
	return append(all, KeyOf+"ACTION", LeaderOf+"ACTION")
}

// withSuggestion adds similar names to a problem, or all names if there are few.
func withSuggestion(problem i18n.Text, name string, known []string) i18n.Text {
	if found := near.Names(name, known); len(found) > 0 {
		return i18n.Textf("%s; did you mean %s?", problem, strings.Join(found, ", "))
	}

	if len(known) > 12 {
		return problem
	}

	return i18n.Textf("%s: use one of %s", problem, strings.Join(known, ", "))
}

// Set returns the text of a settings file with one value changed. It edits the line of the setting, or appends a new
// line, and leaves the rest unchanged. An empty value removes the line.
func Set(text, name, value string) string {
	var lines []string
	if text != "" {
		lines = strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	}

	last := -1
	for i, line := range lines {
		if n, _, said := splitLine(line); said && n == name {
			last = i
		}
	}

	switch {
	case last >= 0 && value == "":
		lines = slices.Delete(lines, last, last+1)
	case last >= 0 && strings.HasSuffix(lines[last], "\r"):
		lines[last] = name + " = " + value + "\r"
	case last >= 0:
		lines[last] = name + " = " + value
	case value != "":
		lines = append(lines, name+" = "+value)
	}

	if len(lines) == 0 {
		return ""
	}

	return strings.Join(lines, "\n") + "\n"
}
