// Package java describes projects that Maven or Gradle builds.
package java

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

// Language recognises the projects of Maven and Gradle. Maven wins if a project has both.
var Language = detect.Language{
	Name:      "Java",
	Programs:  []string{"java", "mvn", "mvnw", "gradle", "gradlew"},
	Describe:  describe,
	Manifests: []string{pomFile, "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts"},
}

// jdk is the only one that Debian 12 has.
const jdk = "openjdk-17-jdk-headless"

// form is the way in which a module is packed and started.
type form int

const (
	library    form = iota
	archive         // a jar or a war with Main-Class and all its dependencies
	classes         // a main class, with its dependencies in a folder
	script          // what Gradle's plugin "application" installs
	quarkusApp      // the folder quarkus-app
	webArchive      // a war that needs a server
)

// module is a module of Maven, or a project of Gradle.
type module struct {
	dir, file    string
	form         form
	mainClass    string
	framework    framework
	dependencies []dependency
}

// dependency is one that the program has when it runs.
type dependency struct {
	artifact string
	at       detect.SourceLine
}

// tool is Maven or Gradle, with the files of one project.
type tool interface {
	name() string
	modules() []module
	// versions returns the versions of Java that the build declares.
	versions() []declared
	// stage returns the stage that builds a module, or all of them for nil.
	stage(m *module, java int) detect.Stage
	// output is the folder of a module that has the results.
	output() string
}

func describe(p *detect.Project) *detect.Description {
	var t tool
	if p.Manifest == pomFile {
		t = readMaven(p)
	} else {
		t = readGradle(p)
	}

	java := chooseVersion(p, t.versions())
	m := chooseModule(p, t.modules())
	d := &detect.Description{Summary: []string{fmt.Sprint("Java ", java), t.name()}, Installs: true}
	if m.framework.name != "" {
		d.Summary = append(d.Summary, m.framework.name)
	}

	proposeServices(p, d, m, t.modules())

	run := detect.Stage{
		From:     fmt.Sprintf("eclipse-temurin:%d-jre", java),
		Fallback: []string{"openjdk-17-jre-headless"},
		Steps:    []detect.Step{detect.AsAppUser(), detect.CopyFrom("build", detect.AppDir, ".")},
	}

	if (p.Start == "" && p.HasProcess()) || m.form == library { // the commands name the files of any module
		d.Stages = []detect.Stage{t.stage(nil, java), run}
		checkCommands(p, d, m)
		return d
	}

	build := t.stage(&m, java)
	var finish detect.Step
	finish, d.Start = start(m, path.Join(m.dir, t.output()))
	build.Steps, d.Worker = append(build.Steps, finish), !serves(p, m, t.modules())

	if m.form == webArchive {
		d.Stages = append(d.Stages, tomcatStage(p, m, java))
		run.Steps = append(run.Steps, detect.CopyFrom("tomcat", "/opt/tomcat", "/opt/tomcat"))
	}

	d.Stages = append(d.Stages, build, run)
	return d
}

// compile returns the steps of a stage that builds. Neither tool can fetch all that it needs without the source.
func compile(cache, line string) []detect.Step {
	return []detect.Step{
		detect.AsBuilder(), detect.Copy(".", "."),
		detect.Comment("The cache keeps the dependencies between builds."), detect.RunCached(cache, line),
	}
}

// start returns the step that gives the result of a module a known name, and the line that starts it.
func start(m module, output string) (finish detect.Step, line string) {
	java := "java "
	if m.framework.port != "" {
		java += "-D" + m.framework.port + "=$PORT "
	}

	// Of the archives of a module, the one with the dependencies is the largest.
	largest := func(pattern, link string) detect.Step {
		return detect.Run(detect.Line(`ln -sf "$(ls -S %s/`+pattern+` | head -n 1)" `+link, output))
	}

	if path.Base(output) == "build" && m.form != quarkusApp && m.form != script {
		output += "/libs"
	}

	switch m.form {
	case archive:
		return largest("*.[jw]ar", "app.jar"), java + "-jar app.jar"
	case webArchive:
		return largest("*.war", "app.war"), "/opt/tomcat/bin/catalina.sh run"
	case quarkusApp:
		return detect.Step{}, detect.Line(java+"-jar %s", output+"/quarkus-app/quarkus-run.jar")
	case script:
		return detect.Run(detect.Line(`ln -sf "$(ls %s/install/*/bin/* | grep -v '\.bat$' | head -n 1)" app.sh`,
				output)),
			"./app.sh"
	default:
		return detect.Step{}, detect.Line(java+"-cp %s %s", output+"/classes:"+output+"/dependency/*", m.mainClass)
	}
}

var oldServlets = regexp.MustCompile(`javax\.servlet|javax\.ws\.rs|javaee-(web-)?api|(xmlns\.jcp\.org|java\.sun\.com)/`)

// tomcatStage fetches Tomcat from the repository of Maven, with app.war as its only application.
// Tomcat 10 renamed javax to jakarta, and needs Java 11.
func tomcatStage(p *detect.Project, m module, java int) detect.Stage {
	version := "10.1.59"
	if java < 11 ||
		oldServlets.MatchString(p.Text(m.file)+p.Code(path.Join(m.dir, "src/main/webapp/WEB-INF/web.xml"))) {
		version = "9.0.117"
	}

	s := mavenBase(java)
	s.Name = "tomcat"
	s.Steps = []detect.Step{detect.RunCached(mavenCache,
		mvn+" dependency:3.8.1:copy -Dartifact=org.apache.tomcat:tomcat:"+version+":tar.gz -DoutputDirectory=/tmp",
		"mkdir /opt/tomcat && cd /opt/tomcat && tar -xzf /tmp/tomcat-*.tar.gz --strip-components=1",
		"rm -r webapps/* && ln -s "+detect.AppDir+"/app.war webapps/ROOT.war")}

	return s
}

// checkCommands gives the user's commands the port, and warns of those that need the tools of the build.
func checkCommands(p *detect.Project, d *detect.Description, m module) {
	if m.framework.port != "" {
		d.Env = map[string]string{strings.ToUpper(strings.ReplaceAll(m.framework.port, ".",
			"_")): fmt.Sprint(cmp.Or(p.Port, detect.DefaultPort))}
	}

	for word := range strings.FieldsSeq(strings.Join(p.Commands(), " ")) {
		if slices.Contains([]string{"mvn", "mvnw", "gradle", "gradlew"}, path.Base(word)) {
			p.Warn(p.Find("Procfile", word), "the image has only Java, and no %s; start the built jar with java -jar",
				path.Base(word))
		}
	}
}

// chooseModule returns the module that runs; a library if none can.
func chooseModule(p *detect.Project, all []module) module {
	programs := slices.DeleteFunc(slices.Clone(all), func(m module) bool { return m.form == library })
	if len(programs) == 0 {
		return module{dir: "."}
	}

	rank := func(m module) (rank int) {
		for _, sign := range []bool{
			strings.Contains(strings.Join(p.Commands(), " "), m.dir+"/"), serves(p, m, nil),
			m.form != classes,
		} {
			rank *= 2
			if sign {
				rank++
			}
		}

		return rank
	}

	slices.SortStableFunc(programs, func(a, b module) int { return rank(b) - rank(a) })

	if p.Start == "" && p.HasProcess() {
		return programs[0]
	}

	names := make([]string, len(programs))
	for n, m := range programs {
		names[n] = m.dir
	}

	return programs[slices.Index(names, p.ChooseApp(detect.SourceLine{File: p.Manifest}, names))]
}

var (
	webLibrary = regexp.MustCompile(`web|servlet|rest|jersey|jetty|tomcat|undertow|netty|vertx|javalin|` +
		`spark|ktor|server|dropwizard|helidon|jooby|vaadin|gateway|graphql|actuator`)
	opensPort = regexp.MustCompile(`HttpServer|ServerSocket|"PORT"|[pP]ort\(|@(Rest)?Controller`)
)

// serves reports whether a module may serve HTTP, by itself or through other modules.
func serves(p *detect.Project, m module, others []module) bool {
	return m.form == webArchive ||
		slices.ContainsFunc(m.dependencies, func(d dependency) bool { return webLibrary.MatchString(d.artifact) }) ||
		slices.ContainsFunc(sources(p, m.dir), func(name string) bool { return opensPort.MatchString(p.Code(name)) }) ||
		slices.ContainsFunc(others, func(other module) bool { return other.form == library && serves(p, other, nil) })
}

// maxSources is the number of files that are read of one module.
const maxSources = 300

// sources returns the code of a module, the files nearest to its root first.
func sources(p *detect.Project, dir string) (names []string) {
	prefix := path.Join(dir, "src/main") + "/"
	at, _ := slices.BinarySearch(p.Files, prefix)
	for ; at < len(p.Files) && strings.HasPrefix(p.Files[at], prefix); at++ {
		if ext := path.Ext(p.Files[at]); ext == ".java" || ext == ".kt" {
			names = append(names, p.Files[at])
		}
	}

	slices.SortStableFunc(names, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	return names[:min(len(names), maxSources)]
}

var (
	mainMethod  = regexp.MustCompile(`(?m)^[^/*\n]*\b(void|fun)\s+main\s*\(`)
	packageLine = regexp.MustCompile(`(?m)^\s*package\s+([\w.]+)`)
	mainName    = regexp.MustCompile(`(Main|App|Application|Server)(Kt)?$`)
)

// findMainClass returns a class of a module that has a method main, preferably one with a usual name; "" for none.
func findMainClass(p *detect.Project, dir string) (first string) {
	for _, name := range sources(p, dir) {
		if !mainMethod.MatchString(p.Code(name)) {
			continue
		}

		class := strings.NewReplacer(".java", "", ".kt", "Kt").Replace(path.Base(name))
		if m := packageLine.FindStringSubmatch(p.Code(name)); m != nil {
			class = m[1] + "." + class
		}

		if mainName.MatchString(class) {
			return class
		} else if first == "" {
			first = class
		}
	}

	return first
}
