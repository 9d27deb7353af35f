package compose

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// serviceKeys returns the possible keys of a service, sorted.
func serviceKeys() []string {
	var keys []string
	for _, f := range yamlFields(reflect.TypeFor[types.ServiceConfig]()) {
		keys = append(keys, f.key)
	}

	slices.Sort(keys)
	return keys
}

// yamlField is a struct field of the Compose library, with its key in a file.
type yamlField struct {
	key   string
	index []int
	typ   reflect.Type
}

// yamlFields returns the fields of a struct that a file can contain, including embedded fields but not extensions
// (x-...).
func yamlFields(t reflect.Type) []yamlField {
	var all []yamlField
	for i := range t.NumField() {
		f := t.Field(i)
		key, rest, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case !f.IsExported() || key == "-" || f.Type == reflect.TypeFor[types.Extensions]():
			// The field is not a key of a file.
		case key == "" && strings.Contains(rest, "inline"):
			for _, inner := range yamlFields(f.Type) {
				inner.index = append([]int{i}, inner.index...)
				all = append(all, inner)
			}
		default:
			if key == "" {
				key = strings.ToLower(f.Name)
			}
			all = append(all, yamlField{key, []int{i}, f.Type})
		}
	}

	return all
}

// structType returns the struct type that t refers to through pointers, slices and maps, or nil if there is none.
func structType(t reflect.Type) reflect.Type {
	for {
		switch t.Kind() {
		case reflect.Struct:
			return t
		case reflect.Pointer, reflect.Slice, reflect.Map:
			t = t.Elem()
		default:
			return nil
		}
	}
}

// structValues returns the structs that a value refers to, in slice order or sorted by map key.
func structValues(v reflect.Value) (found []reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		return []reflect.Value{v}
	case reflect.Pointer:
		if !v.IsNil() {
			return structValues(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			found = append(found, structValues(v.Index(i))...)
		}
	case reflect.Map:
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		for _, key := range keys {
			found = append(found, structValues(v.MapIndex(key))...)
		}
	}

	return found
}

// convertFields treats each non-empty field of a struct as the table defines. Keys that are not in the table are
// reported as left out.
func (c *conversion) convertFields(s *service, table map[string]treatment, path string, v reflect.Value) {
	for _, f := range yamlFields(v.Type()) {
		value := v.FieldByIndex(f.index)
		if isEmpty(value) || (path == "" && f.key == "name") {
			continue
		}

		key := strings.TrimPrefix(path+"."+f.key, ".")
		t, known := table[key]
		hasSubkeyTreatments := !known || (t.Fate == "" && !t.coversSubkeys)
		if structType(f.typ) != nil && hasSubkeyTreatments {
			for _, inner := range structValues(value) {
				c.convertFields(s, table, key, inner)
			}
			continue
		}

		if !known {
			t = leftOut("has no counterpart in the model")
		}

		c.applyTreatment(s, key, t, value)
	}
}

// applyTreatment sets the container option or adds the note that t defines for a key. s is nil for a top-level key.
func (c *conversion) applyTreatment(s *service, key string, t treatment, value reflect.Value) {
	name := ""
	if s != nil {
		name = s.Name
	}

	switch {
	case t.Fate == "" || t.Fate == Idle || slices.Contains(t.harmlessValues, fmt.Sprint(value)):
		// The key is converted elsewhere, has no effect, or has a harmless value.
	case t.onlyValue != "" && fmt.Sprint(value) != t.onlyValue:
		c.note(name, Left, key, "%v is left out: %s", value, i18n.FromKey(t.Text))
	case t.option != "":
		s.setOption(t.option, optionText(value))
		if t.needsConsent {
			c.note(name, Changed, key, "it gives access to this host, so up asks for your consent")
		}
	default:
		plain := i18n.Raw(strings.ReplaceAll(t.Text, "`", ""))
		c.note(name, t.Fate, key, "left out: %s", i18n.Bilingual(plain, i18n.FromKey(t.Text)))
	}
}

// isEmpty reports whether a value is empty, so that nothing is lost without it.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Pointer:
		return v.IsNil() || (v.Elem().Kind() == reflect.Struct && v.Elem().IsZero())
	default:
		return v.IsZero()
	}
}

// optionText formats a value as a container option (docker/option.go).
func optionText(v reflect.Value) string {
	switch value := reflect.Indirect(v).Interface().(type) {
	case types.HostsList:
		hosts := value.AsList(":")
		slices.Sort(hosts)
		return strings.Join(hosts, ",")

	case types.StringList:
		return strings.Join(value, ",")

	case []string:
		return strings.Join(value, ",")

	case types.Mapping:
		return formatAssignments(value)

	case map[string]string:
		return formatAssignments(value)

	case []types.DeviceMapping:
		var devices []string
		for _, d := range value {
			devices = append(devices, strings.TrimRight(d.Source+":"+d.Target+":"+d.Permissions, ":"))
		}
		return strings.Join(devices, ",")

	case map[string]*types.UlimitsConfig:
		limits := map[string]string{}
		for name, l := range value {
			limits[name] = fmt.Sprint(l.Single)
			if l.Single == 0 {
				limits[name] = fmt.Sprintf("%d:%d", l.Soft, l.Hard)
			}
		}
		return formatAssignments(limits)

	case types.UnitBytes:
		return fmt.Sprint(int64(value))

	case types.NanoCPUs:
		return formatNanoCPUs(float32(value))

	case float32:
		return formatNanoCPUs(value)

	default:
		return fmt.Sprint(value)
	}
}

func formatAssignments(m map[string]string) string {
	var list []string
	for _, name := range sortedKeys(m) {
		list = append(list, name+"="+m[name])
	}
	return strings.Join(list, ",")
}

// setOption sets a container option. Values for tmpfs are appended, because they come both from the key tmpfs and from
// volumes of that type.
func (s *service) setOption(name, value string) {
	if before := s.keys[image.KeyOption+name]; name == "tmpfs" && before != "" {
		value = before + "," + value
	}
	s.setNonEmpty(image.KeyOption+name, value)
}

// formatNanoCPUs formats a number of CPUs in billionths. The number is rounded to thousandths, because the library
// stores only about seven digits.
func formatNanoCPUs(cpus float32) string {
	return fmt.Sprint(int64(math.Round(float64(cpus)*1e3)) * 1e6)
}
