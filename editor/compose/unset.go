package compose

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// unset returns the names of the variables without a value in a part of a service, sorted and joined.
func (c *conversion) unset(part any) string {
	text, _ := json.Marshal(part) // the types of the library are made for it
	var names []string
	for _, e := range c.entries(string(text)) {
		if e.value == "" {
			names = append(names, e.name)
		}
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

// askUnset adds a note that asks for variables without a value. result says what was converted without them.
func (c *conversion) askUnset(service, key, names, result string) {
	c.note(service, ToDo, key, "%s has no value in .env, so %s: set it there and convert again", names, result)
}

// unsetAsEmpty are the keys in which a variable without a value is empty, as in Compose. The code that converts the
// other keys reports their variables.
var unsetAsEmpty = set(`container_name expose hostname networks profiles restart stop_signal`)

// describeUnset reports the variables without a value in the keys of unsetAsEmpty.
func (c *conversion) describeUnset(s *service) {
	config := reflect.ValueOf(s.ServiceConfig)
	for _, f := range fieldsOf(reflect.TypeFor[types.ServiceConfig]()) {
		if !unsetAsEmpty[f.key] {
			continue
		}
		if names := c.unset(config.FieldByIndex(f.index).Interface()); names != "" {
			c.askUnset(s.Name, f.key, names, "it is empty")
		}
	}
}

// mount returns a volume in the short syntax, SOURCE:TARGET, in a form that the library accepts. A source that starts
// with a variable without a value is a path of the host, as it is for Compose. PWD is the folder of the file, because
// Compose gets it from the shell that runs there.
func (v *vault) mount(text string) string {
	text = v.replace(text, func(e entry) string {
		switch {
		case e.name == "PWD" && e.value == "":
			return "."
		case e.value == "" || e.secret:
			return v.sign(e)
		}
		return e.value
	})
	if _, isVariable := v.find(first(text)); isVariable && strings.Contains(text, ":") {
		return "./" + text
	}
	return text
}
