package compose

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/sorting"
)

// relative returns a path as written in the Compose file, because the library makes paths absolute.
func (c *conversion) relative(path string) string {
	if rel, err := filepath.Rel(c.dir, path); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel)
	}
	return path
}

// readEnvironment adds the variables of the files that a service names. A missing file is reported in a note, because
// clones of a repository do not contain files with secrets.
func (c *conversion) readEnvironment(s *service) error {
	var here []types.EnvFile
	for _, f := range s.EnvFiles {
		_, err := os.Stat(f.Path)
		switch {
		case err == nil:
			here = append(here, f)
			c.note(s.Name, Kept, "env_file", "the variables of %s are in environment.sh", c.relative(f.Path))
		case bool(f.Required):
			c.note(s.Name, ToDo, "env_file", "%s is not here: write its variables into target.properties, "+
				"as docker.option.env.NAME = VALUE, or ${secret:NAME} for a secret", c.relative(f.Path))
		default:
			c.note(s.Name, Idle, "env_file", "%s is not here, and need not be", c.relative(f.Path))
		}
	}
	s.EnvFiles = here
	written := s.Environment
	said := maps.Clone(written).Resolve(c.project.Environment.Resolve)
	known := said.ToMapping()
	for _, f := range here {
		// A value is searched in both places, in this order (compose-go, types/project.go: resolveEnvironment).
		err := variables(f.Path, f.Format, known, func(name string) (string, bool) {
			if value, ok := c.project.Environment.Resolve(name); ok {
				return value, true
			}
			if value := said[name]; value != nil {
				return *value, true
			}
			return "", false
		})
		if err != nil {
			return fmt.Errorf("service %s, env_file: %w", s.Name, err)
		}
	}
	s.Environment = known.ToMappingWithEquals().OverrideBy(said)
	for key, value := range s.Environment {
		if _, known := written[key]; !known && value != nil { // from a file, so it is as confidential as .env
			hidden := c.vault.variable(shellForm(key), *value, nil)
			s.Environment[key] = &hidden
		}
	}
	return nil
}

// hideSecrets replaces the secrets of all services by references. Variables that are completely secret come first, so
// that their names are also used for the same secrets inside other texts.
func (c *conversion) hideSecrets() {
	for _, whole := range []bool{true, false} {
		for _, s := range c.services {
			for _, key := range sortedKeys(s.Environment) {
				if value := s.Environment[key]; value != nil && (!whole || secretName(key, *value)) {
					hidden := c.vault.hide(s.Name, key, *value)
					s.Environment[key] = &hidden
					if whole && c.vault.whole(hidden) {
						c.vault.holders = append(c.vault.holders, holder{s.Name, key, hidden})
					}
				}
			}
		}
	}
	for _, s := range c.services {
		for _, words := range s.commands() {
			*words = c.vault.hideAll(s.Name, *words)
		}
	}
	c.findNames()
	for _, s := range c.services {
		for key, value := range s.Environment {
			if value != nil {
				s.Environment[key] = new(c.vault.known(s.Name, key, *value))
			}
		}
		for _, words := range s.commands() {
			for i, word := range *words {
				(*words)[i] = c.vault.known(s.Name, flagBefore(*words, i), word)
			}
		}
	}
}

// commands returns the entry point, the command and the health check of a service.
func (s *service) commands() []*[]string {
	all := []*[]string{(*[]string)(&s.Entrypoint), (*[]string)(&s.Command)}
	if s.HealthCheck != nil {
		all = append(all, (*[]string)(&s.HealthCheck.Test))
	}
	return all
}

var shellName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// shellForm returns the name under which a machine gets the value of a variable.
func shellForm(name string) string {
	if shellName.MatchString(name) {
		return name
	}
	return variableOf(name)
}

// shellVariables are the variables that the generated scripts set themselves, or that a shell does not let them set.
var shellVariables = set(`code each ip log needed pid_file port tries until_then value
	BASHOPTS EUID IFS PPID SHELLOPTS UID`)

// readVariable converts an environment variable to a line of a script: hosts become imports, secrets become variables
// of the machine. A variable that a shell cannot export becomes an argument of env.
func (c *conversion) readVariable(s *service, key string) {
	value := s.Environment[key]
	if names := c.unset(key); names != "" {
		c.askUnset(s.Name, "environment", names, "the variable "+key+" is left out")
		return
	}
	if key == "" || key[0] == '-' {
		c.note(s.Name, Left, "environment", "%q is no name of a variable", key)
		return
	}
	if value == nil {
		value = new(c.vault.absent(shellForm(key), false, nil))
		if e, _ := c.vault.find(first(*value)); !e.needed {
			c.passThrough(s, key, e)
			return
		}
	}
	for _, e := range c.entries(*value) {
		c.ask(s, "environment", key, e)
	}
	text := s.shell(*value, c.mentions(s, key, *value))
	if !shellName.MatchString(key) || shellVariables[key] {
		s.assignments = append(s.assignments, joinQuoted(s.quote(key+"="), text))
		c.note(s.Name, Kept, "environment", "%s is not exported by the shell: run.sh passes it with env", key)
		return
	}
	// The machine already sets a variable with the same name, if that is needed.
	if e, _ := c.vault.find(first(*value)); !c.vault.whole(*value) || e.name != key || !e.needed {
		s.variables = append(s.variables, variable{key, text})
	}
}

// passThrough converts a variable that is named without a value. The program gets it only if the machine has it:
// Compose leaves it unset too (compose-go, types/mapping.go), unlike NAME: ${NAME}, which is empty.
func (c *conversion) passThrough(s *service, key string, e entry) {
	s.use(e)
	c.note(s.Name, Kept, "environment", "%s has no value here, so it is not set, as in Compose: "+
		"docker.option.env.%s in target.properties sets it", key, e.name)
	if e.name != key {
		s.assignments = append(s.assignments, fmt.Sprintf(`${%s+%s"$%[1]s"}`, e.name, s.quote(key+"=")))
	}
}

// joinQuoted joins two quoted texts to one word of a shell.
func joinQuoted(a, b string) string {
	if rest, quoted := strings.CutPrefix(b, "'"); quoted {
		return strings.TrimSuffix(a, "'") + rest
	}
	return a + b
}

// env returns the words before a program that pass the variables which a shell cannot export; "" if there are none.
func (s *service) env() string {
	if len(s.assignments) == 0 {
		return ""
	}
	return "env " + strings.Join(s.assignments, " ") + " "
}

// ask adds a note about a value that is not copied, and how to set it. what is the variable or command that contains
// it.
func (c *conversion) ask(s *service, key, what string, e entry) {
	has := what + " has"
	switch give := "give it with roboconf secret set " + c.vault.key(e); {
	case e.value == "" && !e.needed:
		c.note(s.Name, Changed, key, "%s has no value here, so it is empty: "+
			"docker.option.env.%s in target.properties gives it one", e.name, e.name)
	case e.value == "":
		c.note(s.Name, ToDo, key, "%s has no value here: %s", e.name, give)
	case e.secret && c.vault.names[e.value]:
		c.note(s.Name, ToDo, key, "%s a secret that equals a name in these files, so choose a new one: %s", has, give)
	case e.secret:
		c.note(s.Name, ToDo, key, "%s a secret, which was not copied: %s", has, give)
	default:
		c.note(s.Name, ToDo, key, "%s a value from a file of variables that may be a secret, so it was not copied: "+
			"%s, or write it into target.properties", has, give)
	}
}

// entries returns the references in a text.
func (c *conversion) entries(text string) (found []entry) {
	for _, r := range text {
		if e, ours := c.vault.find(r); ours {
			found = append(found, e)
		}
	}
	return found
}

// shell returns a value for a shell, with imports instead of hosts and variables instead of secrets.
func (s *service) shell(value string, mentions []mention) string {
	var b strings.Builder
	at := 0
	for _, m := range s.hosts(mentions) {
		b.WriteString(s.quote(value[at:m.start]))
		name, port := "", "" // until an optional import is there
		if slices.Contains(s.imports, dependency{m.of, true}) {
			name, port = m.name, m.port
		}
		fmt.Fprintf(&b, `"${%s_0_ip:-%s}`, m.of.component, name)
		if m.port != "" {
			fmt.Fprintf(&b, `:${%s_0_%s:-%s}`, m.of.component, m.of.portVariable(m.port), port)
		}
		b.WriteByte('"')
		at = m.end
	}
	b.WriteString(s.quote(value[at:]))
	if b.Len() == 0 {
		return "''"
	}
	return b.String()
}

// quote returns a quoted text for a shell; "" for an empty text. The machine gets the secrets to which the text refers.
func (s *service) quote(text string) string {
	var b strings.Builder
	plain := func(text string) {
		if text != "" {
			b.WriteString("'" + strings.ReplaceAll(text, "'", `'\''`) + "'")
		}
	}
	at := 0
	for i, r := range text {
		if e, ours := s.vault.find(r); ours {
			plain(text[at:i])
			fmt.Fprintf(&b, `"${%s:-}"`, e.name)
			at = i + len(string(r))
			s.use(e)
		}
	}
	plain(text[at:])
	return b.String()
}

// use adds a value to those that the machine of a service gets.
func (s *service) use(e entry) {
	list := &s.needs
	if !e.needed {
		list = &s.unset
	}
	if !slices.ContainsFunc(*list, func(x entry) bool { return x.name == e.name }) {
		*list = append(*list, e)
		sorting.SortFunc(*list, func(a, b entry) int { return strings.Compare(a.name, b.name) })
	}
}

// words returns a command for a shell.
func (c *conversion) words(s *service, argv []string) string {
	var parts []string
	for i, a := range argv {
		parts = append(parts, s.shell(a, c.mentions(s, flagBefore(argv, i), a)))
	}
	return strings.Join(parts, " ")
}
