package python

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	celeryCreation = regexp.MustCompile(`\bCelery\(`)
	// celeryObject matches the statement that gives a module its Celery application.
	celeryObject = regexp.MustCompile(`(?m)^(\w+)(?: *: *[\w.]+)? *= *` +
		`((?:celery\.)?Celery\(|\w*celery\w*\(|\w+\.extensions\[["']celery|\w+\.celery_app\b)`)
	// documentedCelery matches the application in a command that starts a worker.
	documentedCelery = regexp.MustCompile(`celery\b.* (?:-A|--app)[ =]?([\w.:]+)`)
	importsCelery    = regexp.MustCompile(`(?m)^from \S+ import .*\b(celery\w*)\b`)
	routedQueue      = regexp.MustCompile(`\bqueue["']?\s*[:=]\s*["']([\w.-]+)["']`)
	celeryQueues     = regexp.MustCompile(`(?i)(task|celery)_queues["']?\s*[:=]`)
	defaultQueue     = regexp.MustCompile(`(?i)default_queue["']?\s*[:=]\s*["']([\w.-]+)["']`)
)

// celeryCommand returns the call of Celery with the project's application, or "" if that is not known.
func (p *project) celeryCommand() string {
	objects := p.Search(celeryObject, ".py")
	if name := p.documentedCeleryApp(); name != "" {
		return detect.Line("celery -A %s", name)
	}

	// Such a file configures the application that it imports, as in a Flask project with a factory.
	for _, file := range p.Glob("celery_worker.py", "make_celery.py") {
		m := importsCelery.FindStringSubmatch(p.Code(file))
		if m != nil && !celeryObject.MatchString(p.Code(file)) {
			return detect.Line("celery -A %s", p.moduleOf(file)+":"+m[1])
		}
	}

	if len(objects) == 0 {
		return ""
	}

	return detect.Line("celery -A %s", p.moduleOf(objects[0].At.File)+":"+objects[0].Groups[1])
}

// documentedCeleryApp returns the application that the project's own notes and scripts pass to Celery, or "" if they
// name no module of the project.
func (p *project) documentedCeleryApp() string {
	modules := map[string]bool{}
	for _, file := range p.Files {
		if strings.HasSuffix(file, ".py") && strings.Count(file, "/") < 4 {
			modules[p.moduleOf(file)] = true
		}
	}

	for _, file := range p.Glob("Procfile*", "README*", "readme*", "Makefile", "*compose*.y*ml", "*.sh", "scripts/*.sh") {
		for _, m := range documentedCelery.FindAllStringSubmatch(p.Code(file), -1) {
			module, _, _ := strings.Cut(m[1], ":")
			if modules[module] || modules[strings.TrimSuffix(module, path.Ext(module))] {
				return m[1]
			}
		}
	}

	return ""
}

// celeryOptions returns the options of a worker. A worker only reads the queues that the settings declare, so the
// queues to which the code routes tasks are named.
func (p *project) celeryOptions() string {
	const options = "--loglevel info --concurrency 2"

	queues := p.groupsMatching(routedQueue)
	if len(queues) == 0 || len(p.SearchActive(celeryQueues, ".py")) > 0 {
		return options
	}

	queues = slices.Concat([]string{"celery"}, p.groupsMatching(defaultQueue), queues)
	slices.Sort(queues)
	return options + detect.Line(" --queues %s", strings.Join(slices.Compact(queues), ","))
}

// groupsMatching returns the different values that the first group of a pattern has in the code.
func (p *project) groupsMatching(pattern *regexp.Regexp) (values []string) {
	for _, m := range p.SearchActive(pattern, ".py") {
		if !slices.Contains(values, m.Groups[1]) {
			values = append(values, m.Groups[1])
		}
	}
	return values
}

var (
	amqpBroker   = regexp.MustCompile(`(?i)broker\w*["']?\]?\s*[:=].*["'](py)?amqp://|RabbitmqBroker\(|AioPikaBroker\(`)
	redisBroker  = regexp.MustCompile(`\bRedis(Stream)?Broker\b|ListQueueBroker\(|\w*RedisHuey\b`)
	redisResults = regexp.MustCompile(`(?i)backend["']?\]?\s*[:=].*["']redis://`)
	otherResults = regexp.MustCompile(`(?i)backend["']?\]?\s*[:=]\s*["'](django-(db|cache)|rpc:|db\+)`)
)

// proposeBrokers proposes the brokers that the settings of a job queue name, because its library supports several. It
// also points Celery's result back end at Redis, or leaves it alone, because that variable overrides the settings.
func (p *project) proposeBrokers() {
	l := p.findLibrary("celery", "dramatiq", "django-dramatiq", "huey", "taskiq", "taskiq-redis", "taskiq-aio-pika")
	if l == nil || p.KeepsProcesses() {
		return
	}

	if found := p.SearchActive(amqpBroker, ".py"); len(found) > 0 {
		p.desc.Need(detect.RabbitMQ, l.name, found[0].At)
	}
	if found := p.SearchActive(redisBroker, ".py"); len(found) > 0 {
		p.desc.Need(detect.Redis, l.name, found[0].At)
	}

	switch {
	case l.name != "celery":
		// The other queues read no variables themselves.
	case len(p.SearchActive(otherResults, ".py")) > 0:
		p.desc.Bind(detect.Redis, "CELERY_RESULT_BACKEND", "")
	case len(p.SearchActive(redisResults, ".py")) > 0:
		p.desc.Bind(detect.Redis, "CELERY_RESULT_BACKEND", "{url}")
	}
}

var (
	djangoQueue = regexp.MustCompile(`(?m)^(?:RQ_QUEUES\s*=\s*\{\s*|    |\t)["']([\w-]+)["']\s*:`)
	namedQueue  = regexp.MustCompile(`\b(?:Queue|job)\(\s*(?:name\s*=\s*)?["']([\w.:-]+)["']`)
)

// djangoQueues returns the names in the setting RQ_QUEUES.
func (p *project) djangoQueues(file string) string {
	text := p.Code(file)
	setting, _, _ := strings.Cut(text[max(0, strings.Index(text, "RQ_QUEUES")):], "\n}")
	if first, _, _ := strings.Cut(setting, "\n"); strings.HasSuffix(first, "}") {
		setting = first
	}

	var names []string
	for _, m := range djangoQueue.FindAllStringSubmatch(setting, -1) {
		names = append(names, m[1])
	}

	if len(names) == 0 {
		return "default"
	}

	return quoteAll(names...)
}

// rqQueues returns the queues that the code names, and the default queue.
func (p *project) rqQueues() string {
	names := slices.DeleteFunc(p.groupsMatching(namedQueue), func(name string) bool { return name == "default" })
	return quoteAll(append(names, "default")...)
}

var (
	dramatiqActor = regexp.MustCompile(`@(dramatiq\.)?actor\b`)
	taskiqTask    = regexp.MustCompile(`@\w*broker\.task\b`)
	hueyTask      = regexp.MustCompile(`@\w+\.(periodic_)?task\(`)
	hueyDeferred  = regexp.MustCompile(`immediate["']?\s*[:=]\s*False|(?m)^DEBUG\s*=\s*False`)
)

// modulesMatching returns the modules in which a pattern matches.
func (p *project) modulesMatching(pattern *regexp.Regexp) string {
	var modules []string
	for _, m := range p.SearchActive(pattern, ".py") {
		modules = append(modules, p.moduleOf(m.At.File))
	}
	return quoteAll(slices.Compact(modules)...)
}

// hueyModule returns the module that has both the queue of Huey and its tasks, because the consumer imports no other.
func (p *project) hueyModule(queue detect.Match) string {
	for _, m := range p.SearchActive(hueyTask, ".py") {
		if strings.HasPrefix(m.Groups[0], "@"+queue.Groups[1]+".") {
			return quoteAll(p.moduleOf(m.At.File))
		}
	}
	return quoteAll(p.moduleOf(queue.At.File))
}

// hueyIsDeferred returns "" if Django may run the tasks of Huey in the web process.
func (p *project) hueyIsDeferred() string {
	if len(p.SearchActive(hueyDeferred, ".py")) == 0 {
		return ""
	}
	return "true"
}
