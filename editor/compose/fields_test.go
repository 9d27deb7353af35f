package compose

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/testing/golden"
)

// Each key that compose-go knows has an entry in the tables. A new version with more keys fails here until they are
// added.
func TestEveryFieldOfTheLibraryHasItsTreatment(t *testing.T) {
	for name, walk := range map[string]struct {
		table map[string]treatment
		typ   reflect.Type
	}{
		"service": {serviceTreatments, reflect.TypeFor[types.ServiceConfig]()},
		"file":    {topLevelTreatments, reflect.TypeFor[types.Project]()},
	} {
		seen := map[string]bool{"include": true, "version": true, "x-...": true} // the library resolves these itself
		var scan func(path string, typ reflect.Type)
		scan = func(path string, typ reflect.Type) {
			for _, f := range yamlFields(typ) {
				at := strings.TrimPrefix(path+"."+f.key, ".")
				entry, known := walk.table[at]

				inner := structType(f.typ)
				seen[at] = true
				switch {
				case inner != nil && (!known || (entry.Fate == "" && !entry.coversSubkeys)):
					scan(at, inner)
				case !known && at != "name":
					t.Errorf("%s: nothing says what becomes of %s", name, at)
				}
			}
		}

		scan("", walk.typ)
		for key := range walk.table {
			if !seen[key] {
				t.Errorf("%s: the library has no %s", name, key)
			}
		}
	}
}

// Each key of a service changes the files or has a note, unless the table says that it does not affect the application.
func TestEveryKeyOfAServiceIsTold(t *testing.T) {
	convert := func(s types.ServiceConfig) (*Application, error) {
		other := types.ServiceConfig{Name: "other"}
		other.Image = "x"

		r := &reader{
			dir:         "/project",
			source:      Source{Root: "/project"},
			lines:       &lineIndex{},
			missingVars: map[string]bool{},
		}
		return newConversion(r, &types.Project{
			Name:     "demo",
			Services: types.Services{"one": s, "other": other},
		}, "").run()
	}

	plain := types.ServiceConfig{Name: "one"}
	plain.Image = "x"

	without, err := convert(plain)
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range yamlFields(reflect.TypeFor[types.ServiceConfig]()) {
		// numbers
		if f.key == "name" || f.key == "scale" || f.key == "expose" || serviceTreatments[f.key].Fate == Idle {
			continue
		}

		s := plain
		fill(reflect.ValueOf(&s).Elem().FieldByIndex(f.index), 0)
		if app, err := convert(s); err == nil && reflect.DeepEqual(app, without) {
			t.Errorf("%s is lost without a word", f.key)
		}
	}
}

// fill sets a value, and all values inside it, to something that is not empty.
func fill(v reflect.Value, depth int) {
	switch v.Kind() {
	case reflect.String:
		v.SetString("other")

	case reflect.Bool:
		v.SetBool(true)

	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(1)

	case reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(1)

	case reflect.Float32, reflect.Float64:
		v.SetFloat(1)

	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), depth)

	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(v.Index(0), depth+1)
		fill(v.Index(1), depth+1)

	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		value := reflect.New(v.Type().Elem()).Elem()
		fill(value, depth+1)
		v.SetMapIndex(reflect.ValueOf("other").Convert(v.Type().Key()), value)

	case reflect.Struct:
		for _, f := range yamlFields(v.Type()) {
			if f.key != "disable" && depth < 6 { // a disabled health check counts as missing
				fill(v.FieldByIndex(f.index), depth+1)
			}
		}
	}
}

// The table in docs/reference/compose-keys.md is the same as in the code. "make generate" updates it.
func TestFreshTable(t *testing.T) {
	var b strings.Builder
	row := func(key string, t treatment) {
		fate := t.Fate
		text := t.Text
		if t.option != "" {
			text = "`option." + t.option + "`"
		}

		if t.onlyValue != "" {
			text += ", for `" + t.onlyValue + "` only"
		}
		if fate == "" {
			fate = Kept
		}
		if len(t.harmlessValues) > 0 {
			text += "; equivalent here: `" + strings.Join(t.harmlessValues, "`, `") + "`"
		}

		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", key, fate, text)
	}

	b.WriteString("| Key | Result | Details |\n| --- | --- | --- |\n")

	for _, key := range sortedKeys(topLevelTreatments) {
		row(key, topLevelTreatments[key])
	}

	b.WriteString("\n| Key of a service | Result | Details |\n| --- | --- | --- |\n")

	for _, key := range sortedKeys(serviceTreatments) {
		row(key, serviceTreatments[key])
	}

	golden.Section(t, "../../docs/reference/compose-keys.md", b.String())
}
