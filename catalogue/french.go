package catalogue

import (
	"cmp"
	"embed"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/packages"
)

// frenchPageFile is the French documentation page of a package. Its first line is "# NAME : DESCRIPTION".
const frenchPageFile = "README.fr.md"

// frenchPages holds the French pages of the built-in packages. The pages are kept outside the packages, so that a
// translation needs no new package version, and also serves the copies that applications already have.
//
//go:embed french/*.md
var frenchPages embed.FS

// frenchPage returns the package's own French page. If it has none, frenchPage falls back to the page of the built-in
// package with the same name, provided that part returns the same English text for both packages.
func (p *Package) frenchPage(part func(*Package) string) string {
	page := p.Text(frenchPageFile)
	if builtin := Find(p.Name); page == "" && builtin != nil && part(builtin) == part(p) {
		data, _ := frenchPages.ReadFile("french/" + p.Name + ".md") // a test reads them all
		return string(data)
	}
	return page
}

// Summary returns the description of the package in English and, if available, in French.
func (p *Package) Summary() i18n.Text {
	title, _, _ := strings.Cut(p.frenchPage(func(p *Package) string { return p.Description }), "\n")
	_, french, _ := strings.Cut(title, ":")
	return i18n.Bilingual(i18n.Raw(p.Description), i18n.Raw(strings.TrimSpace(french)))
}

// Page returns the documentation page of the package in English and, if available, in French. For a package without a
// page, it returns the description.
func (p *Package) Page() i18n.Text {
	english := func(p *Package) string { return cmp.Or(p.Text(packages.PageFile), p.Description+"\n") }
	return i18n.Bilingual(i18n.Raw(english(p)), i18n.Raw(p.frenchPage(english)))
}
