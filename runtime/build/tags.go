package build

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// The agent only fills in a {{name}} that is written in a line of the recipe. One that comes from the shell, a file of
// variables or the image is text. To tell them apart after interpolation, the tags of the recipe get a mark first.

// The marks stand for the braces of a tag of the recipe. They have none themselves, because Compose would miscount
// those of ${NAME:-{{name}}}, and append one to the value of NAME. No environment variable can contain NUL.
const (
	openingMark = "\x00open\x00"
	closingMark = "\x00close\x00"
)

var withoutMarks = strings.NewReplacer(openingMark, "{{", closingMark, "}}").Replace

// markedEnv returns the interpolated value of a variable of the recipe, with marks.
func (c *component) markedEnv(name string, literalNames []string) string {
	key := image.KeyEnv + name
	line := c.spec.Values[key]
	if slices.Contains(literalNames, name) {
		return c.interpolate(key, line)
	}

	for _, tag := range slices.Backward(model.VariableTags(line)) {
		inside := line[tag.Start+len("{{") : tag.End-len("}}")]
		line = line[:tag.Start] + openingMark + inside + closingMark + line[tag.End:]
	}

	return c.interpolate(key, line)
}

// textTags returns the indexes of the tags that are text, among all tags of a value without its marks.
func textTags(marked string) (indexes []int) {
	markedAt := map[int]bool{}
	offset := 0
	for part := range strings.SplitSeq(marked, openingMark) {
		offset += len(withoutMarks(part))
		markedAt[offset] = true
		offset += len("{{")
	}

	for index, tag := range model.VariableTags(withoutMarks(marked)) {
		isOfRecipe := markedAt[tag.Start]
		isSecret := strings.HasPrefix(tag.Name, model.EnvInterpolated) // see lookup
		if !isOfRecipe && !isSecret {
			indexes = append(indexes, index)
		}
	}

	return indexes
}

// unmarkEnv removes the marks from the variables of the program, and records which of their tags are text.
func (c *component) unmarkEnv() {
	for name, marked := range c.env { // any order: each has its own name
		c.env[name] = withoutMarks(marked)
		c.program.KeepTags(name, textTags(marked))
	}
}
