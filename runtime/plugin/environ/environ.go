// Package environ builds the environment variables of a recipe.
//
// It also returns the same data as a tree for templates, or as a JSON file.
package environ

import (
	"encoding/base64"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
)

// These constants limit the size of an environment (PL-41), in bytes.
const (
	MaxVariable = 64 << 10  // for one variable, including its name
	MaxTotal    = 128 << 10 // for all variables together
)

// These are the variable names of PL-35, in the order of its list.
const (
	ancestorPrefix = "ANCESTOR_"

	instanceName  = "ROBOCONF_INSTANCE_NAME"
	instancePath  = "ROBOCONF_INSTANCE_PATH"
	componentName = "ROBOCONF_COMPONENT_NAME"
	cleanPath     = "ROBOCONF_CLEAN_INSTANCE_PATH"
	cleanReversed = "ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH"

	sizeSuffix = "_size"
	nameSuffix = "_name"

	filesDir  = "ROBOCONF_FILES_DIR"
	dataDir   = "ROBOCONF_DATA_DIR"
	configDir = "ROBOCONF_CONFIG_DIR"

	updateStatus     = "ROBOCONF_UPDATE_STATUS"
	changedPrefix    = "ROBOCONF_IMPORT_CHANGED_"
	changedPath      = changedPrefix + "INSTANCE_PATH"
	changedComponent = changedPrefix + "COMPONENT"

	applicationName = "ROBOCONF_APPLICATION_NAME"
	scopedPath      = "ROBOCONF_SCOPED_INSTANCE_PATH"
	domain          = "ROBOCONF_DOMAIN"
	action          = "ROBOCONF_ACTION"
	requestID       = "ROBOCONF_REQUEST_ID"
	traceParent     = "TRACEPARENT"
	contextFile     = "ROBOCONF_CONTEXT_FILE"
)

// Environ contains the environment of a recipe.
type Environ struct {
	// Vars holds "NAME=value" for the variables of the agent, followed by the variables of the recipe. Each name occurs
	// once.
	Vars []string
	// Warnings report names that became equal when invalid characters were replaced (PL-38).
	Warnings []string
}

// Lookup returns the value of a variable.
func (e Environ) Lookup(name string) (value string, found bool) {
	for _, v := range e.Vars {
		if key, value, _ := strings.Cut(v, "="); key == name {
			return value, true
		}
	}
	return "", false
}

// Of returns the environment of a call (PL-35 to PL-40). contextPath is the path of the JSON file, or "" if there is
// none. Of returns an error if a value cannot be stored in an environment, or if a limit is exceeded (PL-41).
func Of(c *plugin.Call, contextPath string) (Environ, error) {
	b := builder{indexByName: make(map[string]int)}
	for _, v := range c.Environ {
		if key, value, ok := strings.Cut(v, "="); ok && key != "" {
			b.put(variable{name: key, value: value, origin: key})
		}
	}

	b.addExports(&c.View)
	b.addAncestors(c.View.Ancestors)
	b.addIdentity(&c.View)
	b.addImports(c.View.Imports)
	b.group++

	configured := Configured(c.View.Policy.Variables)
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		b.setPlain(name, configured[name])
	}

	b.group++
	b.setPlain(filesDir, filepath.Join(c.Dir, "files"))

	if c.DataDir != "" {
		b.setPlain(dataDir, c.DataDir)
		b.setPlain(configDir, c.ConfigDir)
	}

	if c.Op == lifecycle.Update && c.Change != nil {
		b.addChange(c.Change)
	}

	b.addCaller(c, contextPath)
	return b.build()
}

// Configured returns the variables that the user has set for a component. The references to secrets in env must already
// have been replaced.
func Configured(env model.Env) map[string]string {
	decoded := map[string]string{}
	plain := env.Values()
	for name, value := range plain {
		if name, ok := strings.CutPrefix(name, model.EnvEncoded); ok {
			text, _ := base64.StdEncoding.DecodeString(value) // like any secret, it is empty if it was refused
			_, decoded[name], _ = strings.Cut(string(text), "=")
			delete(plain, model.EnvEncoded+name)
		}
	}

	maps.Copy(decoded, plain)
	return decoded
}

// builder collects variables in the groups that PL-35 defines. Later groups override earlier ones. Within a group, the
// first variable wins.
type builder struct {
	// group is the number of the group that is being added.
	group       int
	list        []variable
	indexByName map[string]int
	warnings    []string
}

// variable is an environment variable with the number of the group that has set it.
type variable struct {
	name, value string
	group       int
	origin      string // the name in the model, for messages
}

// put adds a variable to the current group, or overrides a variable of an earlier group. If another variable of the
// same group already has the name, put keeps that variable and records a warning.
func (b *builder) put(v variable) {
	v.group = b.group
	i, taken := b.indexByName[v.name]
	switch {
	case !taken:
		b.indexByName[v.name] = len(b.list)
		b.list = append(b.list, v)
	case b.list[i].group < v.group:
		b.list[i] = v
	case b.list[i].origin != v.origin:
		b.warnings = append(b.warnings, fmt.Sprintf("%s and %s both have the name %s in the environment: "+
			"the recipe gets the first one", b.list[i].origin, v.origin, v.name))
	}
}

// setPlain sets a variable whose name is valid in every shell.
func (b *builder) setPlain(name, value string) {
	b.put(variable{name: name, value: value, origin: name})
}

// set sets a variable whose name may contain any character. It sets the variable under its unchanged name, if the
// system allows that, and under a name that is valid in every shell (PL-38).
func (b *builder) set(name, value, from string) {
	mangled := Mangle(name)
	b.put(variable{name: mangled, value: value, origin: from})
	if name != mangled && name != "" && !strings.ContainsAny(name, "=\x00") {
		b.put(variable{name: name, value: value, origin: from})
	}
}

// addExports adds group 1, which has the exports under their local names, then under their full names (PL-36).
func (b *builder) addExports(v *agent.View) {
	b.group++

	for _, e := range Locals(v.Component, v.Exports) {
		_, local := model.SplitName(e.Name)
		b.set(local, e.Value.Text, e.Name)
	}

	for _, e := range v.Exports {
		if prefix, local := model.SplitName(e.Name); prefix != "" && e.Value.Set {
			b.set(prefix+"_"+local, e.Value.Text, e.Name)
		}
	}
}

// Locals returns the exports that get a variable with their local name (PL-36). It keeps their order and omits exports
// without a value. If several exports have the same local name, the export of the component itself wins, or else the
// first export with a prefix. The component also has all inherited variables under its own name (MOD-72), so no other
// rule is needed.
func Locals(component string, exports []model.Variable) (list []model.Variable) {
	at := make(map[string]int, len(exports))

	rank := func(name string) int {
		switch prefix, _ := model.SplitName(name); prefix {
		case component:
			return 0
		case "":
			return 2
		}
		return 1
	}

	for _, e := range exports {
		if !e.Value.Set {
			continue
		}

		_, local := model.SplitName(e.Name)
		i, taken := at[local]
		switch {
		case !taken:
			at[local] = len(list)
			list = append(list, e)
		case rank(e.Name) < rank(list[i].Name):
			list[i] = e
		}
	}

	return list
}

// addAncestors adds group 2, which has the exports of the ancestors. If several ancestors have the same component, the
// nearest one wins.
func (b *builder) addAncestors(list []agent.Ancestor) {
	b.group++
	seen := make(map[string]bool, len(list))
	for _, a := range list {
		if seen[a.Component] {
			continue
		}

		seen[a.Component] = true

		for _, e := range Locals(a.Component, a.Exports) {
			_, local := model.SplitName(e.Name)
			b.set(ancestorPrefix+a.Component+"_"+local, e.Value.Text, e.Name+" of "+a.Path)
		}
	}
}

// addIdentity adds group 3, which has the name, the path and the component of the instance.
func (b *builder) addIdentity(v *agent.View) {
	b.group++
	b.setPlain(instanceName, v.Name)
	b.setPlain(instancePath, v.Path)
	b.setPlain(componentName, v.Component)
	b.setPlain(cleanPath, Clean(v.Path))
	b.setPlain(cleanReversed, CleanReversed(v.Path))
}

// addImports adds group 4, which has the number of imports of each prefix, and their paths and variables (PL-39,
// PL-40).
func (b *builder) addImports(list []agent.Imports) {
	b.group++

	for _, p := range list {
		b.set(p.Prefix+sizeSuffix, strconv.Itoa(len(p.From)), "the number of imports of "+p.Prefix)

		for i, imp := range p.From {
			start := p.Prefix + "_" + strconv.Itoa(i)
			b.set(start+nameSuffix, imp.Path, "the path of "+imp.Path)
			for _, v := range importedVariables(imp.Vars) {
				b.set(start+"_"+v.local, v.Value.Text, v.Name+" of "+imp.Path)
			}
		}
	}
}

// localVariable is a variable together with its name without the prefix.
type localVariable struct {
	model.Variable
	local string
}

// importedVariables returns the variables of an import that have a value.
func importedVariables(vars []model.Variable) (list []localVariable) {
	for _, v := range vars {
		if _, local := model.SplitName(v.Name); v.Value.Set {
			list = append(list, localVariable{v, local})
		}
	}
	return list
}

// addChange adds group 6, which describes the import that has caused an update. The historical platform documented the
// variables of the import, but did not set them.
func (b *builder) addChange(c *agent.Change) {
	b.group++
	b.setPlain(updateStatus, c.Status.String())
	b.setPlain(changedPath, c.Path)
	b.setPlain(changedComponent, c.Prefix)

	for _, v := range importedVariables(c.Vars) {
		b.set(changedPrefix+v.local, v.Value.Text, v.Name+" of "+c.Path)
	}
}

// addCaller adds group 7, which identifies the agent and the request. It omits unknown values.
func (b *builder) addCaller(c *plugin.Call, contextPath string) {
	b.group++

	for _, v := range [...][2]string{
		{applicationName, c.Who.App},
		{scopedPath, c.Who.Scope},
		{domain, c.Who.Domain},
		{action, c.Op.String()},
		{requestID, c.Who.Request},
		{traceParent, c.Who.Trace},
		{contextFile, contextPath},
	} {
		if v[1] != "" {
			b.setPlain(v[0], v[1])
		}
	}
}

// build returns the collected variables. It returns an error if a value contains a zero byte or a size limit is
// exceeded.
func (b *builder) build() (Environ, error) {
	e := Environ{Vars: make([]string, 0, len(b.list)), Warnings: b.warnings}
	total := 0
	for _, v := range b.list {
		n := len(v.name) + len(v.value) + 2 // the equals sign and the zero byte at the end
		total += n
		switch {
		case strings.IndexByte(v.value, 0) >= 0:
			return e, fmt.Errorf("set %s for the recipe: the value of %s contains a zero byte, which is not allowed "+
				"in an environment", v.name, v.origin)
		case n > MaxVariable:
			return e, fmt.Errorf("set %s for the recipe: %s has %d bytes, the limit of a variable is %d; "+
				"export something shorter, such as the address of a file", v.name, v.origin, n, MaxVariable)
		}

		e.Vars = append(e.Vars, v.name+"="+v.value)
	}

	if total > MaxTotal {
		return e, fmt.Errorf("set the environment of the recipe: it has %d bytes in %d variables, the limit is %d; "+
			"import or export less", total, len(b.list), MaxTotal)
	}

	return e, nil
}

// Mangle returns a name that is valid in every shell. Each sequence of invalid characters becomes one underscore, and
// a digit at the beginning gets an underscore before it (PL-38).
func Mangle(name string) string {
	var m strings.Builder
	strange := false
	for i := range len(name) {
		c := name[i]
		word := c == '_' || (c >= '0' && c <= '9') || (c|0x20 >= 'a' && c|0x20 <= 'z')
		switch {
		case word && m.Len() == 0 && c >= '0' && c <= '9':
			m.WriteByte('_')
			m.WriteByte(c)
		case word:
			m.WriteByte(c)
		case !strange:
			m.WriteByte('_')
		}

		strange = !word
	}

	return m.String()
}

// Clean returns a path for use in names: without its first slash, with underscores instead of special characters
// (PL-37).
func Clean(path string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || (r >= '0' && r <= '9') || (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') {
			return r
		}
		return '_'
	}, strings.TrimPrefix(path, "/"))
}

// CleanReversed is like Clean, but reverses the order of the names in the path (PL-37).
func CleanReversed(path string) string {
	names := strings.Split(strings.TrimPrefix(path, "/"), "/")
	for a, z := 0, len(names)-1; a < z; a, z = a+1, z-1 {
		names[a], names[z] = names[z], names[a]
	}
	return Clean(strings.Join(names, "/"))
}
