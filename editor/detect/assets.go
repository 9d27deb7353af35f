package detect

import "slices"

// Assets describes how a project in another language installs the Node packages that its pages need.
type Assets struct {
	// Setup installs Debian's Node and the package manager, as root.
	Setup Step
	// Install installs the packages, before the source is copied.
	Install Step
	// Build is the command that runs the script "build", or "" if there is no such script.
	Build string
}

// Assets reads package.json and returns the steps that install and build the assets. The result is empty if the file
// has no dependencies, or if requiresScript is set and the file has no script "build".
func (p *Project) Assets(requiresScript bool) Assets {
	var manifest struct{ Dependencies, DevDependencies, Scripts map[string]string }
	if !p.JSON("package.json", &manifest) {
		return Assets{}
	}

	hasDependencies := len(manifest.Dependencies)+len(manifest.DevDependencies) > 0
	lacksScript := requiresScript && manifest.Scripts["build"] == ""
	if !hasDependencies || lacksScript {
		return Assets{}
	}

	// Remove the finding of chooseLanguage, which says that this file is not built.
	p.Findings = slices.DeleteFunc(p.Findings, func(f Finding) bool { return f.At == Place{File: "package.json"} })

	manager := "npm"
	install := "npm install"
	files := p.Glob("package.json", ".npmrc")
	lock := p.First("yarn.lock", "pnpm-lock.yaml", "package-lock.json")
	switch lock {
	case "yarn.lock":
		manager = "yarn"
		install = "yarn install"
		files = append(files, p.Glob(".yarnrc*", ".yarn/releases/*")...)
	case "pnpm-lock.yaml":
		manager = "pnpm@9"
		install = "pnpm install"
	}

	a := Assets{
		Setup:   Steps(Apt("nodejs", "npm"), If(manager != "npm", Run("npm install --global "+manager))),
		Install: Steps(CopyInPlace(append(files, p.Glob(lock)...)...), Run(install)),
	}

	if manifest.Scripts["build"] != "" {
		a.Build = "npm run build"
	}

	return a
}
