package config

import (
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

const (
	// EnvPrefix is the prefix of the keys that set variables of the user's program.
	EnvPrefix = "env."
	// LabFile is the file that contains such keys for the lab.
	LabFile = Folder + "/lab" + Ext
)

// Variable names an environment variable of a component. If Component is empty, it applies to the user's whole program.
type Variable struct{ Component, Name string }

// Variables are the values that an environment or the lab sets.
type Variables map[Variable]string

// Key returns env.NAME or env.@COMPONENT.NAME.
func (v Variable) Key() string {
	if v.Component == "" {
		return EnvPrefix + v.Name
	}
	return EnvPrefix + "@" + v.Component + "." + v.Name
}

// VariableOf is the inverse of Variable.Key. It returns false if the key does not start with EnvPrefix.
func VariableOf(key string) (v Variable, ok bool) {
	v.Name, ok = strings.CutPrefix(key, EnvPrefix)
	if rest, own := strings.CutPrefix(v.Name, "@"); own && !strings.HasPrefix(rest, ".") {
		v.Component, v.Name, _ = strings.Cut(rest, ".")
	}
	return v, ok
}

var variableNamePattern = regexp.MustCompile(`^\w[\w.-]*$`)

// IsVariableName reports whether users may set a variable.
func IsVariableName(name string) bool {
	return variableNamePattern.MatchString(name) && !strings.HasPrefix(name, "ROBOCONF_")
}

// VariablesFile returns the path of the file with the variables of an environment. The name "" stands for the lab.
func VariablesFile(environment string) string {
	if environment == "" {
		return LabFile
	}
	return Path(Environments, environment)
}

// ReadLab reads LabFile. If the file does not exist, the result is empty.
func ReadLab(fsys fs.FS) (*properties.Values, error) {
	f, err := parseFile(fsys, LabFile)
	if errors.Is(err, fs.ErrNotExist) {
		f = properties.Parse("")
	} else if err != nil {
		return nil, err
	}

	v := properties.Schema{Keys: []properties.Key{{Name: EnvPrefix + "<NAME>", Prose: true}}}.Read(LabFile, f)
	checkVariables(v)
	return v, nil
}

func checkVariables(values *properties.Values) {
	for _, e := range values.File.Entries {
		if v, ok := VariableOf(e.Key); ok && !IsVariableName(v.Name) {
			values.Add(diag.XEnvironmentName, e.KeySpan, newDetail(diag.KindName, e.Key))
		}
	}
}

// VariablesIn returns the variables of a file. Their values keep line breaks and trailing blanks.
func VariablesIn(f *properties.File) Variables {
	all := Variables{}
	for _, e := range f.Entries {
		if v, ok := VariableOf(e.Key); ok && IsVariableName(v.Name) {
			all[v] = f.Exact(e)
		}
	}
	return all
}

// controlCharEscaper escapes control characters as \uXXXX, so that the checks do not mistake them for the backslashes
// of a path.
var controlCharEscaper = strings.NewReplacer(`\`, `\\`, "\t", `\u0009`, "\n", `\u000a`, "\f", `\u000c`, "\r", `\u000d`)

// keyEscaper escapes the characters that would end a key, or turn it into a comment.
var keyEscaper = strings.NewReplacer(":", `\:`, "=", `\=`, "#", `\#`, "!", `\!`, " ", `\ `)

// CanStore reports whether a value survives being written to a file and read again. Readers drop some invisible
// characters, which come with pasted text.
func CanStore(value string) bool {
	v := Variable{Name: "A"}
	return VariablesIn(properties.Parse(Line(v.Key(), value)))[v] == value
}

// Line returns the line of a properties file that sets a key to a value. The line is escaped so that it causes no
// finding.
func Line(key, value string) string {
	written := controlCharEscaper.Replace(value)
	if strings.HasPrefix(written, " ") {
		written = `\` + written
	}

	line := properties.Escape(keyEscaper.Replace(controlCharEscaper.Replace(key)) + " = " + written + "\n")
	// Editors remove a trailing blank, so it must be escaped.
	if value != "" && strings.HasSuffix(line, " \n") {
		line = strings.TrimSuffix(line, " \n")
		if value == " " {
			line = strings.TrimSuffix(line, `\`)
		}
		line += `\u0020` + "\n"
	}

	return line
}

// SetVariable returns the text of a file with a variable set to a value. All other lines are unchanged.
func SetVariable(text string, v Variable, value string) string {
	line := Line(v.Key(), value)
	end := "\n"
	if strings.Contains(text, "\r\n") {
		line = strings.TrimSuffix(line, "\n") + "\r\n"
		end = "\r\n"
	}

	if _, ok := properties.Parse(text).Find(v.Key()); ok {
		return replaceLines(text, v.Key(), line)
	}

	if text != "" && !strings.HasSuffix(text, "\n") {
		text += end
	}
	// Without an empty line, the last value would continue on the new line.
	if strings.HasSuffix(text, `\`+end) {
		text += end
	}

	return text + line
}

// UnsetVariable returns the text of a file without a variable.
func UnsetVariable(text string, v Variable) string { return replaceLines(text, v.Key(), "") }

// replaceLines replaces the last entry for a key with line, and removes all other entries for that key.
func replaceLines(text, key, line string) string {
	f := properties.Parse(text)
	for _, e := range slices.Backward(f.Entries) {
		if at := f.LineOf(e); e.Key == key {
			text = text[:at.Start] + line + text[at.End:]
			line = ""
		}
	}

	return text
}
