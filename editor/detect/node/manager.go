package node

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/roboconf/workbench/editor/detect"
)

// tool is the program of a package manager.
type tool string

const (
	npm  tool = "npm"
	pnpm tool = "pnpm"
	yarn tool = "yarn"
)

var tools = []tool{pnpm, yarn, npm}

var lockFiles = map[tool][]string{
	pnpm: {"pnpm-lock.yaml"},
	yarn: {"yarn.lock"},
	npm:  {"npm-shrinkwrap.json", "package-lock.json"},
}

// packageManager is the package manager of a project.
type packageManager struct {
	tool  tool
	major uint64
	// installSpec is the package that provides the manager, with its range. It is "" for the image's npm.
	installSpec string
	// lockFile is the name of the lock file, or "" if there is none.
	lockFile string
	// frozen is set if the lock file agrees with the manifests.
	frozen bool
	// peerOption is the option of npm that accepts the conflicts in the lock file, or "".
	peerOption string
}

// isYarnBerry reports whether the manager is Yarn 2 or later, which shares little with Yarn 1.
func (m packageManager) isYarnBerry() bool { return m.tool == yarn && m.major > 1 }

// chooseManager returns the package manager and its version, from the project's declaration or else from its lock
// files. It adds a note for each lock file of another manager, and reports an invalid version as a failure.
func (p *project) chooseManager() packageManager {
	chosen, wanted := p.declaredManager()
	for _, other := range tools {
		switch lock := p.First(lockFiles[other]...); {
		case lock == "":
			// This tool has no lock file.
		case chosen == "":
			chosen = other
		case chosen != other:
			p.Note(detect.Place{File: lock}, "it is not used, because %s installs the dependencies; "+
				`delete it, or name %s as "packageManager" in package.json`, chosen, other)
		}
	}

	if chosen == "" {
		chosen = p.managerWithoutLock()
	}

	m := packageManager{tool: chosen, lockFile: p.First(lockFiles[chosen]...)}
	key := "packageManager"
	if wanted == "" {
		wanted = cmp.Or(p.root.Volta[string(chosen)], p.root.Engines[string(chosen)])
		key = string(chosen)
	}

	defaultMajor := p.defaultMajor(m)
	m.major = defaultMajor
	if wanted != "" {
		at := slices.IndexFunc(majorsFrom(defaultMajor), func(major uint64) bool { return allowsMajor(wanted, major) })
		if at < 0 {
			p.Fail(p.lineOf(p.root, key), "%q is no version of %s; write one such as %d.0.0",
				wanted, chosen, defaultMajor)
			return m
		}
		m.major = majorsFrom(defaultMajor)[at]
	}

	if _, single := singleMajor(wanted); !single {
		wanted = strconv.FormatUint(m.major, 10)
	}

	_, parseErr := semver.StrictNewVersion(wanted)
	fitsBundledNPM := m.major == defaultMajor && parseErr != nil
	switch {
	case chosen == npm && (fitsBundledNPM || m.major < 6):
		m.major = defaultMajor
	case m.isYarnBerry() && yarnPath.MatchString(p.Text(".yarnrc.yml")):
		m.installSpec = "yarn@1" // Yarn 1 starts the release that the project contains
	case m.isYarnBerry():
		m.installSpec = "@yarnpkg/cli-dist@" + wanted
	default:
		m.installSpec = string(chosen) + "@" + wanted
	}

	packages := p.readLockedPackages(m)
	m.frozen = m.lockFile != "" && p.checkLockFile(m) && p.checkIndirectDependencies(m, packages)
	m.peerOption = p.peerOption(packages)
	if m.lockFile == "" && p.bunLockFile() != "" && !p.EarlierModel {
		m.peerOption = "--force" // Bun only warns of peer dependencies that conflict
	}

	return m
}

// majorsFrom returns the major versions to try: first itself, then newer versions, then older versions.
func majorsFrom(first uint64) (majors []uint64) {
	for n := range uint64(8) {
		majors = append(majors, first+n)
	}

	for n := range first {
		majors = append(majors, first-1-n)
	}

	return majors
}

// declaredManager returns the manager that the manifest names, and its version.
func (p *project) declaredManager() (tool, string) {
	name, wanted, _ := strings.Cut(p.root.PackageManager, "@")
	if name == "" {
		name = p.root.DevEngines.PackageManager.Name
		wanted = p.root.DevEngines.PackageManager.Version
	}

	if name != "" && !slices.Contains(tools, tool(name)) {
		p.Warn(p.lineOf(p.root, "packageManager"), "%s is not supported, so Node builds and runs the project; "+
			"if that fails, write a Dockerfile", name)
		return "", ""
	}

	wanted, _, _ = strings.Cut(wanted, "+") // a hash follows
	return tool(name), wanted
}

func (p *project) bunLockFile() string { return p.First("bun.lock", "bun.lockb") }

func (p *project) managerWithoutLock() tool {
	if lock := p.bunLockFile(); lock != "" {
		p.Note(detect.Place{File: lock},
			"Bun is not supported, so its versions are not used; commit a package-lock.json")
	}

	switch {
	case p.root.Engines["pnpm"] != "" || p.Has(pnpmWorkspace) || p.root.file != "package.json":
		return pnpm
	case p.root.Engines["yarn"] != "" || p.Has(".yarnrc.yml"):
		return yarn
	}

	return npm
}

var (
	yarnPath    = regexp.MustCompile(`(?m)^yarnPath:\s*["']?(?:\S*yarn-(\d+)\.)?`)
	yarnFormat  = regexp.MustCompile(`(?m)^__metadata:\n\s+version: (\d+)`)
	pnpmFormat  = regexp.MustCompile(`(?m)^lockfileVersion: ['"]?([\d.]+)`)
	pnpm10Keys  = regexp.MustCompile(`(only|ignored)BuiltDependencies|allowBuilds|minimumReleaseAge|(?m)^overrides:`)
	pnpmFormats = map[string]uint64{"5.1": 6, "5.2": 6, "5.3": 6, "5.4": 7, "6.0": 8, "6.1": 8}
	yarnFormats = map[string]uint64{"4": 2, "5": 3, "6": 3}
)

// defaultMajor returns the major version of a package manager that fits its lock file and the Node version.
func (p *project) defaultMajor(m packageManager) uint64 {
	switch m.tool {
	case npm:
		return bundledNPM(p.version.major)

	case pnpm:
		major := uint64(9) // since 10, the scripts of dependencies run only if the project lists them
		if pnpm10Keys.MatchString(p.Text(p.root.file) + p.Text(pnpmWorkspace)) {
			major = 10
		}

		if strings.HasPrefix(p.Text(m.lockFile), "---\n") { // the lock file has two documents
			major = 11
		}

		return cmp.Or(pnpmFormats[firstGroup(pnpmFormat, p.Text(m.lockFile))], major)
	}

	if major, known := singleMajor(firstGroup(yarnPath, p.Text(".yarnrc.yml"))); known {
		return major
	}

	format := firstGroup(yarnFormat, p.Text(m.lockFile))
	hasOnlyBerryConfig := m.lockFile == "" && p.Has(".yarnrc.yml")
	if format != "" || hasOnlyBerryConfig {
		return cmp.Or(yarnFormats[format], 4)
	}

	return 1
}

// bundledNPM returns the major version of the npm that comes with a major version of Node.
func bundledNPM(node uint64) uint64 {
	switch {
	case node >= 24:
		return 11
	case node >= 18:
		return 10
	case node >= 16:
		return 8
	}

	return 6
}

// firstGroup returns the first group of the first match in a text, or "" if there is no match.
func firstGroup(pattern *regexp.Regexp, text string) string {
	if found := pattern.FindStringSubmatch(text); found != nil {
		return found[1]
	}
	return ""
}

var nodeLinker = regexp.MustCompile(`(?m)^nodeLinker:\s*["']?(node-modules|pnpm)`)

// usesPlugAndPlay reports whether there is no node_modules, so that only programs that Yarn starts find their packages.
func (p *project) usesPlugAndPlay() bool {
	return p.manager.isYarnBerry() && !nodeLinker.MatchString(p.Text(".yarnrc.yml"))
}

// installScope says which dependencies are installed.
type installScope int

const (
	allDeps installScope = iota
	productionDeps
	// remainingDeps adds the devDependencies to the production dependencies.
	remainingDeps
)

// installCommand returns the command that installs the dependencies.
func (p *project) installCommand(s installScope) string {
	m := p.manager
	words := []string{string(m.tool), "install"}
	add := func(condition bool, word string) {
		if condition {
			words = append(words, word)
		}
	}

	switch {
	case m.tool == npm:
		if m.frozen && s != remainingDeps {
			words[1] = "ci"
		}

		add(s == productionDeps && m.major > 6, "--omit=dev")
		add(s == productionDeps && m.major <= 6, "--production")

		// npm 6, which wrote lock files of format 1, did not install peer dependencies.
		add(m.major > 6 && npmFormat1.MatchString(p.Text(m.lockFile)), "--legacy-peer-deps")
		add(m.peerOption != "", m.peerOption)
		add(true, "--no-audit --no-fund")

	case m.tool == pnpm:
		words[0] = "CI=true pnpm" // without a terminal, it cannot ask whether to replace node_modules
		add(s == productionDeps, "--prod")
		add(m.frozen, "--frozen-lockfile")
		add(!m.frozen, "--no-frozen-lockfile")

	case m.isYarnBerry():
		add(m.frozen, "--immutable")

	default:
		add(s == productionDeps, "--production")
		add(m.frozen, "--frozen-lockfile")
		// Yarn's default of 30 s expires while it unpacks large packages on a busy machine (yarnpkg/yarn, issue 8242).
		add(true, "--network-timeout 300000")
	}

	return strings.Join(words, " ")
}

var npmFormat1 = regexp.MustCompile(`"lockfileVersion":\s*1\b`)

// cacheDirs returns the folders in which the manager keeps its downloads.
func (m packageManager) cacheDirs() string {
	return map[tool]string{npm: "~/.npm", pnpm: "~/.local/share/pnpm", yarn: "~/.yarn"}[m.tool] + " ~/.cache"
}

// envVariables returns the settings of the manager, as alternating names and values.
func (m packageManager) envVariables() []string {
	switch {
	case m.isYarnBerry(): // the packages stay in the project, where Plug'n'Play reads them
		return []string{"YARN_ENABLE_GLOBAL_CACHE", "false", "YARN_ENABLE_TELEMETRY", "false"}
	case m.tool == yarn: // it would refuse a newer patch of Node
		return []string{"YARN_IGNORE_ENGINES", "true"}
	case m.tool == pnpm && m.major >= 11: // it would install before it runs a script
		return []string{"pnpm_config_verify_deps_before_run", "false"}
	}

	return nil
}
