package compose

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/image"
)

func TestTagsOfTheUserAreLiteral(t *testing.T) {
	c := &conversion{agentTemplates: map[string]bool{}}
	s := &service{keys: map[string]string{}}
	s.setKey(image.KeyEnv+"GREETING", "Hello {{ ip }}")
	s.setKey(image.KeyEnv+"PLAIN", "{ip}")
	s.setKey(image.KeyEnv+"DATABASE_URL", c.markAgentTemplate("{{sql_0_url}}"))
	s.setKey(image.KeyCommand, "echo {{ip}}")

	got := c.literalVariables(s)
	want := []string{"GREETING"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
