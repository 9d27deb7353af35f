package historical

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/target"
)

// maskSecrets returns values with the secrets masked (TG-161). A value is a secret if keys says so or, if keys does not
// describe it, if its name suggests so.
func maskSecrets(values map[string]string, keys []targetkeys.Key) map[string]string {
	var about target.Description
	for name := range values {
		if k, known := targetkeys.Known(keys, name); known && (k.Secret || k.Name == name) {
			about.Properties = append(about.Properties, target.Property{Key: name, Secret: k.Secret})
		}
	}
	return about.Public(values)
}

// mapValues returns the text of a properties file in which each value is replaced by the result of change. Lines whose
// value is unchanged are kept as they are.
func mapValues(text string, change func(key, value string) string) string {
	var b strings.Builder
	for _, line := range properties.Parse(text).Lines {
		written := text[line.Span.Start:line.Span.End]
		if line.Kind == properties.Property {
			if value := change(line.Entry.Key, line.Entry.Value); value != line.Entry.Value {
				written = javaprops.Encode(line.Entry.Key, value, "")
			}
		}
		b.WriteString(written)
	}

	return b.String()
}

// withValues returns the text of a properties file in which the given keys have the given values. New keys are put
// first, because the last line may lack a newline.
func withValues(text string, values map[string]string) string {
	missing := maps.Clone(values)
	text = mapValues(strings.TrimPrefix(text, "\uFEFF"), func(key, old string) string {
		delete(missing, key)
		if value, ok := values[key]; ok {
			return value
		}
		return old
	})

	for _, key := range slices.Backward(slices.Sorted(maps.Keys(missing))) {
		text = javaprops.Encode(key, missing[key], "") + text
	}

	return text
}
