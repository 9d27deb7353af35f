package python

import (
	"regexp"

	"github.com/roboconf/workbench/editor/detect"
)

// importFromFolder matches an import that begins with a usual name of a part's folder. Its groups are that name and the
// module below it.
var importFromFolder = regexp.MustCompile(`(?m)^(?:from|import) +(backend|server|api)\.(\w+)`)

// linkOwnPackage lets a part import its modules through the name of its folder, as it does when it is started from the
// root of the repository. The image has that folder under another name.
func (p *project) linkOwnPackage() {
	if !p.IsPart || p.EarlierModel {
		return
	}

	for _, m := range p.Search(importFromFolder, ".py") {
		folder, module := m.Groups[1], m.Groups[2]
		if p.HasDir(folder) || p.Has(folder+".py") || !(p.HasDir(module) || p.Has(module+".py")) {
			continue
		}

		const home = "/home/" + detect.AppUser
		p.helperModules = detect.Steps(p.helperModules,
			detect.Comment("The program imports its modules through the name of its folder."),
			detect.Run("cd "+venv+"/lib/python3*/site-packages", "echo "+home+" >own_package.pth",
				"ln -s "+detect.AppDir+" "+home+"/"+folder))

		return
	}
}
