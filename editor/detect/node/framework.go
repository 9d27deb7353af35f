package node

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/static"
)

// framework describes how a package is built and served. Its paths are relative to that package.
type framework struct {
	name string
	// build is the build command for a package without a script "build".
	build string
	// buildVariables holds the variables of the build, as alternating names and values.
	buildVariables []string

	// site describes the pages that the build generates, if it generates no server.
	site *static.Site
	// start runs the server that the build generates.
	start string
	// startScript is the script that runs the server, if it is not "start".
	startScript string
	// bundleDir is the folder of a server that needs no other files.
	bundleDir string
	// extraPackage is a package that start needs, and that the project may lack.
	extraPackage string
}

func multiPageSite(dir, base string) *static.Site { return &static.Site{Dir: dir, Base: base} }

func singlePageSite(dir, base string) *static.Site {
	return &static.Site{Dir: dir, Base: base, SinglePage: true}
}

// frameworks are tried in this order, so that a bundler comes after the frameworks that use it. The folders and
// commands follow the deployment page of each manual.
var frameworks = []struct {
	packages []string
	read     func(p *project, m *manifest) framework
}{
	{[]string{"@nestjs/core"}, (*project).detectNest},
	{[]string{"next"}, (*project).detectNext},
	{[]string{"nuxt"}, (*project).detectNuxt},
	{[]string{"astro"}, (*project).detectAstro},
	{[]string{"@sveltejs/kit"}, (*project).detectSvelteKit},
	{[]string{"@remix-run/dev"}, (*project).detectRemix},
	{[]string{"@react-router/dev"}, (*project).detectReactRouter},
	{[]string{"@tanstack/react-start", "@tanstack/solid-start"}, (*project).detectTanStack},
	{[]string{"@solidjs/start", "nitropack", "nitro"}, func(*project, *manifest) framework {
		return nitroFramework("Nitro", "")
	}},
	{[]string{"@angular/core"}, (*project).detectAngular},
	{[]string{"gatsby"}, func(*project, *manifest) framework {
		return framework{
			name:           "Gatsby",
			build:          "gatsby build",
			site:           multiPageSite("public", ""),
			buildVariables: []string{"GATSBY_TELEMETRY_DISABLED", "1"},
		}
	}},
	{[]string{"@docusaurus/core"}, func(p *project, m *manifest) framework {
		_, config := p.readConfig(m, "docusaurus.config")
		return framework{
			name:  "Docusaurus",
			build: "docusaurus build",
			site:  multiPageSite("build", configValue(config, "baseUrl")),
		}
	}},
	{[]string{"@11ty/eleventy"}, func(p *project, m *manifest) framework {
		_, config := p.readConfig(m, "eleventy.config")
		dir := configValue(config+p.Text(m.path(".eleventy.js")), "output")
		return framework{name: "Eleventy", build: "eleventy", site: multiPageSite(cmp.Or(dir, "_site"), "")}
	}},
	{[]string{"react-scripts"}, func(_ *project, m *manifest) framework {
		site := singlePageSite("build", firstGroup(urlPath, m.Homepage))
		return framework{name: "Create React App", build: "react-scripts build", site: site}
	}},
	{[]string{"@vue/cli-service"}, func(p *project, m *manifest) framework {
		_, config := p.readConfig(m, "vue.config")
		site := singlePageSite(cmp.Or(configValue(config, "outputDir"), "dist"), configValue(config, "publicPath"))
		return framework{name: "Vue CLI", build: "vue-cli-service build", site: site}
	}},
	{[]string{"vite"}, (*project).detectVite},
	{[]string{"parcel", "parcel-bundler"}, func(p *project, m *manifest) framework {
		dir := cmp.Or(p.buildFlag(m, "--dist-dir", "--out-dir", "-d"), "dist")
		return framework{
			name:  "Parcel",
			build: "parcel build",
			site:  singlePageSite(dir, p.buildFlag(m, "--public-url")),
		}
	}},
	{[]string{"html-webpack-plugin"}, func(p *project, m *manifest) framework {
		_, config := p.readConfig(m, "webpack.config")
		site := singlePageSite(cmp.Or(configValue(config, "path"), "dist"), configValue(config, "publicPath"))
		return framework{name: "webpack", build: "webpack --mode production", site: site}
	}},
}

var urlPath = regexp.MustCompile(`^(?:https?://[^/]+)?(/[^/].*)`)

// detectFramework returns the framework of a package. Its name is "" if there is none.
func (p *project) detectFramework(m *manifest) framework {
	buildsWithVite := m.findDependency("vite") != "" && strings.Contains(m.Scripts["build"], "vite build")
	for _, f := range frameworks {
		isLeftOver := f.packages[0] == "react-scripts" || f.packages[0] == "@vue/cli-service"
		if isLeftOver && buildsWithVite {
			continue
		}

		// A member of a workspace may use the bundler of the root.
		inherited := f.packages[0] == "vite" && p.root.findDependency("vite") != "" && p.Has(m.path("index.html"))
		if m.findDependency(f.packages...) != "" || inherited {
			return f.read(p, m)
		}
	}

	return framework{}
}

// buildFlag returns the value of an option in the script "build", or "" if it is not set.
func (p *project) buildFlag(m *manifest, names ...string) string {
	for _, c := range p.expandCommands(m, m.Scripts["build"]) {
		if value := c.flagValue(names...); value != "" {
			return value
		}
	}
	return ""
}

// detectVite returns the build command and the output folder of a single-page site that Vite builds. It returns the
// zero framework if the package has no index.html.
func (p *project) detectVite(m *manifest) framework {
	_, config := p.readConfig(m, "vite.config")
	root := configValue(config, "root")
	if !p.Has(m.path(path.Join(root, "index.html"))) {
		root = "" // the key belongs to something else
	}

	if !p.Has(m.path(path.Join(root, "index.html"))) {
		return framework{} // a library, or the assets of a server
	}

	dir := path.Join(root, cmp.Or(p.buildFlag(m, "--outDir"), configValue(config, "outDir"), "dist"))
	if absolute := firstGroup(absoluteOutDir, config); absolute != "" {
		dir = absolute
	}

	site := singlePageSite(dir, cmp.Or(p.buildFlag(m, "--base"), configValue(config, "base")))
	return framework{name: "Vite", build: "vite build", site: site}
}

var absoluteOutDir = regexp.MustCompile(`outDir:[^\n]*(?:__dirname|import\.meta\.dirname),\s*["']([^"'\n]*)["']\s*\)`)

func (p *project) detectNest(m *manifest) framework {
	f := framework{name: "NestJS", build: "nest build", start: "node dist/main.js"}
	if m.findDependency("@nestjs/cli")+p.root.findDependency("@nestjs/cli") == "" {
		f.build = "" // tsc runs if the command needs its result
	}

	if m.Scripts["start:prod"] != "" {
		f.startScript = "start:prod"
	}

	return f
}

func (p *project) detectNext(m *manifest) framework {
	f := framework{name: "Next.js", build: "next build", buildVariables: []string{"NEXT_TELEMETRY_DISABLED", "1"}}
	_, config := p.readConfig(m, "next.config")
	if configValue(config, "output") == "export" {
		f.site = multiPageSite(cmp.Or(configValue(config, "distDir"), "out"), configValue(config, "basePath"))
	} else {
		f.start = "next start"
	}

	return f
}

func nitroFramework(name, build string) framework {
	return framework{name: name, build: build, start: "node .output/server/index.mjs", bundleDir: ".output"}
}

func (p *project) detectNuxt(m *manifest) framework {
	f := nitroFramework("Nuxt", "nuxt build")
	if major, known := singleMajor(m.allDependencies()["nuxt"]); known && major < 3 {
		f.start = "nuxt start"
		f.bundleDir = ""
	} else if strings.Contains(m.Scripts["build"], " generate") {
		f.start = ""
		f.bundleDir = ""
		f.site = multiPageSite(".output/public", "")
	}

	f.buildVariables = []string{"NUXT_TELEMETRY_DISABLED", "1"}
	return f
}

func (p *project) detectAstro(m *manifest) framework {
	f := framework{name: "Astro", build: "astro build", buildVariables: []string{"ASTRO_TELEMETRY_DISABLED", "1"}}
	name, config := p.readConfig(m, "astro.config")
	dir := cmp.Or(configValue(config, "outDir"), "dist")
	if strings.Contains(config, "@astrojs/node") {
		f.start = detect.Line("node %s", path.Join(dir, "server/entry.mjs"))
		return f
	}

	if strings.Contains(config, "adapter:") {
		p.Warn(p.Find(name, "adapter:"), "this adapter makes no server for Node; to get one: npx astro add node")
	}

	f.site = multiPageSite(dir, configValue(config, "base"))
	return f
}

var svelteAdapter = regexp.MustCompile(`@sveltejs/adapter-(\w+)`)

// detectSvelteKit returns how a SvelteKit package is built and served: as a static site with adapter-static, and as a
// Node server otherwise. It adds a note for adapter-auto, and a warning for an adapter that makes no server for Node.
func (p *project) detectSvelteKit(m *manifest) framework {
	f := framework{name: "SvelteKit", build: "vite build"}
	name, config := p.readConfig(m, "svelte.config")
	if name == "" {
		name, config = p.readConfig(m, "vite.config")
	}

	switch at := p.Find(name, "@sveltejs/adapter-"); firstGroup(svelteAdapter, config) {
	case "static":
		f.site = multiPageSite(cmp.Or(configValue(config, "pages"), "build"), configValue(config, "base"))
		f.site.SinglePage = configValue(config, "fallback") == "index.html"
		return f
	case "auto": // it uses adapter-node if it finds the variable of Google's buildpacks
		f.buildVariables = []string{"GCP_BUILDPACKS", "true"}
		p.Note(at, "adapter-auto installs adapter-node in each build; use @sveltejs/adapter-node to save time")
	case "node", "":
		// The build already generates a server for Node.
	default:
		p.Warn(at, "this adapter makes no server for Node; use @sveltejs/adapter-node")
	}

	f.start = detect.Line("node %s", path.Join(cmp.Or(configValue(config, "out"), "build"), "index.js"))
	return f
}

func (p *project) detectRemix(m *manifest) framework {
	f := framework{name: "Remix", build: "remix vite:build", start: "remix-serve build/server/index.js"}
	if name, config := p.readConfig(m, "vite.config"); name == "" {
		f.build = "remix build"
		f.start = "remix-serve build/index.js"
	} else if configValue(config, "ssr") == "false" {
		f.start = ""
		f.site = singlePageSite("build/client", "")
	}

	return f
}

func (p *project) detectReactRouter(m *manifest) framework {
	f := framework{name: "React Router", build: "react-router build"}
	_, config := p.readConfig(m, "react-router.config")
	if dir := cmp.Or(configValue(config, "buildDirectory"), "build"); configValue(config, "ssr") == "false" {
		f.site = singlePageSite(path.Join(dir, "client"), configValue(config, "basename"))
	} else {
		f.start = detect.Line("react-router-serve %s", path.Join(dir, "server/index.js"))
	}

	return f
}

func (p *project) detectTanStack(m *manifest) framework {
	if m.findDependency("nitro", "nitropack", "vinxi", "@tanstack/nitro-v2-vite-plugin") != "" {
		return nitroFramework("TanStack Start", "vite build")
	}

	// Without Nitro, the build only exports a handler. The folder passed to srvx is relative to that file.
	return framework{
		name:         "TanStack Start",
		build:        "vite build",
		start:        "srvx --prod -s ../client dist/server/server.js",
		extraPackage: "srvx@0.11",
	}
}

// detectAngular reads angular.json (angular.dev, "Angular workspace configuration").
func (p *project) detectAngular(m *manifest) framework {
	type target struct {
		Builder string
		Options struct {
			OutputPath, SSR      any // a text or an object
			BaseHref, OutputMode string
		}
	}

	var workspace struct {
		Projects map[string]struct {
			ProjectType        string
			Architect, Targets struct{ Build target }
		}
	}

	p.JSON(m.path("angular.json"), &workspace)

	for _, name := range slices.Sorted(maps.Keys(workspace.Projects)) {
		project := workspace.Projects[name]
		build := project.Architect.Build
		if build.Builder == "" {
			build = project.Targets.Build
		}

		if project.ProjectType == "library" || build.Builder == "" {
			continue
		}

		dir := path.Join("dist", name)
		browser := "browser"
		switch output := build.Options.OutputPath.(type) {
		case string:
			dir = output
		case map[string]any:
			dir, _ = output["base"].(string)
			if text, ok := output["browser"].(string); ok {
				browser = text
			}
		}

		f := framework{
			name:           "Angular",
			build:          detect.Line("ng build %s", name),
			buildVariables: []string{"NG_CLI_ANALYTICS", "false"},
		}

		hasSSR := build.Options.SSR != nil && build.Options.SSR != false
		switch {
		case !strings.HasSuffix(build.Builder, ":application"):
			f.site = singlePageSite(dir, build.Options.BaseHref)
		case hasSSR && build.Options.OutputMode != "static":
			f.start = detect.Line("node %s", path.Join(dir, "server/server.mjs"))
		default:
			f.site = singlePageSite(path.Join(dir, browser), build.Options.BaseHref)
		}

		return f
	}

	return framework{}
}

// rendersPages reports whether a package has a framework that renders pages on its server.
func (p *project) rendersPages(m *manifest) bool {
	return m.findDependency("next", "nuxt", "astro", "@sveltejs/kit", "@remix-run/dev", "@react-router/dev",
		"@tanstack/react-start", "@tanstack/solid-start", "@solidjs/start", "@angular/ssr") != ""
}
