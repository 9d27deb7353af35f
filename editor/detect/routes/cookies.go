package routes

import "regexp"

var (
	// hiddenInProduction matches the option of a cookie that scripts can only read on a developer's computer.
	hiddenInProduction = regexp.MustCompile(
		`\bhttpOnly:\s*process\.env\.NODE_ENV\s*(!==?\s*["']development|===?\s*["']production)`)
	// cookieRead matches a script that reads a cookie, by itself or with js-cookie.
	cookieRead = regexp.MustCompile(`\bCookies\.get\(|\bdocument\.cookie\s*[^\s=]`)
)

// checkCookies warns of a front end that reads cookies while a server hides one from scripts in production. Such an
// application works with its development servers, but forgets the login at each reload of a release.
func (r *router) checkCookies(f *frontEnd) {
	reads := f.search("ookie", cookieRead)
	if len(reads) == 0 {
		return
	}

	reader := f.Locate(reads[0].At)
	for _, s := range r.servers {
		if hidden := s.search("httpOnly", hiddenInProduction); len(hidden) > 0 {
			s.Project.Warn(hidden[0].At, "in production, scripts cannot read this cookie; if %s needs it, a reload "+
				"logs the user out; let the pages ask the server who is logged in", reader.File)
		}
	}
}
