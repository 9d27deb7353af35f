package settings

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

// Recipe is the language of recipe.properties, which configures how the recipes of a component run.
type Recipe struct{ baseLanguage }

var _ langquery.Language = Recipe{}

// describedKeys returns the keys of recipe.properties that have a text of their own, by name.
func describedKeys() map[string]keyDoc {
	usual := load.RestartValue(model.DefaultPolicy.Retries)
	return map[string]keyDoc{
		load.KeyRun: {
			snippet: "${1:command}",
			doc: "A shell command that stays in the foreground, with the variables of a script. The agent keeps it " +
				"running, and shows its output in the logs.",
		},
		load.KeyReady: {
			snippet:     "${1:http /}",
			suggestions: []string{"tcp", "http /", "exec true", "none"},
			doc: "When the service counts as started: `tcp`, `tcp PORT`, `http PATH`, `exec COMMAND` or `none`. By " +
				"default `tcp` if the component exports `port`, else when the process has been alive for a moment.",
		},
		load.KeyReload: {
			snippet:     "${1:HUP}",
			suggestions: load.Signals,
			doc: "A signal such as `HUP`, or a command, that applies changed imports and templates. Without it, the " +
				"service is restarted.",
		},
		load.KeyPackages: {
			snippet: "${1:curl}",
			doc: "The Debian packages that the recipe needs. In containers they are part of the image; " +
				"elsewhere the agent installs them.",
		},
		load.KeyUser: {
			snippet: "${1:www-data}",
			doc:     "The account of the service. It is created if it is missing. By default, that of the agent.",
		},
		load.KeySourceFiles: {
			snippet: "${1:git}",
			values:  []string{load.GitFiles},
			doc:     "With `git`, the source has the tracked files, and the untracked ones that are not ignored.",
		},
		load.KeySync: {
			snippet: "${1:static/}",
			doc: "Patterns of files that the program reloads by itself, such as `*.css` or `static/`. " +
				"Changes of them are copied without a restart.",
		},
		load.KeyDrain: {
			snippet:      "${1:90s}",
			defaultValue: "60s",
			doc:          "How long a stop waits until the importers have dropped the instance. With `0` it does not wait.",
		},
		load.KeyRestart: {
			snippet:      "${1:" + usual + "}",
			defaultValue: usual,
			values:       []string{load.RestartNo, load.RestartOnFailure, usual},
			doc: "Whether a start that failed is tried again: `no`, `on-failure` without end, " +
				"`on-failure:N` N times. A request to stop ends the tries, a corrected recipe begins them anew. " +
				"A service that ends is started again too, by default without limit.",
		},
		load.KeyRestartDelay: {
			snippet:      "${1:10s}",
			defaultValue: model.DefaultPolicy.Delay.String(),
			doc: "The time before a failed start is tried again. It doubles with each try, up to 5 minutes. " +
				"For a service, the default is 250ms.",
		},
		model.KeyRestartUnhealthy: {
			snippet:      "false",
			defaultValue: "true",
			values:       []string{"true", "false"},
			doc: "With `false`, a program that stays unhealthy is not restarted, and gets no requests that look " +
				"for a hang. Databases and the programs of a lab are never restarted for that reason.",
		},
		load.KeyJob: {
			snippet:      "true",
			defaultValue: "false",
			values:       []string{"true", "false"},
			doc: "`true`: the start recipe does its work and ends, such as a migration of a database. " +
				"Exit code 0 is success, and those that import from it start then. It is not run again when its " +
				"imports change or the machine restarts.",
		},
		load.KeyOnMissing: {
			snippet:      "${1|" + load.Stop + "," + load.Keep + "|}",
			defaultValue: load.Stop,
			values:       []string{load.Stop, load.Keep},
			doc:          "What a started instance does while a mandatory import is missing: `stop`, or `keep` running.",
		},
		load.KeyOnLost: {
			snippet:      "${1|" + load.Withdraw + "," + load.Keep + "|}",
			defaultValue: load.Withdraw,
			values:       []string{load.Withdraw, load.Keep},
			doc: "What becomes of the exports when the machine cannot be reached: `withdraw` takes them from " +
				"those that import them until it is back, `keep` leaves them.",
		},
	}
}

// clusterKeys returns the keys that say how the replicas of a component work together, by name.
func clusterKeys() map[string]keyDoc {
	synchronous, asynchronous := string(model.Synchronous), string(model.Asynchronous)

	return map[string]keyDoc{
		model.KeyQuorum: {
			snippet: model.Majority,
			values:  []string{model.Majority},
			doc:     "Tells simulations that the replicas only work while more than half of them run.",
		},
		model.KeyReplication: {
			snippet: "${1|" + synchronous + "," + asynchronous + "|}",
			values:  []string{synchronous, asynchronous},
			doc: "Tells simulations that one replica is the primary, and the others are standbys with its data. " +
				"With `synchronous`, each write needs a standby. With `asynchronous`, a failover loses recent writes.",
		},
		model.KeyFailoverTime: {
			snippet: "${1:30s}",
			doc: "The time from the loss of the primary until a standby serves. " +
				"Without it, no standby takes over in a simulation.",
		},
		model.KeyFailoverNeeds: {
			snippet: "${1:Component}",
			doc:     "The component with `quorum = majority` that elects the new primary.",
		},
		model.KeySwitchoverTime: {
			snippet: "${1:5s}",
			doc:     "The time from a planned stop of the primary until a standby serves. By default `failover.time`.",
		},
	}
}

// recipeKeys returns the keys of load.RecipeKeys in their order, then the keys of images.
func recipeKeys(ofImage bool) []keyDoc {
	known := describedKeys()
	known[load.KeyExecSetup] = keyDoc{
		snippet: "${1:export PAGER=cat}",
		doc:     "A line of a shell that runs before each command of `roboconf exec`, for instance to set variables.",
	}

	known[load.KeyExecClient] = keyDoc{
		snippet: "${1:psql}",
		doc:     "What `roboconf exec` opens without a command, such as the client of a database. By default a shell.",
	}

	known[model.KeyStopSignal] = keyDoc{
		snippet:      "${1:INT}",
		defaultValue: "TERM",
		values:       load.Signals,
		doc:          "The signal that asks the service to end.",
	}

	known[model.KeyStopOrder] = keyDoc{
		snippet:      model.StopMainFirst,
		defaultValue: model.StopTogether,
		values:       []string{model.StopTogether, model.StopMainFirst},
		doc:          "With `main-first`, only the main process gets the stop signal, so its children can finish.",
	}

	known[model.KeyReadyTimeout] = keyDoc{
		snippet:      "${1:20s}",
		defaultValue: "5s",
		doc:          "How long one check of `ready` may take. Three failures in a row withdraw the instance.",
	}

	maps.Copy(known, clusterKeys())

	list := make([]keyDoc, 0, len(load.RecipeKeys))
	for _, name := range load.RecipeKeysOf(ofImage) {
		k, ok := known[name]
		if operation, timeout := strings.CutPrefix(name, load.KeyTimeout); timeout && !ok {
			k = keyDoc{
				snippet: "${1:90s}",
				doc:     "How long the recipe `%s` may last: `90s`, `15m`. It is ended then, and has failed.",
				docArg:  operation,
			}
		}

		k.name = name
		list = append(list, k)
	}

	return append(list, imageKeys(ofImage)...)
}

// Complete returns missing keys, or values.
func (Recipe) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()

	if cur.inKey {
		cur.offerKeys(items, recipeKeys(cur.Value(image.KeyImage) != "" || cur.Value(image.KeyBuild) != ""))
		return items.Completion()
	}

	k, _ := findKey(recipeKeys(true), cur.entry.Key)
	for rank, v := range slices.Concat(k.values, k.suggestions) {
		items.Word(rank, langquery.KindValue, v, "", "")
	}

	return items.Completion()
}

// Hover describes a key.
func (Recipe) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	return hoverForKeys(snap, file, at, recipeKeys(true))
}
