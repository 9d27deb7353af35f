package secretenv

import (
	"slices"
	"testing"
)

func TestMarkedSecretsAreFound(t *testing.T) {
	env := map[string]string{"URL": "db://me:s3cret@host", "a:b": "it's é", "DEBUG": "1", "PLAIN": "text"}
	Mark(env, []string{"s3cret", "it's é", "1", "of the cloud"})

	var environ []string
	for name, value := range env {
		environ = append(environ, name+"="+value)
	}

	want := []string{`it'\''s é`, "it's é", `it\'s \303\251`, "s3cret"}
	if got := Secrets(environ); !slices.Equal(got, want) {
		t.Errorf("%s gives %q", env[Variable], got)
	}
}

func TestWrongPlacesAreIgnored(t *testing.T) {
	if got := Secrets([]string{"A=text", Variable + "=0:9:A -1:2:A 3:1:A 0:2:B A"}); got != nil {
		t.Errorf("%q", got)
	}
}
