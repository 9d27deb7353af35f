package java

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

const gradleWrapper = "gradle/wrapper/gradle-wrapper"

// gradle reads build scripts with patterns, because the scripts are programs.
type gradle struct {
	project          *detect.Project
	allModules       []module
	declaredVersions []declaredVersion
	// wrapperMajor and wrapperMinor are the wrapper's version, or 0 if it is not known.
	wrapperMajor, wrapperMinor int
	// toolchain is the version of Java that the build demands exactly. Its text is "" if there is none.
	toolchain declaredVersion
}

var (
	buildScript    = regexp.MustCompile(`(^|/)build\.gradle(\.kts)?$`)
	buildLogic     = regexp.MustCompile(`(^|/)(buildSrc|build-logic|src|node_modules)/`)
	comment        = regexp.MustCompile(`(?m)(^|\s)//.*$|^[ \t]*/\*(?s:.*?)\*/|^.*apply\W+false.*$`)
	wrapperVersion = regexp.MustCompile(`(?m)^distributionUrl.*gradle-(\d+)\.(\d+)`)
	javaVersion    = regexp.MustCompile(`(?:JavaLanguageVersion\.of|jvmToolchain|sourceCompatibility)[\s=("']+` +
		`(?:JavaVersion\.(?:VERSION_|toVersion[("']+))?(\d[\d._]*)`)
	// dependencyLine captures the artifact of "group:artifact", or the name in a version catalog.
	dependencyLine = regexp.MustCompile(`\b(?:implementation|api|runtimeOnly|compile|runtime)[\s(]+` +
		`(?:["'][\w.-]+:([\w.-]+)|libs\.([\w.]+))`)
	stageTask = regexp.MustCompile(`\b(task|register|create)\W+stage\b`)

	quarkusPlugin     = pluginPattern(`io\.quarkus|quarkus`)
	springPlugin      = pluginPattern(`org\.springframework\.boot|spring\.?[bB]oot`)
	warPlugin         = pluginPattern(`war`)
	applicationPlugin = regexp.MustCompile(`(?m)^\s*application\s*\{|mainClassName|` +
		pluginPattern(`application|io\.ktor\.plugin|io\.micronaut\.application`).String())
)

// pluginPattern matches the ways in which Groovy and Kotlin apply a plugin.
func pluginPattern(ids string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)(\bid|plugin)[\s(:=]+["'](` + ids + `)["']|plugins\.(` + ids + `)\b|` +
		`(^|[{;])\s*(` + ids + `)\s*($|[;}])`)
}

// readGradle reads the build scripts and the wrapper's version of a Gradle project. It adds the Java version that a
// very old or new wrapper needs to the declared versions.
func readGradle(p *detect.Project) *gradle {
	g := &gradle{project: p}
	for _, name := range p.Files {
		if strings.Contains(name, "build.gradle") && buildScript.MatchString(name) && !buildLogic.MatchString(name) {
			g.readBuildScript(name)
		}
	}

	if m := wrapperVersion.FindStringSubmatch(p.Text(gradleWrapper + ".properties")); m != nil {
		g.wrapperMajor, _ = strconv.Atoi(m[1]) // an overflow yields the largest int
		g.wrapperMinor, _ = strconv.Atoi(m[2])
	}

	// Gradle 9 needs Java 17, and Gradle 6 does not run on it (Gradle's "Compatibility Matrix").
	if g.wrapperMajor >= 9 {
		g.declaredVersions = append(g.declaredVersions, declaredVersion{text: "17"})
	} else if g.wrapperMajor > 0 && g.wrapperMajor < 7 {
		g.declaredVersions = append(g.declaredVersions, declaredVersion{text: "8"})
	}

	return g
}

func (g *gradle) name() string                { return "Gradle" }
func (g *gradle) outputDir() string           { return "build" }
func (g *gradle) modules() []module           { return g.allModules }
func (g *gradle) versions() []declaredVersion { return g.declaredVersions }

func (g *gradle) scriptText(file string) string {
	return comment.ReplaceAllString(g.project.Text(file), "")
}

// readBuildScript adds the module of a Gradle script to g, with its framework, dependencies and packaging, and records
// the Java versions that the script declares. It matches patterns in the text, and does not run Gradle.
func (g *gradle) readBuildScript(file string) {
	text := g.scriptText(file)
	m := module{dir: path.Dir(file), file: file, framework: frameworkOf(text)}
	for _, found := range javaVersion.FindAllStringSubmatch(text, -1) {
		g.declaredVersions = append(g.declaredVersions, declaredVersion{
			strings.ReplaceAll(found[1], "_", "."),
			g.project.Find(file, found[0]),
		})

		if !strings.HasPrefix(found[0], "sourceCompatibility") {
			g.toolchain = g.declaredVersions[len(g.declaredVersions)-1]
		}
	}

	for _, found := range dependencyLine.FindAllStringSubmatch(text, -1) {
		m.dependencies = append(m.dependencies,
			dependency{found[1] + strings.ReplaceAll(found[2], ".", "-"), g.project.Find(file, found[0])})
	}

	// The root script may apply the Spring plugin to all projects.
	hasSpring := springPlugin.MatchString(text) || (m.framework.name == spring.name &&
		springPlugin.MatchString(g.scriptText(g.project.First("build.gradle", "build.gradle.kts"))))
	switch {
	case !g.project.HasDir(path.Join(m.dir, "src")):
		// Without sources, the module stays a library.
	case quarkusPlugin.MatchString(text):
		m.packaging = quarkusApp
	case hasSpring && findMainClass(g.project, m.dir) != "":
		m.packaging = executableArchive
	case applicationPlugin.MatchString(text):
		m.packaging = startScript
	case warPlugin.MatchString(text):
		m.packaging = webArchive
	case strings.Contains(text, "Main-Class"):
		m.packaging = executableArchive
	}

	g.allModules = append(g.allModules, m)
}

// buildTasks returns the tasks that build a module, or all of them. Heroku's buildpack calls the task stage.
func (g *gradle) buildTasks(m *module) string {
	hasStageTask := func(m module) bool { return stageTask.MatchString(g.scriptText(m.file)) }
	commandsUseInstall := m == nil && strings.Contains(strings.Join(g.project.Commands(), " "), "build/install/")
	isScript := m != nil && m.packaging == startScript

	switch {
	case m == nil && slices.ContainsFunc(g.allModules, hasStageTask):
		return "stage"
	case commandsUseInstall || isScript:
		return "installDist"
	case m != nil && m.packaging == executableArchive && strings.Contains(g.scriptText(m.file), "shadow"):
		return "shadowJar"
	}

	return "assemble"
}

// buildStage returns the Dockerfile stage that builds a module with the given major version of Java, or all modules if
// built is nil. It uses the project's Gradle wrapper if there is one, and an image of Gradle otherwise.
func (g *gradle) buildStage(built *module, java int) detect.Stage {
	s, line := g.baseStage(java)
	line += " -g " + gradleCache + " --no-daemon "
	if built != nil && built.dir != "." {
		line += detect.Line("-p %s ", built.dir)
	}

	s.Steps = compileSteps(gradleCache, line+g.buildTasks(built))
	return s
}

const gradleCache = "/var/cache/gradle"

// baseStage returns a stage without steps that can run Gradle, and the command that runs it.
func (g *gradle) baseStage(java int) (detect.Stage, string) {
	java = g.chooseJDK(java)

	// The wrapper's jar is called directly, because its script often is not executable or has CRLF line endings.
	s := detect.Stage{From: fmt.Sprintf("eclipse-temurin:%d-jdk", java), Name: "build", Fallback: []string{jdk}}
	line := "java -cp " + gradleWrapper + ".jar org.gradle.wrapper.GradleWrapperMain"
	if !g.project.Has(gradleWrapper + ".jar") {
		major := 8
		if g.wrapperMajor >= 9 || java > 24 {
			major = 9
		}
		s.From = fmt.Sprintf("gradle:%d-jdk%d", major, java)
		s.Fallback = append(s.Fallback, "gradle")
		line = "gradle"
	}

	return s, line
}
