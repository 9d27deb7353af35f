package detect

import (
	"strings"
	"testing"
)

func FuzzSampleAndCode(f *testing.F) {
	f.Add("export A='b' # c\nB=\"d\nconst { C, D = 1 } = process.env;\nos.environ[\"EE\"]\n${FF:g}")
	f.Fuzz(func(t *testing.T, text string) {
		lines := strings.Count(text, "\n") + 1
		for _, s := range parseSettings(".env.example", text) {
			value := (&Description{}).defaultFrom(s, true)
			if !variableName.MatchString(s.Name) || s.At.Line > lines || strings.ContainsAny(value, "${}\n") {
				t.Errorf("%+v gives %q", s, value)
			}
		}

		for _, file := range []string{"a.ts", "a.py", "a.go", "a.rb", "application.yml"} {
			for _, v := range readsIn(file, text) {
				if !variableName.MatchString(v.Name) || v.At.Line > lines {
					t.Errorf("%s reads %+v", file, v)
				}
			}
		}
	})
}

func TestPortOfTheSampleForAnOwnDockerfile(t *testing.T) {
	setting := Setting{Name: "HTTP_PORT", Value: "5000"}
	if got := (&Description{}).defaultFrom(setting, true); got != "5000" {
		t.Errorf("a required port gets %q", got)
	}
}
