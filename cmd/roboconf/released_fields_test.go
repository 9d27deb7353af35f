package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// hasFields compares what a program printed last with what a released version printed: hasFields FILE.
func hasFields(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: hasFields FILE")
	}

	then := ts.ReadFile(args[0])
	if strings.TrimSpace(then) == "" {
		ts.Fatalf("%s has no field", args[0])
	}

	ts.Check(keepsFields(then, ts.ReadFile("stdout")))
}

// keepsFields returns an error unless each field of the JSON values then is in now, with the same kind of value.
func keepsFields(then, now string) error {
	wanted, err := fieldsOf(then)
	if err != nil {
		return err
	}

	found, err := fieldsOf(now)
	if err != nil {
		return err
	}

	maps.DeleteFunc(wanted, func(field string, _ bool) bool { return found[field] })
	if len(wanted) > 0 {
		return fmt.Errorf("these fields are gone, or have another kind of value: %q", slices.Sorted(maps.Keys(wanted)))
	}

	return nil
}

// fieldsOf returns the fields of JSON values that follow each other, with their kinds, such as ".instances[].path
// string".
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
