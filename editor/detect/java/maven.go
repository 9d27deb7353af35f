package java

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

const (
	pomFile    = "pom.xml"
	mavenCache = "/root/.m2/repository"
	// mvn runs the image's Maven, because a project's mvnw often is not executable or has CRLF line endings.
	mvn = "mvn -B -ntp"
	// dependencyPlugin has full coordinates, because Maven 3.8 in Debian 12 does not accept a version after a prefix.
	dependencyPlugin = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1"
)

// pom has the parts of a pom.xml that matter here (maven.apache.org/pom.html).
type pom struct {
	Parent     string   `xml:"parent>artifactId"`
	Packaging  string   `xml:"packaging"`
	Modules    []string `xml:"modules>module"`
	Properties struct {
		All []struct {
			XMLName xml.Name
			Value   string `xml:",chardata"`
		} `xml:",any"`
	} `xml:"properties"`
	Dependencies []struct {
		Artifact string `xml:"artifactId"`
		Scope    string `xml:"scope"`
	} `xml:"dependencies>dependency"`
	Plugins []plugin `xml:"build>plugins>plugin"`
	Managed []plugin `xml:"build>pluginManagement>plugins>plugin"`
}

type plugin struct {
	Artifact string   `xml:"artifactId"`
	Version  string   `xml:"version"`
	Goals    []string `xml:"executions>execution>goals>goal"`
	Release  string   `xml:"configuration>release"`
	Source   string   `xml:"configuration>source"`
	Text     string   `xml:",innerxml"`
}

// effectivePOM holds the settings of a module together with what it inherits from the modules above it.
type effectivePOM struct {
	properties       map[string]string
	plugins, managed []plugin
	dependencies     []dependency
	hasParent        bool // a parent outside of the project
	springParent     bool
}

type maven struct {
	project          *detect.Project
	allModules       []module
	declaredVersions []declaredVersion
	seen             map[string]bool
	// usesDefaultCompiler is set if nothing chooses the version of the compiler plugin or its source level.
	usesDefaultCompiler bool
}

func readMaven(p *detect.Project) *maven {
	m := &maven{project: p, seen: map[string]bool{}}
	m.readModule(pomFile, effectivePOM{properties: map[string]string{}})
	return m
}

func (m *maven) name() string                { return "Maven" }
func (m *maven) outputDir() string           { return "target" }
func (m *maven) modules() []module           { return m.allModules }
func (m *maven) versions() []declaredVersion { return m.declaredVersions }

// readModule adds a module and its submodules.
func (m *maven) readModule(file string, effective effectivePOM) {
	var raw pom
	if m.seen[file] || !m.project.XML(file, &raw) {
		return
	}

	m.seen[file] = true
	effective.properties = maps.Clone(effective.properties)
	effective.dependencies = slices.Clone(effective.dependencies)
	for _, property := range raw.Properties.All {
		effective.properties[property.XMLName.Local] = strings.TrimSpace(property.Value)
	}

	effective.plugins = slices.Concat(raw.Plugins, effective.plugins)
	effective.managed = slices.Concat(raw.Managed, effective.managed)
	effective.hasParent = effective.hasParent || (file == pomFile && raw.Parent != "")
	effective.springParent = effective.springParent || raw.Parent == "spring-boot-starter-parent"

	for _, d := range raw.Dependencies {
		if d.Scope != "test" {
			effective.dependencies = append(effective.dependencies,
				dependency{d.Artifact, m.project.Find(file, "<artifactId>"+d.Artifact+"<")})
		}
	}

	m.readVersion(file, effective)

	if raw.Packaging != "pom" {
		m.allModules = append(m.allModules, m.describeModule(file, raw, effective))
	}

	for _, name := range raw.Modules {
		below := path.Join(path.Dir(file), strings.TrimSpace(name))
		if path.Ext(below) != ".xml" {
			below = path.Join(below, pomFile)
		}

		if !m.project.Has(below) {
			m.project.Fail(m.project.Find(file, "<module>"+name),
				"the module's file %s does not exist, or git ignores it", below)
		}

		m.readModule(below, effective)
	}
}

func (m *maven) readVersion(file string, effective effectivePOM) {
	compiler := effective.mergedPlugin("maven-compiler-plugin")
	source := cmp.Or(compiler.Source, effective.properties["maven.compiler.source"])
	isUnconfiguredRoot := file == pomFile && !effective.hasParent && compiler.Version == "" && source == ""
	m.usesDefaultCompiler = m.usesDefaultCompiler || isUnconfiguredRoot

	text := effective.expandProperties(cmp.Or(compiler.Release, effective.properties["maven.compiler.release"], source,
		effective.properties["java.version"]))
	if text != "" && !strings.Contains(text, "${") {
		m.declaredVersions = append(m.declaredVersions, declaredVersion{text, m.project.Find(file, ">"+text+"<")})
	}
}

// mergedPlugin merges all declarations of a plugin.
func (effective effectivePOM) mergedPlugin(artifact string) (all plugin) {
	for _, p := range slices.Concat(effective.plugins, effective.managed) {
		if p.Artifact == artifact {
			all = plugin{
				artifact, cmp.Or(all.Version, p.Version), append(all.Goals, p.Goals...),
				cmp.Or(all.Release, p.Release), cmp.Or(all.Source, p.Source), all.Text + p.Text,
			}
		}
	}

	return all
}

// runsGoal reports whether the build runs a goal of a plugin.
func (effective effectivePOM) runsGoal(artifact, goal string) bool {
	isDeclared := slices.ContainsFunc(effective.plugins, func(p plugin) bool { return p.Artifact == artifact })
	isInheritedGoal := goal == "repackage" && effective.springParent
	return isDeclared && (isInheritedGoal || slices.Contains(effective.mergedPlugin(artifact).Goals, goal))
}

var propertyReference = regexp.MustCompile(`\$\{[^}]+\}`)

// expandProperties replaces the known properties in a text, including properties that refer to others.
func (effective effectivePOM) expandProperties(text string) string {
	for n := 0; n < 4 && len(text) < 1000; n++ {
		text = propertyReference.ReplaceAllStringFunc(text, func(ref string) string {
			return cmp.Or(effective.properties[ref[2:len(ref)-1]], ref)
		})
	}
	return strings.TrimSpace(text)
}

var mainElement = regexp.MustCompile(`<(?:mainClass|Main-Class)>([^<]+)<`)

// describeModule returns the module of a POM file. It derives the framework from the dependencies, and the main class
// and the packaging from the plugins and the sources.
func (m *maven) describeModule(file string, raw pom, effective effectivePOM) module {
	found := module{dir: path.Dir(file), file: file, dependencies: effective.dependencies}
	var named, artifacts string
	for _, p := range effective.plugins {
		element := mainElement.FindStringSubmatch(p.Text)
		if element != nil && !strings.Contains(effective.expandProperties(element[1]), "${") {
			named = effective.expandProperties(element[1])
		}
	}

	for _, d := range effective.dependencies {
		artifacts += d.artifact + " "
	}

	found.framework = frameworkOf(artifacts)
	found.mainClass = cmp.Or(named, findMainClass(m.project, found.dir))

	hasMain := func(artifact, goal string) bool {
		return effective.runsGoal(artifact, goal) && mainElement.MatchString(effective.mergedPlugin(artifact).Text)
	}
	assemblesFatJar := hasMain("maven-assembly-plugin", "single") &&
		strings.Contains(effective.mergedPlugin("maven-assembly-plugin").Text, "jar-with-dependencies")

	switch {
	case effective.runsGoal("quarkus-maven-plugin", "build") || raw.Packaging == "quarkus":
		found.packaging = quarkusApp
		found.framework = quarkus
	case found.mainClass != "" && effective.runsGoal("spring-boot-maven-plugin", "repackage"):
		found.packaging = executableArchive
		found.framework = spring
	case raw.Packaging == "war":
		found.packaging = webArchive
	case hasMain("maven-shade-plugin", "shade") || assemblesFatJar:
		found.packaging = executableArchive
	case found.mainClass != "":
		found.packaging = classFolder
	}

	return found
}

func mavenBase(java int) detect.Stage {
	return detect.Stage{From: fmt.Sprint("maven:3.9-eclipse-temurin-", java), Fallback: []string{jdk, "maven"}}
}

// buildStage returns the Dockerfile stage that packages a module with the given major version of Java, or all modules
// if built is nil. The stage skips the tests.
func (m *maven) buildStage(built *module, java int) detect.Stage {
	line := mvn + " -DskipTests" + m.compilerOptions(java)
	if built != nil && built.dir != "." {
		line += detect.Line(" -pl %s -am", built.dir)
	}

	line += " package"
	if built != nil && built.packaging == classFolder && len(built.dependencies) > 0 {
		line += " " + dependencyPlugin + ":copy-dependencies -DincludeScope=runtime"
	}

	s := mavenBase(java)
	s.Name = "build"
	s.Steps = compileSteps(mavenCache, line)

	return s
}

// compilerOptions returns the options that set the version of Java, if the project does not. The fallback's Maven would
// compile for Java 5.
func (m *maven) compilerOptions(java int) string {
	if !m.usesDefaultCompiler {
		return ""
	}

	return fmt.Sprintf(" -Dmaven.compiler.source=%d -Dmaven.compiler.target=%[1]d", java)
}
