package detect

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// catchAllHandler matches a handler of Spring that also gets the exception for a path that no controller has.
	catchAllHandler = regexp.MustCompile(`@ExceptionHandler\((value *= *)?[{\[]?(Exception|Throwable)(\.|::)class`)
	// notFoundHandler matches the code that answers such a path with 404 nevertheless.
	notFoundHandler = regexp.MustCompile(`NoResourceFoundException|ResponseEntityExceptionHandler`)

	rootMapping   = regexp.MustCompile(`@(Get|Request)Mapping\([^)\n]*"/"`)
	prefixMapping = regexp.MustCompile(`@RequestMapping\([^)\n]*"/?\w`)
)

// FailsAtRoot reports whether a healthy program answers GET / with an error, so that this request cannot show that it is
// ready. That is so for an API of Spring that turns every exception into the status 500.
func (p *Project) FailsAtRoot() bool {
	search := func(pattern *regexp.Regexp) []Match { return p.SearchActive(pattern, ".java", ".kt") }
	if len(search(catchAllHandler)) == 0 || len(search(notFoundHandler)) > 0 {
		return false
	}

	hasWelcomePage := slices.ContainsFunc(p.Files, func(name string) bool {
		return strings.Contains(name, "src/main/resources/") && strings.HasSuffix(name, "/index.html")
	})
	hasRootMapping := slices.ContainsFunc(search(rootMapping), func(m Match) bool {
		return !prefixMapping.MatchString(p.Code(m.At.File))
	})

	return !hasWelcomePage && !hasRootMapping
}
