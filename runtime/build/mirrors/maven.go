package mirrors

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/shellword"
)

// mavenSettings contains the parts of settings.xml that affect downloads ("Settings Reference" of Maven).
type mavenSettings struct {
	XMLName  xml.Name       `xml:"settings"`
	Mirrors  []repository   `xml:"mirrors>mirror"`
	Proxies  []mavenProxy   `xml:"proxies>proxy"`
	Servers  []mavenServer  `xml:"servers>server"`
	Profiles []mavenProfile `xml:"profiles>profile"`
	Active   []string       `xml:"activeProfiles>activeProfile"`
}

// rawXML is the content of an element as it is written.
type rawXML struct {
	XML string `xml:",innerxml"`
}

type repository struct {
	ID        string  `xml:"id"`
	URL       string  `xml:"url"`
	MirrorOf  string  `xml:"mirrorOf,omitempty"`
	Blocked   string  `xml:"blocked,omitempty"`
	Releases  *rawXML `xml:"releases"`
	Snapshots *rawXML `xml:"snapshots"`
}

type mavenProxy struct {
	ID       string `xml:"id,omitempty"`
	Active   string `xml:"active,omitempty"`
	Protocol string `xml:"protocol,omitempty"`
	Host     string `xml:"host"`
	Port     string `xml:"port,omitempty"`
	Username string `xml:"username,omitempty"`
	Password string `xml:"password,omitempty"`
	Except   string `xml:"nonProxyHosts,omitempty"`
}

type mavenServer struct {
	ID            string  `xml:"id"`
	Username      string  `xml:"username,omitempty"`
	Password      string  `xml:"password,omitempty"`
	Configuration *rawXML `xml:"configuration"` // such as a header with a token
}

// headerTokens returns the values of the HTTP headers of a server, without a scheme such as Bearer.
func (v mavenServer) headerTokens() (list []string) {
	var headers struct {
		Values []string `xml:"httpHeaders>property>value"`
	}
	if v.Configuration != nil {
		// This XML has already been parsed as part of its file.
		_ = parseXML("<configuration>"+v.Configuration.XML+"</configuration>", &headers)
	}

	for _, value := range headers.Values {
		value = strings.TrimSpace(value)
		list = append(list, value[strings.LastIndexByte(value, ' ')+1:])
	}

	return list
}

// mavenProfile is a profile in settings.xml. It is also used to read the repositories of a pom.xml.
type mavenProfile struct {
	ID           string       `xml:"id,omitempty"`
	Activation   *rawXML      `xml:"activation"`
	Repositories []repository `xml:"repositories>repository"`
	Plugins      []repository `xml:"pluginRepositories>pluginRepository"`
}

var mavenVariablePattern = regexp.MustCompile(`\$\{env\.(\w+)\}`)

// parseXML parses a text that is already decoded, and ignores the encoding in its declaration.
func parseXML(text string, into any) error {
	d := xml.NewDecoder(strings.NewReader(text))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	return d.Decode(into)
}

// readMaven reads the user's settings.xml. It keeps the servers that belong to a repository, and drops the servers for
// deployments.
func (s *Settings) readMaven(project string) {
	var m mavenSettings
	name := s.homePath(".m2/settings.xml")
	text := mavenVariablePattern.ReplaceAllStringFunc(s.readText(name), func(found string) string {
		var escaped strings.Builder
		// Writing to a Builder never fails.
		_ = xml.EscapeText(&escaped, []byte(s.env[found[len("${env."):len(found)-1]]))
		return escaped.String()
	})

	if text != "" && parseXML(text, &m) != nil {
		s.recordParseError(name, "XML")
	}

	var pom mavenProfile
	// Maven reports an invalid file.
	_ = parseXML(s.readText(filepath.Join(project, "pom.xml")), &pom)

	var ids []string
	for _, r := range slices.Concat(pom.Repositories, pom.Plugins) {
		ids = append(ids, strings.TrimSpace(r.ID))
	}

	served := func(list []repository) []repository {
		return slices.DeleteFunc(list, func(r repository) bool {
			ids = append(ids, strings.TrimSpace(r.ID))
			return r.Blocked == "" && s.recordMirrors(strings.TrimSpace(r.URL)) == nil
		})
	}

	m.Mirrors = served(m.Mirrors)

	for n, p := range m.Profiles {
		m.Profiles[n].Repositories = served(p.Repositories)
		m.Profiles[n].Plugins = served(p.Plugins)
	}

	m.Servers = slices.DeleteFunc(m.Servers, func(v mavenServer) bool {
		return !slices.Contains(ids, strings.TrimSpace(v.ID))
	})
	m.Proxies = s.mavenProxies(m.Proxies)
	s.deriveFromMaven(m)
	if len(m.Mirrors)+len(m.Proxies)+len(m.Servers)+len(m.Profiles) == 0 {
		return
	}

	for _, v := range m.Servers {
		for _, token := range v.headerTokens() {
			s.recordCredential(token)
		}

		if strings.Contains(s.recordCredential(strings.TrimSpace(v.Password)), "{") { // "Password Encryption" of Maven
			s.addFile("maven/.m2/settings-security.xml", s.readText(s.homePath(".m2/settings-security.xml")))
		}
	}

	written, _ := xml.Marshal(m) // These types always marshal.
	s.addFile("maven/.m2/settings.xml", string(written))
	s.scriptLines = append(s.scriptLines, mavenLines)
}

// mavenLines changes the home folder for Maven and its wrapper, but leaves their downloads in place. MAVEN_ARGS would
// need Maven 3.9.
const mavenLines = `export MAVEN_USER_HOME="${MAVEN_USER_HOME:-${HOME-}/.m2}"
export MAVEN_OPTS="-Duser.home=` + memoryDir + `/maven -Dmaven.repo.local=${HOME-}/.m2/repository ${MAVEN_OPTS-}"`

// mavenProxies returns the active proxies in list, and records their addresses and passwords. If there are none, it
// returns the proxies from the environment variables, which Java does not read itself.
func (s *Settings) mavenProxies(list []mavenProxy) []mavenProxy {
	list = slices.DeleteFunc(list, func(p mavenProxy) bool { return strings.TrimSpace(p.Active) == "false" })
	for _, p := range list {
		s.recordProxy(net.JoinHostPort(strings.TrimSpace(p.Host), cmp.Or(strings.TrimSpace(p.Port), "8080")))
		s.recordCredential(strings.TrimSpace(p.Password))
	}

	if len(list) > 0 {
		return list
	}

	var except []string
	for _, host := range strings.Fields(strings.ReplaceAll(s.Proxy["no_proxy"], ",", " ")) {
		host = strings.TrimLeft(host, "*.")
		except = append(except, cmp.Or(host, "*"), "*."+host)
	}

	for _, scheme := range []string{"https", "http"} {
		if u, err := parseURL(s.Proxy[scheme+"_proxy"]); err == nil && u.Host != "" {
			password, _ := u.User.Password()
			list = append(list, mavenProxy{
				ID:       scheme,
				Protocol: scheme,
				Host:     u.Hostname(),
				Port:     cmp.Or(u.Port(), "80"),
				Username: u.User.Username(),
				Password: password,
				Except:   strings.Join(except, "|"),
			})
		}
	}

	return list
}

// deriveFromMaven passes the mirror of Maven Central on to the Maven wrapper and to Gradle, and the proxy to Java.
func (s *Settings) deriveFromMaven(m mavenSettings) {
	var script, options string
	groovy := strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`)
	quote := func(text string) string { return "'" + groovy.Replace(strings.TrimSpace(text)) + "'" }
	if len(m.Proxies) > 0 {
		p := m.Proxies[0]
		for _, scheme := range []string{"http", "https"} { // "Networking with Gradle"
			options += fmt.Sprintf(" -D%[1]s.proxyHost=%s -D%[1]s.proxyPort=%[3]s", scheme, strings.TrimSpace(p.Host),
				cmp.Or(strings.TrimSpace(p.Port), "8080"))
			if p.Username != "" {
				script += fmt.Sprintf("System.setProperty('%s.proxyUser', %s)\n", scheme, quote(p.Username))
				script += fmt.Sprintf("System.setProperty('%s.proxyPassword', %s)\n", scheme, quote(p.Password))
			}
		}

		if except := strings.Join(strings.Fields(p.Except), ""); except != "" {
			options += " -Dhttp.nonProxyHosts=" + except
		}

		// Java prints this variable, so the password goes into the Gradle script instead.
		s.scriptLines = append(s.scriptLines,
			"export JAVA_TOOL_OPTIONS="+shellword.Join(options[1:])+`" ${JAVA_TOOL_OPTIONS-}"`)
	}

	if at := slices.IndexFunc(m.Mirrors, mirrorsCentral); at >= 0 {
		mirror := m.Mirrors[at]
		server := mavenServer{}
		if at := slices.IndexFunc(m.Servers, func(v mavenServer) bool { return v.ID == mirror.ID }); at >= 0 {
			server = m.Servers[at]
		}

		s.exportVariable("MVNW_REPOURL", strings.TrimSuffix(strings.TrimSpace(mirror.URL), "/")) // "Maven Wrapper"
		s.exportVariable("MVNW_USERNAME", strings.TrimSpace(server.Username))
		s.exportVariable("MVNW_PASSWORD", strings.TrimSpace(server.Password))
		script += fmt.Sprintf(gradleMirrorScript, quote(mirror.URL), quote(server.Username), quote(server.Password))
	}

	if script != "" {
		s.scriptLines = append(s.scriptLines, fmt.Sprintf(gradleLines, s.addFile("init.gradle", script)))
	}
}

// mirrorsCentral reports whether a mirror replaces Maven Central ("Using Mirrors for Repositories").
func mirrorsCentral(r repository) bool {
	patterns := strings.Fields(strings.ReplaceAll(r.MirrorOf, ",", " "))
	return r.Blocked == "" && !slices.Contains(patterns, "!central") &&
		slices.ContainsFunc(patterns, func(p string) bool { return p == "*" || p == "external:*" || p == "central" })
}

// gradleMirrorScript is a Gradle initialization script that replaces Maven Central.
const gradleMirrorScript = `def address = %s, name = %s, secret = %s
def mirror = { list -> list.withType(MavenArtifactRepository).all { r ->
	if (r.url?.host in ['repo.maven.apache.org', 'repo1.maven.org']) {
		r.url = address
		if (r.hasProperty('allowInsecureProtocol')) r.allowInsecureProtocol = true
		if (name) { r.credentials.username = name; r.credentials.password = secret }
	}
} }
settingsEvaluated { s ->
	mirror(s.pluginManagement.repositories)
	if (s.hasProperty('dependencyResolutionManagement')) mirror(s.dependencyResolutionManagement.repositories)
}
allprojects { p -> mirror(p.buildscript.repositories); mirror(p.repositories) }
`

// gradleLines links the initialization script into Gradle's init.d folder while a step runs, because no variable can
// name such a script. A generated Dockerfile mounts the home of Gradle at /var/cache/gradle.
const gradleLines = `roboconf_gradle=${GRADLE_USER_HOME:-${HOME-}/.gradle}/init.d
[ ! -d /var/cache/gradle ] || roboconf_gradle=/var/cache/gradle/init.d
if { [ -d gradle ] || command -v gradle >/dev/null; } && mkdir -p "$roboconf_gradle" 2>/dev/null; then
	ln -sf %s "$roboconf_gradle/roboconf.gradle" && trap 'rm -f "$roboconf_gradle/roboconf.gradle"' EXIT
fi`
