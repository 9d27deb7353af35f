package settings

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

// Recipe is the language of recipe.properties, which configures how the recipes of a component run.
type Recipe struct{ kept }

var _ langquery.Language = Recipe{}

// describedKeys returns the keys of recipe.properties that have a text of their own, by name.
func describedKeys() map[string]key {
	usual := load.RestartValue(model.DefaultPolicy.Retries)
	return map[string]key{
		load.KeyRun: {
			value: "${1:command}",
			does: "A shell command that stays in the foreground, with the variables of a script. The agent keeps it " +
				"running, and shows its output in the logs.",
		},
		load.KeyReady: {
			value:   "${1:http /}",
			offered: []string{"tcp", "http /", "exec true", "none"},
			does: "When the service counts as started: `tcp`, `tcp PORT`, `http PATH`, `exec COMMAND` or `none`. By " +
				"default `tcp` if the component exports `port`, else when the process has been alive for a moment.",
		},
		load.KeyReload: {
			value:   "${1:HUP}",
			offered: load.Signals,
			does: "A signal such as `HUP`, or a command, that applies changed imports and templates. Without it, the " +
				"service is restarted.",
		},
		load.KeyPackages: {
			value: "${1:curl}",
			does: "The Debian packages that the recipe needs. In containers they are part of the image; " +
				"elsewhere the agent installs them.",
		},
		load.KeyUser: {
			value: "${1:www-data}",
			does:  "The account of the service. It is created if it is missing. By default, that of the agent.",
		},
		load.KeySourceFiles: {
			value:  "${1:git}",
			values: []string{load.GitFiles},
			does:   "With `git`, the source has the tracked files, and the untracked ones that are not ignored.",
		},
		load.KeySync: {
			value: "${1:static/}",
			does: "Patterns of files that the program reloads by itself, such as `*.css` or `static/`. " +
				"Changes of them are copied without a restart.",
		},
		load.KeyDrain: {
			value:    "${1:90s}",
			fallback: "60s",
			does:     "How long a stop waits until the importers have dropped the instance. With `0` it does not wait.",
		},
		load.KeyRestart: {
			value:    "${1:" + usual + "}",
			fallback: usual,
			values:   []string{load.RestartNo, load.RestartOnFailure, usual},
			does: "Whether a start that failed is tried again: `no`, `on-failure` without end, " +
				"`on-failure:N` N times. A request to stop ends the tries, a corrected recipe begins them anew. " +
				"A service that ends is started again too, by default without limit.",
		},
		load.KeyRestartDelay: {
			value:    "${1:10s}",
			fallback: model.DefaultPolicy.Delay.String(),
			does: "The time before a failed start is tried again. It doubles with each try, up to 5 minutes. " +
				"For a service, the default is 250ms.",
		},
		load.KeyJob: {
			value:    "true",
			fallback: "false",
			values:   []string{"true", "false"},
			does: "`true`: the start recipe does its work and ends, such as a migration of a database. " +
				"Exit code 0 is success, and those that import from it start then. It is not run again when its " +
				"imports change or the machine restarts.",
		},
		load.KeyOnMissing: {
			value:    "${1|" + load.Stop + "," + load.Keep + "|}",
			fallback: load.Stop,
			values:   []string{load.Stop, load.Keep},
			does:     "What a started instance does while a mandatory import is missing: `stop`, or `keep` running.",
		},
		load.KeyOnLost: {
			value:    "${1|" + load.Withdraw + "," + load.Keep + "|}",
			fallback: load.Withdraw,
			values:   []string{load.Withdraw, load.Keep},
			does: "What becomes of the exports when the machine cannot be reached: `withdraw` takes them from " +
				"those that import them until it is back, `keep` leaves them.",
		},
	}
}

// recipeKeys returns the keys of load.RecipeKeys in their order, then the keys of images.
func recipeKeys(ofImage bool) []key {
	known := describedKeys()
	known[load.KeyExecSetup] = key{
		value: "${1:export PAGER=cat}",
		does:  "A line of a shell that runs before each command of `roboconf exec`, for instance to set variables.",
	}

	known[load.KeyExecClient] = key{
		value: "${1:psql}",
		does:  "What `roboconf exec` opens without a command, such as the client of a database. By default a shell.",
	}

	known[model.KeyStopSignal] = key{
		value:    "${1:INT}",
		fallback: "TERM",
		values:   load.Signals,
		does:     "The signal that asks the service to end.",
	}

	known[model.KeyStopOrder] = key{
		value:    model.StopMainFirst,
		fallback: model.StopTogether,
		values:   []string{model.StopTogether, model.StopMainFirst},
		does:     "With `main-first`, only the main process gets the stop signal, so its children can finish.",
	}

	known[model.KeyReadyTimeout] = key{
		value:    "${1:20s}",
		fallback: "5s",
		does:     "How long one check of `ready` may take. Three failures in a row withdraw the instance.",
	}

	list := make([]key, 0, len(load.RecipeKeys))
	for _, name := range load.RecipeKeysOf(ofImage) {
		k, ok := known[name]
		if operation, timeout := strings.CutPrefix(name, load.KeyTimeout); timeout && !ok {
			k = key{
				value: "${1:90s}",
				does:  "How long the recipe `%s` may last: `90s`, `15m`. It is ended then, and has failed.",
				arg:   operation,
			}
		}

		k.name = name
		list = append(list, k)
	}

	return append(list, imageKeys(ofImage)...)
}

// Complete returns missing keys, or values.
func (Recipe) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()

	if s.inKey {
		s.keys(items, recipeKeys(s.Value(image.KeyImage) != "" || s.Value(image.KeyBuild) != ""))
		return items.Completion()
	}

	k, _ := find(recipeKeys(true), s.entry.Key)
	for rank, v := range slices.Concat(k.values, k.offered) {
		items.Word(rank, langquery.KindValue, v, "", "")
	}

	return items.Completion()
}

// Hover describes a key.
func (Recipe) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	return hoverOver(g, file, at, recipeKeys(true))
}
