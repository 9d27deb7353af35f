package live

import "regexp"

// IsStep reports whether a line of a plan is a step. It goes when Plan.Steps has planline.Line.
var IsStep = regexp.MustCompile(`^([-+~] |\d+ [ \[])`).MatchString
