package gen

import (
	"maps"
	"strings"
)

// usesAllVariables is a script fragment that mentions every variable of a generated graph and reads its imports by
// name, so that no variable is reported as unused.
const usesAllVariables = "# $ip $port $path $size $zone\n# for i in 1 2; do eval echo $importLists; done"

// WithRecipes returns a copy of the files with recipes added: scripts for the software, and a target definition for
// each kind of machine.
func WithRecipes(files map[string]string) map[string]string {
	out := maps.Clone(files)
	for name, text := range files { // any order: each component has its own name
		if !strings.HasSuffix(name, ".graph") {
			continue
		}

		for line := range strings.SplitSeq(text, "\n") {
			c, header := strings.CutSuffix(line, " {")
			switch {
			case !header || strings.HasPrefix(line, "facet "):
			// The prefix "Mac" identifies machines, even if a test shortens their names.
			case !strings.HasPrefix(c, "Mac"):
				for _, action := range []string{"start", "stop", "update"} {
					out["graph/"+c+"/scripts/"+action+".sh"] = "#!/bin/sh\n" + usesAllVariables + "\n"
				}
			default:
				out["graph/"+c+"/target.properties"] = "id = " +
					c + "\nname = " + c + "\nhandler = in-memory\n" + usesAllVariables + "\n"
			}
		}
	}

	return out
}
