package detect

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// sampleNames are the files that a README tells its reader to copy to .env, the most usual one first.
var sampleNames = strings.Fields(`.env.example .env.sample .env.template .env.dist .env.local.example .env.example.local
	.env.local.sample .env-example .env_example .env-sample .env_sample .env.defaults example.env sample.env template.env
	.example.env .sample.env env.example env.sample env.template env-example env-sample`)

// Setting is a line of an env file.
type Setting struct {
	Name, Value string
	At          Place
}

var (
	settingLine = regexp.MustCompile(`^\s*(?:export\s+)?([A-Za-z_]\w*)\s*=\s*(.*)`)
	quotedValue = regexp.MustCompile(`^(?:"([^"]*)"|'([^']*)')\s*;?\s*(#.*)?$`)
	lineComment = regexp.MustCompile(`(^|\s)(#|//\s).*`)
)

// parseSettings returns the lines NAME=VALUE of an env file. Samples often have prose and unfinished lines, so it skips
// whatever it does not understand, and the values of several lines.
func parseSettings(file, text string) (settings []Setting) {
	for n, line := range strings.Split(text, "\n") {
		m := settingLine.FindStringSubmatch(line)
		if m == nil {
			continue
		}

		value := strings.TrimSpace(lineComment.ReplaceAllString(m[2], ""))
		if quoted := quotedValue.FindStringSubmatch(m[2]); quoted != nil {
			value = quoted[1] + quoted[2]
		} else if strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'") {
			value = ""
		}

		if image.IsPublic(m[1]) {
			value = expandPublic(value, settings)
		}

		settings = slices.DeleteFunc(settings, func(s Setting) bool { return s.Name == m[1] })
		settings = append(settings, Setting{m[1], value, Place{file, n + 1}})
	}

	return settings
}

// expandPublic resolves a value such as ${VITE_API_URL}/static, which starts with a public variable of an earlier line.
func expandPublic(value string, earlier []Setting) string {
	for _, s := range earlier {
		rest, found := strings.CutPrefix(value, "${"+s.Name+"}")
		if found && image.IsPublic(s.Name) && s.Value != "" {
			return s.Value + rest
		}
	}

	return value
}

// Sample returns the settings of the sample of .env in the folder of the program, or else at the root of the project.
// Without such a file, it returns those of the README, and of Choices.OuterSample.
func (p *Project) Sample(d *Description) []Setting {
	for _, dir := range []string{d.Folder(), "."} {
		for _, name := range sampleNames {
			if file := path.Join(dir, name); p.Has(file) {
				return p.Settings(file)
			}
		}
	}

	for _, dir := range []string{d.Folder(), "."} {
		if settings := p.readmeSettings(dir); len(settings) > 0 {
			return settings
		}
	}

	return slices.Clone(p.OuterSample)
}

// developmentSettings returns the public variables that only the development server would read.
func (p *Project) developmentSettings(d *Description) []Setting {
	file := cmp.Or(p.First(path.Join(d.Folder(), ".env.development")), path.Join(d.Folder(), ".env.dev"))

	return slices.DeleteFunc(p.Settings(file), func(s Setting) bool { return !image.IsPublic(s.Name) })
}

// Settings returns the settings of an env file, or nil if the project lacks it.
func (p *Project) Settings(file string) []Setting {
	if p.OnRead != nil && p.Has(file) {
		p.OnRead(file)
	}
	return parseSettings(file, p.Code(file))
}

var (
	// placeholderValue matches a value that the reader is meant to replace, or that refers to another variable.
	placeholderValue = regexp.MustCompile(`(?i)(^|[^a-z])(your|xxx|todo|tbd|insert|enter|paste|replace|placeholder|dummy|` +
		`fill|here|change[-_ ]?(me|this|it))|^my[-_]|<.*>|\.\.\.|\*\*\*|^\[[^"']+\]$|[${}\\\x00-\x1f]`)
	exampleHost = regexp.MustCompile(`(?i)example\.(com|org|net)|mydomain|domain\.(com|tld)`)
	localValue  = regexp.MustCompile(`localhost|127\.0\.0\.1|0\.0\.0\.0|host\.docker\.internal`)
	// secretValue matches a password in an address, and a long word with a digit, such as a key.
	secretValue = regexp.MustCompile(`://[^/]*@|[A-Za-z0-9+]{19,}\d|\d[A-Za-z0-9+]{19,}|[A-Za-z0-9+]{10,}\d[A-Za-z0-9+]{10,}`)

	// serviceSetting matches the names of the address and the account of a database, a cache or a queue.
	serviceSetting = regexp.MustCompile(`(^|_)(DB|DATABASE|SQL|POSTGRES\w*|PG|MYSQL|MARIADB|MONGO\w*|REDIS|CACHE|AMQP|` +
		`RABBIT\w*|BROKER|DATASOURCE)_?(\w+_)?(HOST\w*|SERVER|ADDR\w*|PORT|USER\w*|UR[IL]|DSN|SSL\w*|TLS|SOCKET)$`)
	serviceAddress = regexp.MustCompile(`^(postgres|mysql|mariadb|mongodb|redis|amqp|jdbc|sqlite|file)[\w+]*:`)
	listenPort     = regexp.MustCompile(`^(APP|SERVER|API|HTTP|BACKEND|WEB|NODE|EXPRESS)_PORT$`)
	mailSetting    = regexp.MustCompile(`SMTP|MAIL`)
	// systemSetting matches the variables of the system, of the image and of the listening address.
	systemSetting = regexp.MustCompile(`^(PORT|(\w+_)?HOSTNAME|((APP|SERVER|API|HTTP|FLASK_RUN)_)?HOST|USER|USERNAME|HOME|` +
		`PATH|PWD|SHELL|LANG|NAME|CI|NODE_ENV|NODE_OPTIONS|PYTHONPATH|DJANGO_SETTINGS_MODULE|COMPOSE_\w+|DOCKER_\w+)$`)

	debugSetting     = regexp.MustCompile(`(^|_)(DEBUG|DEV|DEVELOPMENT|TESTING|RELOAD)(_MODE)?$`)
	modeSetting      = regexp.MustCompile(`(^|_)(ENV|ENVIRONMENT|MODE|STAGE|PROFILES?|ACTIVE|CONFIG|SETTINGS)$`)
	developmentValue = regexp.MustCompile(`(?i)^(dev|develop|development|local|test|testing|debug)$`)
	// relaxingSetting matches the switches with which developers turn protections off.
	relaxingSetting = regexp.MustCompile(`SECURE|VERIFY|REJECT_UNAUTH|ALLOW_ALL|(^|_)(DISABLE|SKIP|BYPASS|MOCK|FAKE|SEED|DROP)`)
)

// switchedOff maps a way to write "true" to its opposite.
var switchedOff = map[string]string{"true": "false", "True": "False", "TRUE": "FALSE", "1": "0", "on": "off", "yes": "no"}

// defaultFrom returns the default that a line of a sample gives to a variable, or "" if the line is not fit for every
// environment. A line for developers only counts if the code requires a value, and then gives the one for production.
func (d *Description) defaultFrom(s Setting, required bool) string {
	name := strings.ToUpper(s.Name)
	onlyIfRequired := func(value string) string {
		if !required {
			return ""
		}
		return value
	}

	switch {
	case placeholderValue.MatchString(s.Value) || strings.EqualFold(s.Value, s.Name):
		return ""
	case image.IsPublic(name) && (exampleHost.MatchString(s.Value) || debugSetting.MatchString(name)):
		return ""
	case image.IsPublic(name) && !developmentValue.MatchString(s.Value):
		return s.Value
	case isSecretName(name) || secretValue.MatchString(s.Value) || systemSetting.MatchString(name):
		return ""
	case serviceSetting.MatchString(name) || serviceAddress.MatchString(s.Value):
		return ""
	case d.needsSQL() && strings.Contains(strings.ToLower(name+s.Value), "sqlite"):
		return ""
	case listenPort.MatchString(name) && d.Port != 0:
		return strconv.Itoa(int(d.Port))
	case listenPort.MatchString(name): // the project's own Dockerfile decides on the port
		return onlyIfRequired(s.Value)
	case strings.HasSuffix(name, "_PORT") && !mailSetting.MatchString(name):
		return ""
	case debugSetting.MatchString(name):
		return onlyIfRequired(cmp.Or(switchedOff[s.Value], s.Value))
	case developmentValue.MatchString(s.Value) && strings.Contains(name, "LOG"):
		return onlyIfRequired(strings.NewReplacer("debug", "info", "DEBUG", "INFO").Replace(s.Value))
	case developmentValue.MatchString(s.Value) && modeSetting.MatchString(name):
		return onlyIfRequired("production")
	case relaxingSetting.MatchString(name) || s.Value == "*":
		return ""
	case localValue.MatchString(s.Value) || exampleHost.MatchString(s.Value):
		return onlyIfRequired(s.Value)
	}

	return s.Value
}

// applySample makes the harmless settings of a sample the defaults of the variables that the code reads. supplied
// reports whether a variable already gets a value.
func (p *Project) applySample(d *Description, sample []Setting, reads []Variable, supplied func(string) bool) {
	var taken []string
	for _, s := range sample {
		at := slices.IndexFunc(reads, func(v Variable) bool { return v.Name == s.Name })
		if at < 0 || supplied(s.Name) {
			continue
		}

		if value := d.defaultFrom(s, reads[at].Required); value != "" {
			d.setEnv(s.Name, value)
			taken = append(taken, s.Name)
		}
	}

	if len(taken) > 0 {
		p.Note(Place{File: sample[0].At.File}, "defaults come from here for %s; change them with roboconf config set",
			ListNames(taken))
	}
}

// ListNames joins the first few names for a message.
func ListNames(names []string) string {
	const shown = 5
	if len(names) > shown {
		names = append(slices.Clone(names[:shown-1]), "…")
	}
	return strings.Join(names, ", ")
}
