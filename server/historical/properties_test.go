package historical

import (
	"testing"

	"github.com/roboconf/workbench/model/properties"
)

// A value is set in any text, and adds or changes no other key.
func FuzzWithValues(f *testing.F) {
	f.Add("# c\nkey: a\\\n  b\nother = 1\\", "x\nother = 2")
	f.Add("\uFEFFother = 1\r\n", `\`)

	f.Fuzz(func(t *testing.T, text, value string) {
		values := map[string]string{"key": value}
		before := properties.Parse(text)

		after := properties.Parse(withValues(text, values))
		if got := after.Value("key"); got != value && got != properties.Parse(withValues("", values)).Value("key") {
			t.Errorf("the value is %q in %q", got, after.Text())
		}

		for _, e := range append(before.Entries, after.Entries...) {
			if e.Key != "key" && before.Value(e.Key) != after.Value(e.Key) {
				t.Errorf("%q has changed in %q", e.Key, after.Text())
			}
		}
	})
}
