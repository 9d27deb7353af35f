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
type inherited struct {
	properties       map[string]string
	plugins, managed []plugin
	dependencies     []dependency
	hasParent        bool // a parent outside of the project
	springParent     bool
}

type maven struct {
	project  *detect.Project
	all      []module
	declared []declared
	seen     map[string]bool
	// usesDefaultCompiler is set if nothing chooses the version of the compiler plugin or its source level.
	bare bool
}

func readMaven(p *detect.Project) *maven {
	m := &maven{project: p, seen: map[string]bool{}}
	m.read(pomFile, inherited{properties: map[string]string{}})
	return m
}

func (m *maven) name() string         { return "Maven" }
func (m *maven) output() string       { return "target" }
func (m *maven) modules() []module    { return m.all }
func (m *maven) versions() []declared { return m.declared }

// readModule adds a module and its submodules.
func (m *maven) read(file string, in inherited) {
	var own pom
	if m.seen[file] || !m.project.XML(file, &own) {
		return
	}

	m.seen[file] = true
	in.properties = maps.Clone(in.properties)
	in.dependencies = slices.Clone(in.dependencies)
	for _, property := range own.Properties.All {
		in.properties[property.XMLName.Local] = strings.TrimSpace(property.Value)
	}

	in.plugins = slices.Concat(own.Plugins, in.plugins)
	in.managed = slices.Concat(own.Managed, in.managed)
	in.hasParent = in.hasParent || (file == pomFile && own.Parent != "")
	in.springParent = in.springParent || own.Parent == "spring-boot-starter-parent"

	for _, d := range own.Dependencies {
		if d.Scope != "test" {
			in.dependencies = append(in.dependencies,
				dependency{d.Artifact, m.project.Find(file, "<artifactId>"+d.Artifact+"<")})
		}
	}

	m.readVersion(file, in)

	if own.Packaging != "pom" {
		m.all = append(m.all, m.module(file, own, in))
	}

	for _, name := range own.Modules {
		below := path.Join(path.Dir(file), strings.TrimSpace(name))
		if path.Ext(below) != ".xml" {
			below = path.Join(below, pomFile)
		}

		if !m.project.Has(below) {
			m.project.Fail(m.project.Find(file, "<module>"+name),
				"the module's file %s does not exist, or git ignores it", below)
		}

		m.read(below, in)
	}
}

func (m *maven) readVersion(file string, in inherited) {
	compiler := in.plugin("maven-compiler-plugin")
	source := cmp.Or(compiler.Source, in.properties["maven.compiler.source"])
	isUnconfiguredRoot := file == pomFile && !in.hasParent && compiler.Version == "" && source == ""
	m.bare = m.bare || isUnconfiguredRoot

	text := in.expand(cmp.Or(compiler.Release, in.properties["maven.compiler.release"], source,
		in.properties["java.version"]))
	if text != "" && !strings.Contains(text, "${") {
		m.declared = append(m.declared, declared{text, m.project.Find(file, ">"+text+"<")})
	}
}

// mergedPlugin merges all declarations of a plugin.
func (in inherited) plugin(artifact string) (all plugin) {
	for _, p := range slices.Concat(in.plugins, in.managed) {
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
func (in inherited) packs(artifact, goal string) bool {
	isDeclared := slices.ContainsFunc(in.plugins, func(p plugin) bool { return p.Artifact == artifact })
	isInheritedGoal := goal == "repackage" && in.springParent
	return isDeclared && (isInheritedGoal || slices.Contains(in.plugin(artifact).Goals, goal))
}

var reference = regexp.MustCompile(`\$\{[^}]+\}`)

// expandProperties replaces the known properties in a text, including properties that refer to others.
func (in inherited) expand(text string) string {
	for n := 0; n < 4 && len(text) < 1000; n++ {
		text = reference.ReplaceAllStringFunc(text, func(ref string) string {
			return cmp.Or(in.properties[ref[2:len(ref)-1]], ref)
		})
	}
	return strings.TrimSpace(text)
}

var mainElement = regexp.MustCompile(`<(?:mainClass|Main-Class)>([^<]+)<`)

func (m *maven) module(file string, own pom, in inherited) module {
	found := module{dir: path.Dir(file), file: file, dependencies: in.dependencies}
	var named, artifacts string
	for _, p := range in.plugins {
		element := mainElement.FindStringSubmatch(p.Text)
		if element != nil && !strings.Contains(in.expand(element[1]), "${") {
			named = in.expand(element[1])
		}
	}

	for _, d := range in.dependencies {
		artifacts += d.artifact + " "
	}

	found.framework = frameworkOf(artifacts)
	found.mainClass = cmp.Or(named, findMainClass(m.project, found.dir))

	hasMain := func(artifact, goal string) bool {
		return in.packs(artifact, goal) && mainElement.MatchString(in.plugin(artifact).Text)
	}
	assemblesFatJar := hasMain("maven-assembly-plugin", "single") &&
		strings.Contains(in.plugin("maven-assembly-plugin").Text, "jar-with-dependencies")

	switch {
	case in.packs("quarkus-maven-plugin", "build") || own.Packaging == "quarkus":
		found.form = quarkusApp
		found.framework = quarkus
	case found.mainClass != "" && in.packs("spring-boot-maven-plugin", "repackage"):
		found.form = archive
		found.framework = spring
	case own.Packaging == "war":
		found.form = webArchive
	case hasMain("maven-shade-plugin", "shade") || assemblesFatJar:
		found.form = archive
	case found.mainClass != "":
		found.form = classes
	}

	return found
}

func mavenBase(java int) detect.Stage {
	return detect.Stage{From: fmt.Sprint("maven:3.9-eclipse-temurin-", java), Fallback: []string{jdk, "maven"}}
}

func (m *maven) stage(built *module, java int) detect.Stage {
	line := mvn + " -DskipTests"
	if m.bare { // the fallback's Maven would compile for Java 5
		line += fmt.Sprintf(" -Dmaven.compiler.source=%d -Dmaven.compiler.target=%[1]d", java)
	}

	if built != nil && built.dir != "." {
		line += detect.Line(" -pl %s -am", built.dir)
	}

	line += " package"
	if built != nil && built.form == classes && len(built.dependencies) > 0 {
		line += " dependency:3.8.1:copy-dependencies -DincludeScope=runtime"
	}

	s := mavenBase(java)
	s.Name = "build"
	s.Steps = compile(mavenCache, line)

	return s
}
