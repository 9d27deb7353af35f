package cli

import (
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// The environment is asked in the order of POSIX; --lang wins over it.
func TestLanguage(t *testing.T) {
	for _, c := range []struct {
		env  map[string]string
		want diag.Language
	}{
		{nil, diag.English},
		{map[string]string{"LANGUAGE": "de:fr_BE:en", "LANG": "en_US.UTF-8"}, diag.French},
		{map[string]string{"LANGUAGE": "en", "LANG": "fr_FR.UTF-8"}, diag.English},
		{map[string]string{"LANGUAGE": "fr", "LC_ALL": "C"}, diag.English},
		{map[string]string{"LANG": "fr_CA.UTF-8"}, diag.French},
		{map[string]string{"LANG": "fr_FR.UTF-8", "LC_MESSAGES": "en_GB.UTF-8"}, diag.English},
		{map[string]string{"LC_ALL": "fr", "LC_MESSAGES": "en", "LANG": "en"}, diag.French},
		{map[string]string{"LANG": "de_DE.UTF-8"}, diag.English},
	} {
		if got := languageFromEnv(func(name string) string { return c.env[name] }); got != c.want {
			t.Errorf("%v: %d, want %d", c.env, got, c.want)
		}
	}

	t.Setenv("LANGUAGE", "")
	t.Setenv("LC_ALL", "fr_FR.UTF-8")

	asked := languageFlag("en")
	if got := (Streams{lang: &asked}).Language(); got != diag.English {
		t.Error("--lang does not win over the environment")
	}

	if got := (Streams{lang: new(languageFlag)}).Language(); got != diag.French {
		t.Error("without --lang the environment does not count")
	}
}
