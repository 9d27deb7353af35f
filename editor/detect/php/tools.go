package php

import (
	"regexp"

	"github.com/roboconf/workbench/editor/detect"
)

const laravel = "laravel/framework"

var runsQueue = regexp.MustCompile(`queue:(work|listen)|horizon`)

// tools lists the migration tools, workers and schedulers of PHP.
var tools = []detect.Tool{
	{Name: "Laravel", Libraries: laravel, Files: "artisan", Command: "php artisan migrate --force", Original: true},
	{
		Name: "Doctrine", Libraries: "doctrine/doctrine-migrations-bundle", Files: "bin/console",
		Command: "php bin/console doctrine:migrations:migrate --no-interaction --allow-no-migration", Original: true,
	},

	{
		Name: "Laravel Horizon", Task: detect.Work, Libraries: "laravel/horizon", Files: "artisan",
		Command: "php artisan horizon", Runs: runsQueue, Brokers: []detect.Service{detect.Redis},
		Variables: map[string]string{"QUEUE_CONNECTION": "redis"},
	},
	{
		Name: "Laravel queue", Task: detect.Work, Libraries: laravel, Files: "app/",
		Code:    regexp.MustCompile(`implements .*\bShould(Queue|Broadcast)\b|(->|::)queue\(`),
		Command: "php artisan queue:work", Runs: runsQueue,
	},
	{
		Name: "Laravel scheduler", Task: detect.Schedule, Libraries: laravel,
		Files:   "routes/console.php app/Console/Kernel.php bootstrap/app.php",
		Code:    regexp.MustCompile(`(Schedule::|\$schedule->)(command|job|call|exec)\(`),
		Command: "php artisan schedule:work", Runs: regexp.MustCompile(`schedule:(work|run)`),
	},
	{
		Name: "Laravel Reverb", Task: detect.ServeSockets, Libraries: "laravel/reverb",
		Runs: regexp.MustCompile(`reverb:start`),
		Obstacle: "Reverb is not started, because it needs its keys and its address; set the REVERB variables in .env, " +
			"and write into a Procfile: websocket: php artisan reverb:start",
	},
	{
		Name: "Symfony Messenger", Task: detect.Work, Libraries: "symfony/messenger symfony/doctrine-messenger",
		Files: "config/packages/messenger.yaml", Code: regexp.MustCompile(`(?m)^ +[\w'"\\]+\\[\w'"*]+: *\[?(async\w*)`),
		Command: "php bin/console messenger:setup-transports && exec php bin/console messenger:consume {1}",
		Runs:    regexp.MustCompile(`messenger:consume`),
	},

	{
		Name: "Laravel seeders", Task: detect.Seed, Libraries: laravel, Files: "database/seeders/DatabaseSeeder.php",
		Code: regexp.MustCompile(`->call\(`), Command: "php artisan db:seed --force",
	},
}

// useTools adds the migration and the workers of the project to a description.
func useTools(p *detect.Project, c composer, d *detect.Description) {
	p.UseTools(d, detect.Stack{
		Tools: tools,
		Library: func(name string) (detect.Place, bool) {
			return p.Find(manifestFile, `"`+name+`"`), c.requires(name)
		},
		Adapt: func(image detect.OwnImage, proc detect.Process) string {
			if !image.Mentions("php") || !image.Has(manifestFile) {
				return ""
			}
			return proc.Command
		},
		StopSignal: "SIGTERM", // the images of PHP have the signals of Apache and FPM
	})
}
