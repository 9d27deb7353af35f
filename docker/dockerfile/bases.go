package dockerfile

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/debian"
)

// Base is an image that a Dockerfile reads.
type Base struct {
	Line int
	// Image is the name of the image, with build arguments replaced by their values. It contains a dollar sign if the
	// value of an argument is unknown.
	Image string
	// Fallback lists the Debian packages in a comment "# fallback: PACKAGES" directly above a FROM. It is nil if there
	// is no such comment.
	Fallback []string
	// Debian is the release of the fallback, as in "# fallback on Debian 13: PACKAGES".
	Debian debian.Release
}

// fallbackComment matches a fallback comment. The package names follow the Debian Policy Manual, 5.6.1.
var fallbackComment = regexp.MustCompile(`^#\s*fallback(?: on Debian (1[23]))?:((?:\s*[a-z0-9][a-z0-9+.-]+)*)$`)

// Bases returns the images that FROM, COPY --from and RUN --mount name, without stages and scratch.
func Bases(text string, args map[string]string) (list []Base) {
	lines := strings.Split(text, "\n")
	values := map[string]string{}

	stages := []string{"scratch"}
	add := func(line int, image string, b Base) {
		if !slices.Contains(stages, strings.ToLower(image)) {
			b.Line = line
			b.Image = image
			list = append(list, b)
		}
	}

	count := 0
	for _, i := range Parse(text) {
		switch {
		case i.Keyword == "ARG" && count == 0:
			i.applyArg(values, args, values)
		case i.Keyword == "FROM" && len(i.Args) > 0:
			add(i.Line, i.expandWord(i.Args[0], values), parseFallbackAbove(lines, i.Line))
			stages = append(stages, strconv.Itoa(count))
			count++
			if len(i.Args) == 3 {
				stages = append(stages, strings.ToLower(i.Args[2]))
			}
		default:
			for _, option := range strings.Split(strings.Join(i.Flags, ","), ",") {
				option = strings.TrimPrefix(strings.TrimPrefix(option, "--mount="), "--")
				if image, ok := strings.CutPrefix(option, "from="); ok {
					add(i.Line, image, Base{})
				}
			}
		}
	}

	return list
}

// parseFallbackAbove returns a Base with the packages and the release of the fallback comment directly above line. It
// returns the zero value if there is no such comment.
func parseFallbackAbove(lines []string, line int) Base {
	if line < 2 {
		return Base{}
	}

	found := fallbackComment.FindStringSubmatch(strings.TrimSpace(strings.TrimPrefix(lines[line-2], "\ufeff")))
	if found == nil {
		return Base{}
	}

	return Base{Fallback: append([]string{}, strings.Fields(found[2])...), Debian: debian.Numbered(found[1])}
}

// MayDownload reports whether an ADD may download something. A builder repeats that request in every build.
func (f File) MayDownload() bool {
	return slices.ContainsFunc(f, func(i Instruction) bool {
		return i.Keyword == "ADD" && strings.ContainsAny(strings.Join(i.Args, " "), ":$")
	})
}
