package detect

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
)

// BuildVariables marks the place from which the steps of a stage run the project's own code, and so need its variables.
// It belongs after the installation of the dependencies, which a changed value then does not repeat.
func BuildVariables() Step { return Step{lines: []string{image.PublicComment}} }

// stagesWithVariables returns the stages, with the variables of the build in the place of BuildVariables.
func (d *Description) stagesWithVariables() []Stage {
	stages := slices.Clone(d.Stages)
	for n, s := range stages {
		stages[n].Steps = nil
		for _, line := range Steps(s.Steps...).lines {
			step := Step{lines: []string{line}}
			if line == image.PublicComment {
				step = d.buildVariables
			}
			stages[n].Steps = append(stages[n].Steps, step)
		}
	}

	return stages
}

// TakesPublicVariables reports whether the generated Dockerfile has a step that gets the public variables.
func (d *Description) TakesPublicVariables() bool {
	return slices.Contains(d.buildVariables.lines, image.PublicComment)
}

func (d *Description) hasLine(matches func(line string) bool) bool {
	return slices.ContainsFunc(d.Stages, func(s Stage) bool { return slices.ContainsFunc(Steps(s.Steps...).lines, matches) })
}

// setsInImage reports whether an ENV of the Dockerfile sets a variable.
func (d *Description) setsInImage(name string) bool {
	return d.hasLine(func(line string) bool { return strings.HasPrefix(line, "ENV ") && strings.Contains(line, " "+name+"=") })
}

// CompleteOwnVariables gives a program with its own Dockerfile its secrets and the defaults of its sample, and fills in
// Public and Missing. preset lists the variables to which that Dockerfile gives a value.
func (d *Description) CompleteOwnVariables(p *Project, preset []string) {
	if len(p.Files) > 0 {
		p.completeVariables(d, preset...)
	}
}

// completeVariables gives a value to each variable that the code reads and for which one can be made up, and lists the
// others. It must be called when the services and the other defaults are known.
func (p *Project) completeVariables(d *Description, preset ...string) {
	reads := p.variableReads(d)
	d.Public = slices.DeleteFunc(slices.Clone(reads), func(v Variable) bool { return !image.IsPublic(v.Name) })
	reads = slices.DeleteFunc(reads, func(v Variable) bool { return slices.Contains(preset, v.Name) })
	runsCode := d.hasLine(func(line string) bool { return line == image.PublicComment })

	if p.EarlierModel {
		if runsCode && len(d.Public) > 0 && !d.KeepsDotenv {
			p.Note(d.Public[0].At, "the build does not get %s, because an earlier version wrote this model; "+
				"to pass it: roboconf init --reset", d.Public[0].Name)
		}
		return
	}

	// Bundlers read this file themselves, but would prefer a default.
	production := p.Settings(path.Join(d.Folder(), ".env.production"))
	addresses := p.placeholderAddresses(d)
	supplied := func(name string) bool {
		_, hasDefault := d.Env[name]
		isInProduction := slices.ContainsFunc(production, func(s Setting) bool { return s.Name == name })
		isAddress := addresses[name] != "" || d.Address[name] != ""
		return hasDefault || isAddress || d.setsInImage(name) || (isInProduction && image.IsPublic(name))
	}

	p.generateSecrets(d, reads)
	sample := p.Sample(d)
	p.applySample(d, sample, reads, supplied)
	p.applySample(d, p.developmentSettings(d), reads, supplied)
	p.provideTokenLifetimes(d, supplied)

	for _, v := range reads {
		isInSample := slices.ContainsFunc(sample, func(s Setting) bool { return s.Name == v.Name })
		isPublicWithoutDefault := image.IsPublic(v.Name) && !v.hasDefault
		isNeeded := v.Required || (isInSample && (v.Secret || isPublicWithoutDefault) && !p.isOptionalInLaravel(v))
		isReplaced := supplied("SPRING_DATASOURCE_URL") && p.setsSpringDatasource(v.At)
		if isNeeded && !isReplaced && !supplied(v.Name) && !systemSetting.MatchString(v.Name) && !isForTests(v.Name) {
			d.Missing = append(d.Missing, v)
		}
	}

	if runsCode {
		d.buildVariables = Steps(p.placeholders(d, reads, addresses), If(p.Has("package.json"), BuildVariables()))
	}
}

// datasourceSetting matches a text that ends with the address or the account of Spring's database, as a property or in
// YAML.
var datasourceSetting = regexp.MustCompile(`datasource(\.|:(\n.*){0,3}\n +)(url|username|password)\s*[=:].*$`)

// setsSpringDatasource reports whether a line has a setting that the variables SPRING_DATASOURCE_* replace.
func (p *Project) setsSpringDatasource(at Place) bool {
	lines := strings.Split(p.Code(at.File), "\n")
	return springSettings.MatchString(at.File) && datasourceSetting.MatchString(strings.Join(lines[:min(at.Line, len(lines))], "\n"))
}

// isOptionalInLaravel reports whether a variable is one that each new project of Laravel lists, and few use.
func (p *Project) isOptionalInLaravel(v Variable) bool {
	names := strings.Fields("AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY MAIL_PASSWORD REDIS_PASSWORD VITE_APP_NAME")
	return p.Has("artisan") && slices.Contains(names, v.Name)
}

// usualPorts holds the scheme and the port of each service, which are the same for every server.
var usualPorts = map[Service][2]string{
	PostgreSQL: {"postgresql", "5432"}, MariaDB: {"mysql", "3306"}, MongoDB: {"mongodb", "27017"},
	Redis: {"redis", "6379"}, Memcached: {"memcached", "11211"}, RabbitMQ: {"amqp", "5672"},
	Mosquitto: {"mqtt", "1883"}, OpenLDAP: {"ldap", "389"},
}

// placeholderAddresses returns the variables of the services, with values that have the right form and lead nowhere.
func (p *Project) placeholderAddresses(d *Description) map[string]string {
	addresses := map[string]string{}
	for _, need := range d.Needs {
		parts := map[string]string{
			"host": image.PlaceholderHost, "port": usualPorts[need.Service][1], "user": "build", "password": "build",
			"database": "build",
		}

		parts["url"] = usualPorts[need.Service][0] + "://" + image.PlaceholderHost + ":" + parts["port"]
		if need.Service.IsSQL() || need.Service == MongoDB {
			parts["url"] = strings.Replace(parts["url"], "://", "://build:build@", 1) + "/build"
		}

		for name, text := range d.Bindings(p, need.Service) { // any order: each has its own name
			addresses[name] = Fill(text, func(part string) string { return parts[part] })
		}
	}

	return addresses
}

// placeholderSecret is long enough for the libraries that check the length of a secret.
var placeholderSecret = "placeholder-for-the-build-" + strings.Repeat("0", 38)

var addressName = regexp.MustCompile(`(UR[IL]|ENDPOINT|ORIGIN|DSN)$`)

// placeholders returns the instructions that give the build a value for each variable that the code reads and that only
// the running program gets. An ARG is not part of the environment of the image.
func (p *Project) placeholders(d *Description, reads []Variable, addresses map[string]string) Step {
	values := map[string]string{}
	for _, v := range reads {
		isMissing := slices.ContainsFunc(d.Missing, func(other Variable) bool { return other.Name == v.Name })
		value := d.Env[v.Name]
		if v.Required && d.Address[v.Name] != "" { // otherwise, prerendered pages would prefer it to their default
			value = withPlaceholderAddress(d.Address[v.Name])
		}

		isReal := false

		switch {
		case image.IsPublic(v.Name) || systemSetting.MatchString(v.Name) || d.setsInImage(v.Name):
			continue
		case v.inlined && v.Required && p.isLocalRedisURL(d, v.Name):
			value = localRedisURL
			isReal = true
			p.Note(v.At, "the build writes %s into the image, so it is always %s, without a password", v.Name, value)
		case addresses[v.Name] != "":
			value = addresses[v.Name]
		case isMissing && addressName.MatchString(v.Name):
			value = "https://" + image.PlaceholderHost
		case strings.HasPrefix(value, Secret) || (isMissing && v.Secret):
			value = placeholderSecret
		case isMissing:
			value = "1" // valid as a text, a number and a boolean
		case value == "" || strings.Contains(value, "{"):
			continue
		default:
			isReal = true
		}

		if !v.inlined || isReal {
			values[v.Name] = value
		} else if v.Required || !isMissing { // the program would keep a placeholder, and that protects nothing
			p.warnOfInlined(v)

			// Setting the variable would not help.
			d.Missing = slices.DeleteFunc(d.Missing, func(other Variable) bool { return other.Name == v.Name })
		}
	}

	if p.mentionsName("SKIP_ENV_VALIDATION") { // t3-env then checks the variables when the program starts
		values["SKIP_ENV_VALIDATION"] = "1"
	}

	step := If(len(values) > 0, Comment("Only the build sees these values. The program gets its own when it starts."))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		step = Steps(step, instruction("ARG %s=%s", name, quoteWord(values[name])))
	}

	return step
}

func (p *Project) warnOfInlined(v Variable) {
	p.Warn(v.At, "the build would write %s into the image, so it does not get it; read it when the program runs, "+
		"from process.env or $env/dynamic/private", v.Name)
}

// inLab is the condition that a build is for a lab.
const inLab = `[ "$` + image.LabArgument + `" = true ]`

// OrInLab returns a line that runs fallback if line fails in the build for a lab. Its step needs DeclareLab.
func OrInLab(line, fallback string) string {
	return "{ " + line + " || { " + inLab + " && echo 'Building again without checks. A release would fail.' && " +
		fallback + "; }; }"
}

// DeclareLab returns the step that the results of OrInLab among the given lines need.
func DeclareLab(lines []string) Step {
	return If(slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, inLab) }),
		Comment("If the build fails in a lab, it runs again without the checks that a development server skips."),
		instruction("ARG %s", image.LabArgument))
}
