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

const wrapper = "gradle/wrapper/gradle-wrapper"

// gradle reads build scripts with patterns, because the scripts are programs.
type gradle struct {
	project  *detect.Project
	all      []module
	declared []declared
	major    int // the wrapper's major version, or 0 if it is not known
}

var (
	buildScript    = regexp.MustCompile(`(^|/)build\.gradle(\.kts)?$`)
	buildLogic     = regexp.MustCompile(`(^|/)(buildSrc|build-logic|src|node_modules)/`)
	comment        = regexp.MustCompile(`(?m)(^|\s)//.*$|^[ \t]*/\*(?s:.*?)\*/|^.*apply\W+false.*$`)
	wrapperVersion = regexp.MustCompile(`(?m)^distributionUrl.*gradle-(\d+)\.`)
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

func readGradle(p *detect.Project) *gradle {
	g := &gradle{project: p}
	for _, name := range p.Files {
		if strings.Contains(name, "build.gradle") && buildScript.MatchString(name) && !buildLogic.MatchString(name) {
			g.read(name)
		}
	}

	if m := wrapperVersion.FindStringSubmatch(p.Text(wrapper + ".properties")); m != nil {
		g.major, _ = strconv.Atoi(m[1]) // an overflow yields the largest int
	}

	// Gradle 9 needs Java 17, and Gradle 6 does not run on it (Gradle's "Compatibility Matrix").
	if g.major >= 9 {
		g.declared = append(g.declared, declared{text: "17"})
	} else if g.major > 0 && g.major < 7 {
		g.declared = append(g.declared, declared{text: "8"})
	}

	return g
}

func (g *gradle) name() string         { return "Gradle" }
func (g *gradle) output() string       { return "build" }
func (g *gradle) modules() []module    { return g.all }
func (g *gradle) versions() []declared { return g.declared }

func (g *gradle) text(file string) string { return comment.ReplaceAllString(g.project.Text(file), "") }

func (g *gradle) read(file string) {
	text := g.text(file)
	m := module{dir: path.Dir(file), file: file, framework: frameworkOf(text)}
	for _, found := range javaVersion.FindAllStringSubmatch(text, -1) {
		g.declared = append(g.declared, declared{
			strings.ReplaceAll(found[1], "_", "."),
			g.project.Find(file, found[0]),
		})
	}

	for _, found := range dependencyLine.FindAllStringSubmatch(text, -1) {
		m.dependencies = append(m.dependencies,
			dependency{found[1] + strings.ReplaceAll(found[2], ".", "-"), g.project.Find(file, found[0])})
	}

	// The root script may apply the Spring plugin to all projects.
	hasSpring := springPlugin.MatchString(text) || (m.framework.name == spring.name &&
		springPlugin.MatchString(g.text(g.project.First("build.gradle", "build.gradle.kts"))))
	switch {
	case !g.project.HasDir(path.Join(m.dir, "src")):
		// Without sources, the module stays a library.
	case quarkusPlugin.MatchString(text):
		m.form = quarkusApp
	case hasSpring && findMainClass(g.project, m.dir) != "":
		m.form = archive
	case applicationPlugin.MatchString(text):
		m.form = script
	case warPlugin.MatchString(text):
		m.form = webArchive
	case strings.Contains(text, "Main-Class"):
		m.form = archive
	}

	g.all = append(g.all, m)
}

// tasks returns the tasks that build a module, or all of them. Heroku's buildpack calls the task stage.
func (g *gradle) tasks(m *module) string {
	commandsUseInstall := m == nil && strings.Contains(strings.Join(g.project.Commands(), " "), "build/install/")
	isScript := m != nil && m.form == script

	switch {
	case m == nil && slices.ContainsFunc(g.all, func(m module) bool { return stageTask.MatchString(g.text(m.file)) }):
		return "stage"
	case commandsUseInstall || isScript:
		return "installDist"
	case m != nil && m.form == archive && strings.Contains(g.text(m.file), "shadow"):
		return "shadowJar"
	}

	return "assemble"
}

func (g *gradle) stage(built *module, java int) detect.Stage {
	// The wrapper's jar is called directly, because its script often is not executable or has CRLF line endings.
	s := detect.Stage{From: fmt.Sprintf("eclipse-temurin:%d-jdk", java), Name: "build", Fallback: []string{jdk}}
	line := "java -cp " + wrapper + ".jar org.gradle.wrapper.GradleWrapperMain"
	if !g.project.Has(wrapper + ".jar") {
		major := 8
		if g.major >= 9 || java > 21 {
			major = 9
		}
		s.From = fmt.Sprintf("gradle:%d-jdk%d", major, java)
		s.Fallback = append(s.Fallback, "gradle")
		line = "gradle"
	}

	line += " -g /var/cache/gradle --no-daemon "
	if built != nil && built.dir != "." {
		line += detect.Line("-p %s ", built.dir)
	}

	s.Steps = compile("/var/cache/gradle", line+g.tasks(built))
	return s
}
