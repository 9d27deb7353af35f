package api

import (
	"encoding"
	"encoding/json"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/invopop/jsonschema"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

const module = "github.com/roboconf/workbench/"

// schemas describes Go types as JSON Schema, with their comments as descriptions.
type schemas struct {
	t         *testing.T
	reflector jsonschema.Reflector
	comments  jsonschema.Reflector // only its CommentMap is used
	parsed    map[string]bool      // the packages whose comments are there
	types     map[string]reflect.Type
	named     jsonschema.Definitions
}

func newSchemas(t *testing.T) *schemas {
	s := &schemas{t: t, parsed: map[string]bool{}, types: map[string]reflect.Type{}, named: jsonschema.Definitions{}}
	s.reflector = jsonschema.Reflector{
		Anonymous: true, AllowAdditionalProperties: true, // later versions add fields
		Namer: s.name, Mapper: scalarSchema, LookupComment: s.comment,
	}
	return s
}

// name returns the name of the schema of a type. Outside of the API, it begins with that of its package.
func (s *schemas) name(t reflect.Type) string {
	name := t.Name()
	if pkg := path.Base(t.PkgPath()); name != "" && !inAPI(t) {
		if pkg == "status" || pkg == "operation" { // generated clients have these names
			pkg = "manager"
		}
		name = capital(pkg) + name
	}

	if other := s.types[name]; name != "" && other != nil && other != t {
		s.t.Errorf("%s and %s have one name in the document", t, other)
	}

	s.types[name] = t
	return name
}

func inAPI(t reflect.Type) bool {
	return strings.HasPrefix(t.PkgPath(), module+"runtime/api") && path.Base(t.PkgPath()) != "visit"
}

func capital(text string) string {
	if text == "" {
		return ""
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// scalarSchema is textSchema, and marks large integers such as revisions, for which generators may take 32 bits.
func scalarSchema(t reflect.Type) *jsonschema.Schema {
	if text := textSchema(t); text != nil || (t.Kind() != reflect.Int64 && t.Kind() != reflect.Uint64) {
		return text
	}
	return &jsonschema.Schema{Type: "integer", Format: "int64"}
}

// textSchema returns the schema of a type of ours that is written as text; nil for other types.
func textSchema(t reflect.Type) *jsonschema.Schema {
	if !strings.HasPrefix(t.PkgPath(), module) || !t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return nil
	}

	text := &jsonschema.Schema{Type: "string"}
	if t == reflect.TypeFor[lifecycle.State]() {
		for _, state := range lifecycle.States() {
			text.Enum = append(text.Enum, state.String())
		}
	}

	return text
}

var (
	// requirement matches references to the specification, which users of the API do not have.
	requirement = regexp.MustCompile(` \([A-Z]+-\d+[^)]*\)`)
	// goName matches the words that may be names of fields.
	goName = regexp.MustCompile(`\b[A-Z]\w*`)
)

// comment returns the comment of a type or of one of its fields as sentences, with the JSON names of fields.
func (s *schemas) comment(t reflect.Type, field string) string {
	dir, ours := strings.CutPrefix(t.PkgPath(), module)
	if ours && !s.parsed[dir] {
		s.parsed[dir] = true
		err := s.comments.AddGoComments(module+"runtime/api", "../../"+dir, jsonschema.WithFullComment())
		if err != nil {
			s.t.Fatal(err)
		}
	}

	text := s.comments.CommentMap[strings.TrimSuffix(t.PkgPath()+"."+t.Name()+"."+field, ".")]
	text = requirement.ReplaceAllString(strings.Join(strings.Fields(text), " "), "")
	if text == "" {
		return ""
	}

	if field != "" {
		text = strings.TrimPrefix(strings.TrimPrefix(text, field+" is "), field+" are ")
		text = goName.ReplaceAllStringFunc(text, func(word string) string {
			if f, ok := t.FieldByName(word); ok && !f.Anonymous {
				return "`" + jsonName(f) + "`"
			}
			return word
		})
	}

	return strings.TrimSuffix(capital(text), ".") + "."
}

func jsonName(f reflect.StructField) string {
	if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
		return name
	}
	return f.Name
}

// value returns the schema of a value of a response. Structs are references to s.named.
func (s *schemas) value(t reflect.Type) *jsonschema.Schema {
	root := s.reflector.ReflectFromType(t)
	for name, schema := range root.Definitions {
		allowNull(s.types[name], schema)
		s.named[name] = schema
	}

	root.Version = ""
	root.Definitions = nil
	return root
}

// allowNull allows null in the fields of a struct for which encoding/json writes that.
func allowNull(t reflect.Type, schema *jsonschema.Schema) {
	if t.Kind() != reflect.Struct {
		return
	}

	for _, f := range reflect.VisibleFields(t) {
		kinds := []reflect.Kind{reflect.Slice, reflect.Map, reflect.Pointer}
		name := jsonName(f)
		property, there := schema.Properties.Get(name)
		if !there || property.AnyOf != nil || !slices.Contains(kinds, f.Type.Kind()) ||
			!slices.Contains(schema.Required, name) {
			continue
		}

		nullable := &jsonschema.Schema{Description: property.Description}
		nullable.AnyOf = []*jsonschema.Schema{property, {Type: "null"}}
		property.Description = ""
		schema.Properties.Set(name, nullable)
	}
}

// parameters returns the schema of the parameters of a request. Each may be missing, and unknown ones are refused.
func (s *schemas) parameters(t reflect.Type) *jsonschema.Schema {
	s.value(t)
	schema := *s.named[s.name(t)]
	schema.Required = nil
	schema.AdditionalProperties = jsonschema.FalseSchema
	return &schema
}

// fieldsOf returns the names of the properties of an object, in the order of its Go type.
func fieldsOf(schema *jsonschema.Schema) []string {
	if schema.Properties == nil {
		return nil
	}
	return slices.Collect(schema.Properties.KeysFromOldest())
}

// inDocument converts a schema for the OpenAPI document.
func (s *schemas) inDocument(schema *jsonschema.Schema) *openapi3.SchemaRef {
	text, err := json.Marshal(schema)
	converted := &openapi3.SchemaRef{}
	if err == nil {
		err = converted.UnmarshalJSON([]byte(strings.ReplaceAll(string(text), "#/$defs/", "#/components/schemas/")))
	}

	if err != nil {
		s.t.Fatal(err)
	}

	return converted
}
