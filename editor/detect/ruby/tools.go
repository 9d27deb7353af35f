package ruby

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

const railsDatabase = databaseFile + " db/"

var redis = []detect.Service{detect.Redis}

// tools lists the migration tools, workers and schedulers of Ruby. {rails} holds for a Rails project, and {oldRails} for
// a version before 6.
var tools = []detect.Tool{
	{Name: "Rails 5", Files: railsDatabase, If: "{oldRails}", Command: "bundle exec rake db:migrate", Original: true},
	// db:prepare loads the schema and the seeds into a new database, and migrates any other.
	{Name: "Rails", Files: railsDatabase, If: "{rails}", Command: "bundle exec rake db:prepare", Original: true},
	{
		Name: "sinatra-activerecord", Libraries: "sinatra-activerecord", Files: "Rakefile",
		Code: regexp.MustCompile(`sinatra/activerecord/rake`), Command: "bundle exec rake db:migrate",
	},

	{
		Name: "Sidekiq", Task: detect.Work, Libraries: "sidekiq", If: "{rails}",
		Command: "bundle exec sidekiq", Runs: runsSidekiq, Brokers: redis,
	},
	{
		Name: "Sidekiq without Rails", Task: detect.Work, Libraries: "sidekiq",
		Code:    regexp.MustCompile(`include Sidekiq::(Job|Worker)`),
		Command: "bundle exec sidekiq -r ./{file}", Runs: runsSidekiq, Brokers: redis,
	},
	{
		Name: "Solid Queue", Task: detect.Work, Libraries: "solid_queue",
		Code:    regexp.MustCompile(`queue_adapter\s*=\s*:solid_queue`),
		Unless:  regexp.MustCompile(`(?m)^plugin :solid_queue\s*$`),
		Command: "bundle exec rake solid_queue:start", Runs: regexp.MustCompile(`solid_queue|bin/jobs`),
	},
	{
		Name: "GoodJob", Task: detect.Work, Libraries: "good_job", If: "{rails}",
		Unless:  regexp.MustCompile(`execution_mode\W+async`),
		Command: "bundle exec good_job start", Runs: regexp.MustCompile(`good_job`),
	},
	{
		Name: "Resque", Task: detect.Work, Libraries: "resque", Files: "Rakefile lib/tasks/*.rake",
		Code: regexp.MustCompile(`resque/tasks`),
		If:   "{rails}", Command: "env QUEUE='*' bundle exec rake environment resque:work",
		Runs: regexp.MustCompile(`resque:work`), Brokers: redis,
	},
	{
		Name: "Delayed Job", Task: detect.Work, Libraries: "delayed_job_active_record", If: "{rails}",
		Command: "bundle exec rake jobs:work", Runs: regexp.MustCompile(`jobs:work|delayed_job`),
	},
	{
		Name: "Clockwork", Task: detect.Schedule, Libraries: "clockwork", Files: "clock.rb config/clock.rb lib/clock.rb",
		Command: "bundle exec clockwork {file}", Runs: regexp.MustCompile(`clockwork`),
	},
}

var runsSidekiq = regexp.MustCompile(`sidekiq`)

// useTools adds the migration and the workers of the project to a description.
func useTools(p *detect.Project, b bundle, d *detect.Description) {
	major, _, _ := strings.Cut(b.locked["railties"], ".")
	isOld := len(major) == 1 && major < "6"

	p.UseTools(d, detect.Stack{
		Tools:    tools,
		Suffixes: []string{".rb"},
		Library:  func(name string) (detect.Place, bool) { return b.direct[name], b.declaresGem(name) },
		Value: func(placeholder string, _ detect.Match) string {
			if isRails(p) && (placeholder == "rails" || isOld) {
				return "true"
			}
			return ""
		},
		Adapt: func(image detect.OwnImage, proc detect.Process) string {
			if !image.Mentions("bundle") || !image.Has(gemfile) {
				return ""
			}
			return proc.Command
		},
	})
}
