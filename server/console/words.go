package console

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// wordsFile is the path of the JavaScript module with the translations of the page's own texts.
const wordsFile = "/words.js"

// wordsModule returns the source of that module. It has the translations of pageTexts, keyed by language and by English
// format.
var wordsModule = sync.OnceValue(func() []byte {
	french := map[string]string{}
	for _, text := range pageTexts {
		french[text.String()] = locale.In(diag.French, text)
	}

	table, _ := json.Marshal(map[string]any{"fr": french}) // it has only strings
	return fmt.Appendf(nil, "export const translations = %s;\n", table)
})

// pageTexts lists the format of each text(…) call in the scripts. The scripts only support %s, with the arguments in
// the English order. A test reports formats that are missing or unused.
var pageTexts = []i18n.Text{
	"Accepted: %s",
	"Applications",
	"Arrows lead to what an instance needs. Dashed arrows are optional.",
	"As of %s",
	"Auto",
	"Cancel",
	"Close",
	"Close the details",
	"Component",
	"Confirm",
	"Connecting…",
	"Connection lost. This is the state of %s. Reconnecting…",
	"Costs",
	"Dark",
	"Details",
	"Dismiss",
	"Drift",
	"Entries, the oldest first",
	"Filter by path, component or state",
	"[[page]]Fit",
	"Follow",
	"For an environment, add its name:",
	"Hide healthy instances",
	"Instance",
	"Instances",
	"Language",
	"[[page]]Light",
	"[[page]]Live",
	"Loading…",
	"Log in",
	"Log out",
	"Logs",
	"Machines only",
	"[[page]]Next",
	"Next problem",
	"No entries yet.",
	"No instance matches the filter.",
	"No line matches the search.",
	"Not available: %s",
	"Not connected",
	"Or paste a token",
	"Picture",
	"Picture of the instances",
	"Plan",
	"[[page]]Previous",
	"Refresh",
	"Rollout",
	"Rules",
	"Search the logs",
	"Sending…",
	"Show all instances",
	"Show earlier ones",
	"Show the actions of users",
	"Show the output of recipes",
	"Since",
	"Since %s: lowest %s, highest %s (averages over %s s)",
	"Skip to the content",
	"Stages",
	"State",
	"That is not the name of the environment. Nothing was changed.",
	"The files or the deployment have changed. Nothing was applied: read the new plan.",
	"The last %s entries",
	"The manager does not answer.",
	"The manager has not answered. The timeline shows whether it got the request.",
	"Equivalent command:",
	"Theme",
	"[[page]]There are no instances.",
	"This browser is logged out, but the manager has not confirmed the end of the session.",
	"This command opens the console and logs you in:",
	"This link was used already or has expired. Run roboconf open --console for a new one.",
	"This manager has no such application.",
	"This token is not valid, or has expired.",
	"Timeline",
	"To confirm, type the name of the environment: %s",
	"Too many requests. Wait a minute, then try again.",
	"Unfold",
	"Views",
	"(empty machine)",
	"(external)",
	"(job)",
	"runs on",
	"uses",
	"users",
	"You are logged out.",
	"Your session has ended. Log in again.",
	"[[page]]Zoom in",
	"[[page]]Zoom out",
	"[[page]]inside",
	"[[page]]needed by",
	"[[page]]needs",
	"the manager is not connected",
	"[[page]]unknown",
	"was: %s",
	"[[page]]%s to %s of %s",
}
