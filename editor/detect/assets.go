package detect

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
)

// Assets describes how a project in another language installs the Node packages that its pages need.
type Assets struct {
	// Setup installs Node and the package manager, as root.
	Setup Step
	// Install installs the packages, before the source is copied.
	Install Step
	// Build is the command that runs the script "build", or "" if there is no such script.
	Build string
}

// Assets reads package.json and returns the steps that install and build the assets. The result is empty if the file
// has no dependencies, or if requiresScript is set and the file has no script "build".
func (p *Project) Assets(requiresScript bool) Assets {
	var manifest struct {
		Dependencies, DevDependencies, Scripts map[string]string
		Engines                                struct{ Node string }
	}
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

	var global []string
	if manager != "npm" {
		global = append(global, manager)
	}

	if !p.EarlierModel {
		global = append(global, p.assetsNode(manifest.Engines.Node)...)
	}

	a := Assets{
		Setup:   Steps(Apt("nodejs", "npm"), If(len(global) > 0, Run("npm install --global "+strings.Join(global, " ")))),
		Install: Steps(CopyInPlace(append(files, p.Glob(lock)...)...), Run(install)),
	}

	if manifest.Scripts["build"] != "" {
		a.Build = "npm run build"
	}

	return a
}

// assetsVersions lists the major versions of Node for assets in the order in which they are tried, each with an npm that
// runs on it.
var assetsVersions = []struct{ node, npm uint64 }{{22, 10}, {24, 11}, {26, 11}, {20, 10}, {18, 10}, {16, 8}, {14, 8}}

// oldWebpack matches the packages that bring webpack 4, which needs the OpenSSL of Node 16.
var oldWebpack = regexp.MustCompile(`"(webpack": *"\D*[1-4]|@rails/webpacker": *"\D*[1-5]|laravel-mix": *"\D*[1-5])\.`)

// assetsNode returns the packages of npm that replace Debian's Node, whose version depends on the base image, with the
// one that the project declares. Debian's npm only runs on Debian's Node, so it is replaced too.
func (p *Project) assetsNode(engines string) []string {
	text, at := p.Declared([]string{".nvmrc", ".node-version"}, "nodejs", "node")
	if text == "" {
		text = strings.TrimSpace(engines)
		at = p.Find("package.json", `"node"`)
	}

	allowed, err := semver.NewConstraint(cmp.Or(strings.TrimPrefix(text, "v"), "*"))
	if r := MinorRange(strings.Split(strings.TrimPrefix(text, "v"), ".")[0]); r != nil && !strings.ContainsAny(text, " |") {
		allowed, err = r, nil // a pinned version stands for its major version
	}

	candidates := assetsVersions
	if oldWebpack.MatchString(p.Text("package.json")) {
		candidates = slices.Concat(assetsVersions[len(assetsVersions)-2:], assetsVersions)
	}

	chosen := slices.IndexFunc(candidates, func(v struct{ node, npm uint64 }) bool {
		const newestMinor = 99
		return err != nil || allowed.Check(semver.New(v.node, newestMinor, 0, "", "")) // a name such as lts/* allows all
	})

	v := candidates[max(chosen, 0)]
	if chosen < 0 {
		p.Note(at, "the assets are built with Node %d, and not %s; declare a version with long-term support", v.node, text)
	}

	return []string{fmt.Sprint("node@", v.node), fmt.Sprint("npm@", v.npm)}
}
