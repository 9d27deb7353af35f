package image

import (
	"reflect"
	"testing"
)

func TestASubpathStaysInsideOfItsVolume(t *testing.T) {
	for text, want := range map[string]string{
		"rows:/data:ro,subpath=a/b": "a/b", "rows:/data:subpath=..": "", "rows:/data:subpath=a/../..": "",
		"rows:/data:subpath=/etc": "", "./rows:/data:subpath=a": "",
	} {
		if v, err := ParseVolume(text); v.Subpath != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %+v, %v", text, v, err)
		}
	}
}

// A valid definition reaches the machine unchanged.
func FuzzVolumeDefinition(f *testing.F) {
	for _, value := range []string{
		"", "external", "name=a, copy-from=b", `["driver=x", "option.o=a,b=c"]`, "external, driver=x",
	} {
		f.Add(value)
	}

	f.Fuzz(func(t *testing.T, value string) {
		d, err := ParseVolumeDefinition("rows", Items(string([]rune(value))))
		if err != nil {
			return
		}

		if got, err := VolumeDefinitionIn(d.Properties("rows"), "rows"); err != nil || !reflect.DeepEqual(got, d) {
			t.Errorf("%+v became %+v, %v", d, got, err)
		}
	})
}
