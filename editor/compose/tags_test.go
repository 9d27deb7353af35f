package compose

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/image"
)

func TestTagsOfTheUserAreLiteral(t *testing.T) {
	c := &conversion{filled: map[string]bool{}}
	s := &service{keys: map[string]string{}}
	s.put(image.KeyEnv+"GREETING", "Hello {{ ip }}")
	s.put(image.KeyEnv+"PLAIN", "{ip}")
	s.put(image.KeyEnv+"DATABASE_URL", c.fill("{{sql_0_url}}"))
	s.put(image.KeyCommand, "echo {{ip}}")

	got := c.literalVariables(s)
	want := []string{"GREETING"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
