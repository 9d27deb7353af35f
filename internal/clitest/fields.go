package clitest

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// hasFields compares what a program printed last with what 8edc737 printed: hasFields FILE.
// Each field of then must be there, with the same kind of value.
func hasFields(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: hasFields FILE")
	}
	then, err := fieldsOf(ts.ReadFile(args[0]))
	ts.Check(err)
	now, err := fieldsOf(ts.ReadFile("stdout"))
	ts.Check(err)
	if len(then) == 0 {
		ts.Fatalf("%s has no field", args[0])
	}
	for _, field := range slices.Sorted(maps.Keys(then)) {
		if !now[field] {
			ts.Fatalf("the field is gone, or has another kind of value: %s", field)
		}
	}
}

// fieldsOf returns the fields of JSON values that follow each other, with their kinds, such as ".instances[].path string".
func fieldsOf(text string) (map[string]bool, error) {
	fields := map[string]bool{}
	for d := json.NewDecoder(strings.NewReader(text)); ; {
		var value any
		if err := d.Decode(&value); err == io.EOF {
			return fields, nil
		} else if err != nil {
			return nil, err
		}
		addFields(fields, "", value)
	}
}

func addFields(fields map[string]bool, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		fields[path+" object"] = true
		for name, v := range value {
			addFields(fields, path+"."+name, v)
		}
	case []any:
		fields[path+" array"] = true
		for _, v := range value {
			addFields(fields, path+"[]", v)
		}
	default:
		fields[fmt.Sprintf("%s %T", path, value)] = true
	}
}
