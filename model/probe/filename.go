package probe

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/model/diag"
)

var (
	quotedName  = regexp.MustCompile("^[\"'`“„‘«].*[\"'`”“’»]$")
	commentName = regexp.MustCompile(`[\s;](#|//)`)
	// instructionWordsPattern matches words before a path, and the words of instructions in a relative path.
	instructionWordsPattern = regexp.MustCompile(
		`(?i)^[^/%]*[\s:]["']?(/|\./|%TMP%)|^(delete|notify|check|if)\s|\s(if|exists?)(\s|:|$)`)
	shellName = regexp.MustCompile(`\*|^~/|\$[{A-Za-z]`)
)

// checkFileName warns of a path that contains text which is probably not meant as a part of it. A file can have such a
// name, so the section stays valid.
func (f *File) checkFileName(name string, line Word) {
	var reason diag.Phrase
	switch {
	case strings.Contains(name, "{{"): // the parameter is unknown
		return
	case quotedName.MatchString(name):
		reason = diag.Say("remove the quotes")
	case commentName.MatchString(name):
		reason = diag.Say("a comment needs a line of its own")
	case instructionWordsPattern.MatchString(name):
		reason = diag.Say(`write the path alone, or after "Delete if exists" or "Notify if not exists"`)
	case strings.HasSuffix(name, ";"):
		reason = diag.Say("remove the semicolon")
	case shellName.MatchString(name):
		reason = diag.Say("wildcards, ~ and variables of a shell are not replaced")
	default:
		return
	}

	f.report(diag.XProbeFileName, line, diag.Detail{Kind: diag.KindFile, Text: name}).Reason = reason
}
