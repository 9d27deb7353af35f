package compose

import (
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// markAgentTemplate records that the {{name}} tags in a value are meant for the agent, and returns the value.
func (c *conversion) markAgentTemplate(value string) string {
	c.agentTemplates[value] = true
	return value
}

// literalVariables returns the variables of a service in which the user has written {{name}}. Compose treats that as
// plain text, so the agent must not fill it in.
func (c *conversion) literalVariables(s *service) (names []string) {
	for _, key := range s.keyOrder {
		name, isVariable := strings.CutPrefix(key, image.KeyEnv)
		value := s.keys[key]
		if isVariable && len(model.VariableTags(value)) > 0 && !c.agentTemplates[value] {
			names = append(names, name)
		}
	}

	return names
}
