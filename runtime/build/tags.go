package build

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
)

// A tag is a placeholder such as {{name}}. The agent only fills in a tag that is written in a line of the recipe. A tag
// that comes from the shell, an env file or the image is literal text. To tell the two kinds apart after interpolation,
// the tags of the recipe are marked first.

// The marks replace the braces of a tag of the recipe. They contain no braces, because Compose would miscount the
// braces of ${NAME:-{{name}}}, and append one to the value of NAME. No environment variable can contain NUL.
const (
	openingMark = "\x00open\x00"
	closingMark = "\x00close\x00"
)

var withoutMarks = strings.NewReplacer(openingMark, "{{", closingMark, "}}").Replace

// markedEnv returns the interpolated value of a variable of the recipe, with its tags marked. The tags of a variable in
// literalNames stay unmarked.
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

// literalTagIndexes returns the indexes of the tags that are literal text. The indexes count all tags of the value
// after its marks are removed.
func literalTagIndexes(marked string) (indexes []int) {
	markedAt := map[int]bool{}
	offset := 0
	for part := range strings.SplitSeq(marked, openingMark) {
		offset += len(withoutMarks(part))
		markedAt[offset] = true
		offset += len("{{")
	}

	for index, tag := range model.VariableTags(withoutMarks(marked)) {
		isOfRecipe := markedAt[tag.Start]
		isSecret := strings.HasPrefix(tag.Name, model.EnvInterpolated) // see lookupVariable
		if !isOfRecipe && !isSecret {
			indexes = append(indexes, index)
		}
	}

	return indexes
}

// unmarkEnv removes the marks from the variables of the program, and records which of their tags are literal text.
func (c *component) unmarkEnv() {
	for name, marked := range c.env { // any order: each has its own name
		c.env[name] = withoutMarks(marked)
		c.program.KeepTags(name, literalTagIndexes(marked))
	}
}
