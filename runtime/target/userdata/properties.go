package userdata

import (
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/i18n"
)

// parseProperties parses Java properties (TG-42). If a key occurs twice, the last value is used.
func parseProperties(text string) (map[string]string, error) {
	if len(text) > MaxBytes {
		return nil, i18n.Errorf("%d bytes, the limit is %d", len(text), MaxBytes)
	}
	if !utf8.ValidString(text) {
		return nil, i18n.Errorf("the text is not UTF-8")
	}

	entries, err := javaprops.Decode(text)
	if err != nil {
		return nil, err
	}

	keys := make(map[string]string, len(entries))
	for n, e := range entries {
		if e.Key == "" {
			return nil, i18n.Errorf("entry %d has no key", n+1)
		}
		keys[e.Key] = e.Value
	}

	return keys, nil
}

// formatProperty returns a property as a line of text.
func formatProperty(key, value string) string { return javaprops.Encode(key, value, ":") }
