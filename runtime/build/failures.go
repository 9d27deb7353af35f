package build

import (
	"errors"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// knownFailure is a failure of a tool that is common in projects, with what the user can do about it.
type knownFailure struct {
	// output matches what the tool prints. Tools give their failures no other sign than that.
	output *regexp.Regexp
	advice i18n.Text
}

// knownFailures are tried in order, and the first match counts.
var knownFailures = []knownFailure{
	{
		regexp.MustCompile(regexp.QuoteMeta(image.PlaceholderHost)),
		i18n.Textf("the build connects to a service, but services only run after the build; move that work to the " +
			"start of the program or to the release line of a Procfile. In Next.js, add this line to the page " +
			`or to its layout: export const dynamic = "force-dynamic"`),
	},
	{
		regexp.MustCompile(`error TS\d+:`),
		i18n.Textf("the build script checks types, which the development server does not; fix these errors, " +
			`or remove tsc from the script "build" in package.json`),
	},
	{
		regexp.MustCompile(`(?m)^\s*Type error: `),
		i18n.Textf("Next.js checks types in a build, but not in its development server; fix this error, or add to " +
			"next.config: typescript: { ignoreBuildErrors: true }"),
	},
	{
		regexp.MustCompile(`disable some ESLint rules`),
		i18n.Textf("Next.js runs ESLint in a build, but not in its development server; fix these errors, or add to " +
			"next.config: eslint: { ignoreDuringBuilds: true }"),
	},
	{
		regexp.MustCompile(`Failed to fetch .* from Google Fonts`),
		i18n.Textf("next/font downloads fonts during the build, and cannot reach Google Fonts; " +
			"check the network, or use next/font/local"),
	},
	{
		regexp.MustCompile(`ERESOLVE|Fix the upstream dependency conflict`),
		i18n.Textf("the peer dependencies of two packages conflict; update one of them, or add this line to the " +
			"project's .npmrc: legacy-peer-deps=true"),
	},
	{
		regexp.MustCompile(`can only install with an existing package-lock.json|ERR_PNPM_NO_LOCKFILE`),
		i18n.Textf("the build needs a lock file, and has none; run the install command of your package manager, " +
			"and check that no ignore file lists the lock file"),
	},
	{
		regexp.MustCompile(`can only install packages when your package.json|Missing: .* from lock file|npm help ci|` +
			`ERR_PNPM_(OUTDATED_LOCKFILE|LOCKFILE_CONFIG_MISMATCH)|Your lockfile needs to be updated|YN0028`),
		i18n.Textf("the lock file does not match package.json; run the install command of your package manager, " +
			"and keep the lock file that it writes"),
	},
	{
		regexp.MustCompile(`Cannot find module '?@rollup/rollup-linux|Cannot find native binding|lightningcss\.linux-`),
		i18n.Textf("package-lock.json lacks the packages for Linux, because it was written on another system; " +
			"delete it and node_modules, and run npm install"),
	},
	{
		regexp.MustCompile(`Treating warnings as errors because process.env.CI`),
		i18n.Textf("CI is set, so warnings stop the build; fix them, or begin the command with CI=false"),
	},
	{
		regexp.MustCompile(`ERR_OSSL_EVP_UNSUPPORTED`),
		i18n.Textf("this version of webpack needs Node 16 or older; update it, or write 16 into .nvmrc"),
	},
	{
		regexp.MustCompile(`(Could not resolve|Can't resolve|Cannot find module) ["']\.\.?/`),
		i18n.Textf("an imported file is missing; check the upper and lower case of its name, which matter on Linux, " +
			"and that no ignore file lists it"),
	},
	{
		regexp.MustCompile(`pyproject.toml changed significantly since poetry.lock|uv.lock. needs to be updated|` +
			`Pipfile.lock .* is out of date`),
		i18n.Textf("the lock file does not match the list of libraries; run the lock command of your installer, " +
			"and keep the lock file that it writes"),
	},
	{
		regexp.MustCompile(`django/conf/__init__\.py", line \d+, in __init__`),
		i18n.Textf("Django's settings fail in the build, which does not get the program's variables; if they need one, " +
			"add this line to the Dockerfile before that step: ARG NAME=unused"),
	},
	{
		regexp.MustCompile(`(debian\.org|debian-security)\S* .*(does not have a Release file|is expired|404 +Not Found)`),
		i18n.Textf("the base image has a release of Debian whose packages are gone; choose a newer version, " +
			"or a tag that ends with -bookworm"),
	},
}

// explainFailure returns advice on the failure of the component's build. It returns nil if there is none, or if no step
// of the build has failed.
func (c *component) explainFailure(err error) (hints []i18n.Text) {
	failed, ok := errors.AsType[*docker.BuildError](err)
	if !ok {
		return nil
	}

	output := strings.Join(failed.Output, "\n")
	for _, known := range knownFailures {
		if known.output.MatchString(output) {
			hints = append(hints, known.advice)
			break
		}
	}

	if len(c.withheldFiles) == 0 {
		return hints
	}

	var names []string
	for _, file := range c.withheldFiles {
		names = append(names, c.displayPath(file))
	}

	return append(hints, i18n.Textf("this build did not get %s, because its image may leave this computer; "+
		"if a step needs a value from there, give it a placeholder with ARG NAME=unused, or a secret with the key %sID",
		strings.Join(names, ", "), image.KeyBuildSecret))
}
