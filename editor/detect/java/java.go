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
	Tools:     tools,
	Manifests: []string{pomFile, "build.gradle", "build.gradle.kts", "settings.gradle", "settings.gradle.kts"},
}

// jdk is the only JDK that Debian 12 has.
const jdk = "openjdk-17-jdk-headless"

// packaging is the way in which a module is packaged and started.
type packaging int

const (
	library           packaging = iota
	executableArchive           // a jar or a war with Main-Class and all its dependencies
	classFolder                 // a main class, with its dependencies in a folder
	startScript                 // what Gradle's plugin "application" installs
	quarkusApp                  // the folder quarkus-app
	webArchive                  // a war that needs a server
)

// module is a module of Maven, or a project of Gradle.
type module struct {
	dir, file    string
	packaging    packaging
	mainClass    string
	framework    framework
	dependencies []dependency
}

// dependency is a runtime dependency of the program.
type dependency struct {
	artifact string
	at       detect.Place
}

// buildTool is Maven or Gradle, with the files of one project.
type buildTool interface {
	name() string
	modules() []module
	// versions returns the versions of Java that the build declares.
	versions() []declaredVersion
	// buildStage returns the stage that builds a module, or all modules if m is nil.
	buildStage(m *module, java int) detect.Stage
	// testStage returns the stage in which the tests run, and their command.
	testStage(java int) (detect.Stage, string)
	// outputDir returns the folder of a module that holds the build results.
	outputDir() string
}

// describe returns the description of a Maven or Gradle project: the stages of its image, its start command and the
// services that it needs. For a library or a project with its own processes, the image contains all modules, and no
// start command is proposed. It reports problems to p.
func describe(p *detect.Project) *detect.Description {
	var tool buildTool
	if p.Manifest == pomFile {
		tool = readMaven(p)
	} else {
		tool = readGradle(p)
	}

	java := chooseVersion(p, tool.versions())
	m := chooseModule(p, tool.modules())
	d := &detect.Description{Summary: []string{fmt.Sprint("Java ", java), tool.name()}, Installs: true}
	if m.framework.name != "" {
		d.Summary = append(d.Summary, m.framework.name)
	}

	proposeServices(p, d, m, tool.modules())
	d.Development = describeTests(p, tool, java)

	run := detect.Stage{
		From:     fmt.Sprintf("eclipse-temurin:%d-jre", java),
		Fallback: []string{"openjdk-17-jre-headless"},
		Steps:    []detect.Step{detect.AsAppUser(), detect.CopyFrom("build", detect.AppDir, ".")},
	}

	usesProcfile := p.Start == "" && p.HasProcess()
	if usesProcfile || m.packaging == library { // the commands may name the files of any module
		d.Stages = []detect.Stage{tool.buildStage(nil, java), run}
		checkCommands(p, d, m)
		return d
	}

	build := tool.buildStage(&m, java)
	var finish detect.Step
	finish, d.Start = startCommand(m, path.Join(m.dir, tool.outputDir()))
	build.Steps = append(build.Steps, finish)
	d.Worker = !mayServeHTTP(p, m, tool.modules())

	if m.packaging == webArchive {
		d.Stages = append(d.Stages, tomcatStage(p, m, java))
		run.Steps = append(run.Steps, detect.CopyFrom("tomcat", "/opt/tomcat", "/opt/tomcat"))
	}

	d.Stages = append(d.Stages, build, run)
	return d
}

// compileSteps returns the steps of a build stage. Neither tool can fetch all that it needs without the source.
func compileSteps(cache, line string) []detect.Step {
	return []detect.Step{
		detect.AsBuilder(), detect.Copy(".", "."),
		detect.Comment("The cache keeps the dependencies between builds."), detect.RunCached(cache, line),
	}
}

// startCommand returns the step that gives the module's build result a known name, and the command that starts it.
func startCommand(m module, output string) (finish detect.Step, line string) {
	java := "java "
	if m.framework.port != "" {
		java += "-D" + m.framework.port + "=$PORT "
	}

	// Among the archives of a module, the archive with the dependencies is the largest.
	largest := func(pattern, link string) detect.Step {
		return detect.Run(detect.Line(`ln -sf "$(ls -S %s/`+pattern+` | head -n 1)" `+link, output))
	}

	if path.Base(output) == "build" && m.packaging != quarkusApp && m.packaging != startScript {
		output += "/libs"
	}

	switch m.packaging {
	case executableArchive:
		return largest("*.[jw]ar", "app.jar"), java + "-jar app.jar"
	case webArchive:
		return largest("*.war", "app.war"), "/opt/tomcat/bin/catalina.sh run"
	case quarkusApp:
		return detect.Step{}, detect.Line(java+"-jar %s", output+"/quarkus-app/quarkus-run.jar")
	case startScript:
		link := detect.Line(`ln -sf "$(ls %s/install/*/bin/* | grep -v '\.bat$' | head -n 1)" app.sh`, output)
		return detect.Run(link), "./app.sh"
	default:
		return detect.Step{}, detect.Line(java+"-cp %s %s", output+"/classes:"+output+"/dependency/*", m.mainClass)
	}
}

var oldServlets = regexp.MustCompile(`javax\.servlet|javax\.ws\.rs|javaee-(web-)?api|(xmlns\.jcp\.org|java\.sun\.com)/`)

// tomcatStage returns a stage that fetches Tomcat from the Maven repository, with app.war as its only application.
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
		mvn+" "+dependencyPlugin+":copy -Dartifact=org.apache.tomcat:tomcat:"+version+":tar.gz -DoutputDirectory=/tmp",
		"mkdir /opt/tomcat && cd /opt/tomcat && tar -xzf /tmp/tomcat-*.tar.gz --strip-components=1",
		"rm -r webapps/* && ln -s "+detect.AppDir+"/app.war webapps/ROOT.war")}

	return s
}

// checkCommands passes the port to the user's commands, and warns about commands that need the build tools.
func checkCommands(p *detect.Project, d *detect.Description, m module) {
	if m.framework.port != "" {
		variable := strings.ToUpper(strings.ReplaceAll(m.framework.port, ".", "_"))
		d.Env = map[string]string{variable: fmt.Sprint(cmp.Or(p.Port, detect.DefaultPort))}
	}

	for word := range strings.FieldsSeq(strings.Join(p.Commands(), " ")) {
		if slices.Contains([]string{"mvn", "mvnw", "gradle", "gradlew"}, path.Base(word)) {
			p.Warn(p.Find("Procfile", word), "the image has only Java, and no %s; start the built jar with java -jar",
				path.Base(word))
		}
	}
}

// chooseModule returns the module that runs, or a library if no module can run.
func chooseModule(p *detect.Project, modules []module) module {
	programs := slices.DeleteFunc(slices.Clone(modules), func(m module) bool { return m.packaging == library })
	if len(programs) == 0 {
		return module{dir: "."}
	}

	rank := func(m module) (rank int) {
		for _, sign := range []bool{
			strings.Contains(strings.Join(p.Commands(), " "), m.dir+"/"),
			mayServeHTTP(p, m, nil),
			m.packaging != classFolder,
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

	return programs[slices.Index(names, p.ChooseApp(detect.Place{File: p.Manifest}, names))]
}

var (
	webLibrary = regexp.MustCompile(`web|servlet|rest|jersey|jetty|tomcat|undertow|netty|vertx|javalin|` +
		`spark|ktor|server|dropwizard|helidon|jooby|vaadin|gateway|graphql|actuator`)
	opensPort = regexp.MustCompile(`HttpServer|ServerSocket|"PORT"|[pP]ort\(|@(Rest)?Controller`)
)

// mayServeHTTP reports whether a module may serve HTTP, by itself or through other modules.
func mayServeHTTP(p *detect.Project, m module, others []module) bool {
	isWebLibrary := func(d dependency) bool { return webLibrary.MatchString(d.artifact) }
	if m.packaging == webArchive || slices.ContainsFunc(m.dependencies, isWebLibrary) {
		return true
	}

	fileOpensPort := func(name string) bool { return opensPort.MatchString(p.Code(name)) }
	isServingLibrary := func(other module) bool { return other.packaging == library && mayServeHTTP(p, other, nil) }
	return slices.ContainsFunc(sourceFiles(p, m.dir), fileOpensPort) || slices.ContainsFunc(others, isServingLibrary)
}

// maxSources is the maximum number of files that are read in one module.
const maxSources = 300

// sourceFiles returns the source files of a module, starting with the files nearest to its root.
func sourceFiles(p *detect.Project, dir string) (names []string) {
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

// findMainClass returns a class of the module that has a main method, preferably one with a common name. It returns ""
// if there is none.
func findMainClass(p *detect.Project, dir string) (first string) {
	for _, name := range sourceFiles(p, dir) {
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
