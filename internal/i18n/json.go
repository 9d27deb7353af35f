package i18n

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// MarshalText returns the text in English.
func (t Text) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads a plain string as a Raw text, which can no longer be translated.
func (t *Text) UnmarshalText(text []byte) error {
	*t = Raw(string(text))
	return nil
}

// jsonText is the JSON form of a Text. Only one of Format, Raw and Join is set.
type jsonText struct {
	Format string     `json:"format,omitempty"`
	Raw    string     `json:"raw,omitempty"`
	Join   *jsonText  `json:"join,omitempty"` // the separator of Args
	Args   []jsonText `json:"args,omitempty"`
}

func (t Text) toJSONText() jsonText {
	form, head, parts := t.unpack()
	switch form {
	case formVerbatim:
		return jsonText{Raw: head}
	case formJoined:
		return jsonText{Join: new(Text(head).toJSONText()), Args: mapSlice(parts, Text.toJSONText)}
	}

	return jsonText{Format: head, Args: mapSlice(parts, Text.toJSONText)}
}

func (t jsonText) toText() Text {
	switch {
	case t.Join != nil:
		return pack(formJoined, t.Join.toText(), mapSlice(t.Args, jsonText.toText))
	case len(t.Args) > 0:
		return pack(formFormatted, Text(t.Format), mapSlice(t.Args, jsonText.toText))
	}
	return cmp.Or(Text(t.Format), Raw(t.Raw))
}

const textsMember = `"texts":`

// Marshal is like json.Marshal, but keeps texts translatable. Text fields are still written as English strings, for
// readers that know nothing else. In addition, the object, or each object of an array, gets a member "texts" with the
// structure of each text, keyed by JSON Pointer.
func Marshal(value any) ([]byte, error) {
	data, err := json.Marshal(value)
	v := reflect.Indirect(reflect.ValueOf(value))
	if err != nil || !v.IsValid() || !hasTexts(v.Type()) {
		return data, err
	}
	if v.Kind() != reflect.Slice {
		return addTexts(data, v), nil
	}

	var items []json.RawMessage
	if err := json.Unmarshal(data, &items); err != nil {
		return nil, err
	}

	for i := range items {
		items[i] = addTexts(items[i], v.Index(i))
	}

	return json.Marshal(items)
}

// addTexts appends the member "texts" to object, which is the JSON of v. It returns object unchanged if v has no
// translatable text.
func addTexts(object []byte, v reflect.Value) []byte {
	texts := map[string]jsonText{}
	walkTexts(v, "", false, func(pointer string, field reflect.Value) {
		if t := Text(field.String()); t != "" && t[0] != formVerbatim {
			texts[pointer] = t.toJSONText()
		}
	})

	if len(texts) == 0 || !bytes.HasPrefix(object, []byte(`{"`)) || reflect.Indirect(v).Kind() != reflect.Struct {
		return object
	}

	values, _ := json.Marshal(texts) // These values always marshal.
	return slices.Concat(object[:len(object)-1], []byte(","+textsMember), values, []byte("}"))
}

// Unmarshal is the inverse of Marshal. A text without an entry in the member "texts" becomes Raw.
func Unmarshal(data []byte, value any) error {
	if err := json.Unmarshal(data, value); err != nil {
		return err
	}

	v := reflect.ValueOf(value).Elem()
	if !hasTexts(v.Type()) || !bytes.Contains(data, []byte(textsMember)) {
		return nil
	}
	if v.Kind() != reflect.Slice {
		return restoreTexts(data, v)
	}

	var items []json.RawMessage
	err := json.Unmarshal(data, &items)
	for i, item := range items {
		err = cmp.Or(err, restoreTexts(item, v.Index(i)))
	}

	return err
}

// restoreTexts sets the Text fields of v from the member "texts" of its JSON object.
func restoreTexts(object []byte, v reflect.Value) error {
	if reflect.Indirect(v).Kind() != reflect.Struct {
		return nil
	}

	var values struct {
		Texts map[string]jsonText `json:"texts"`
	}
	if err := json.Unmarshal(object, &values); err != nil {
		return err
	}

	walkTexts(v, "", true, func(pointer string, field reflect.Value) {
		if t, found := values.Texts[pointer]; found {
			field.SetString(string(t.toText()))
		}
	})

	return nil
}

var (
	textType       = reflect.TypeFor[Text]()
	pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1") // RFC 6901, section 3
)

// walkTexts calls visit for each Text that package json writes, except for texts inside interfaces. If modifies is set,
// changes that visit makes to map values are stored back.
func walkTexts(v reflect.Value, pointer string, modifies bool, visit func(pointer string, field reflect.Value)) {
	switch v.Kind() {
	case reflect.String:
		visit(pointer, v)
	case reflect.Pointer:
		walkTexts(v.Elem(), pointer, modifies, visit)
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			walkTexts(v.Index(i), pointer+"/"+strconv.Itoa(i), modifies, visit)
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			item := reflect.New(v.Type().Elem()).Elem()
			item.Set(v.MapIndex(key))
			walkTexts(item, pointer+"/"+pointerEscaper.Replace(fmt.Sprint(key)), modifies, visit)
			if modifies {
				v.SetMapIndex(key, item)
			}
		}
	case reflect.Struct:
		for _, f := range textFields(v.Type()) {
			walkTexts(v.Field(f.index), pointer+f.pointerStep, modifies, visit)
		}
	}
}

// textField is a struct field that contains texts.
type textField struct {
	index int
	// pointerStep is what the field adds to the JSON Pointer. It is "" for an embedded struct.
	pointerStep string
}

// These caches have a reflect.Type as key.
var fieldsByType, hasTextsByType sync.Map

// textFields returns the fields of a struct type that are encoded as JSON and can contain a Text. It caches the result.
func textFields(t reflect.Type) []textField {
	if known, found := fieldsByType.Load(t); found {
		return known.([]textField)
	}

	var fields []textField
	for f := range t.Fields() {
		switch name, _, _ := strings.Cut(f.Tag.Get("json"), ","); {
		case name == "-" || (!f.IsExported() && !f.Anonymous) || !hasTexts(f.Type):
		case f.Anonymous && name == "":
			fields = append(fields, textField{f.Index[0], ""})
		default:
			fields = append(fields, textField{f.Index[0], "/" + cmp.Or(name, f.Name)})
		}
	}

	fieldsByType.Store(t, fields)
	return fields
}

// hasTexts reports whether a value of a type can contain a Text. It caches the result.
func hasTexts(t reflect.Type) bool {
	known, found := hasTextsByType.Load(t)
	if !found {
		known = reachesText(t, map[reflect.Type]bool{})
		hasTextsByType.Store(t, known)
	}
	return known.(bool)
}

// reachesText reports whether t is Text, or contains it through fields, elements or pointers. It adds the visited types
// to seen, and returns false for a type that is already there.
func reachesText(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}

	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return reachesText(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if reachesText(f.Type, seen) {
				return true
			}
		}
	}

	return t == textType
}
