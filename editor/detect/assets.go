package detect

import "slices"

// Assets is how a project in another language installs the packages of Node that its pages need.
type Assets struct {
	// Setup installs Debian's Node and the package manager, as root.
	Setup Step
	// Install installs the packages, before the source is copied.
	Install Step
	// Build is the line that runs the script build; "" if there is none.
	Build string
}

// Assets reads package.json. The result is empty if that has no dependencies, or lacks a script that is required.
func (p *Project) Assets(requiresScript bool) Assets {
	var manifest struct{ Dependencies, DevDependencies, Scripts map[string]string }
	if !p.JSON("package.json", &manifest) || len(manifest.Dependencies)+len(manifest.DevDependencies) == 0 ||
		(requiresScript && manifest.Scripts["build"] == "") {
		return Assets{}
	}

	// The choice of the language has noted that this file is not built.
	p.Findings = slices.DeleteFunc(p.Findings, func(f Finding) bool { return f.At == SourceLine{File: "package.json"} })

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
