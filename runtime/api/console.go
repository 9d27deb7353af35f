package api

import (
	"time"

	"github.com/roboconf/workbench/runtime/status"
)

// Locale is the language and the time zone in which texts are written for a user.
type Locale struct {
	Lang   string `json:"lang,omitempty"`   // en or fr; en by default
	Offset int    `json:"offset,omitempty"` // the time zone, in minutes east of UTC
}

// Journal names an append-only list of entries.
type Journal string

// The journals.
const (
	TimelineJournal Journal = "timeline"
	OutputJournal   Journal = "logs"
	ActionsJournal  Journal = "actions"
)

// ConsoleQuery selects what the console follows in addition to the states of instances.
type ConsoleQuery struct {
	Locale
	Journal Journal `json:"journal,omitempty"` // timeline, logs or actions; missing for none
	// Path limits the entries to this instance and the instances below it.
	Path  string `json:"path,omitempty"`
	After uint64 `json:"after,omitempty"` // only the entries with a higher seq
	// Limit is the maximum number of entries in one update; the newest are kept. The default is 500, and the maximum
	// 8000.
	Limit  int    `json:"limit,omitempty"`
	Search string `json:"search,omitempty"` // for logs and actions: only lines that match this filter
}

// ConsoleUpdate has what has changed since the previous update. An empty update shows that the connection still works.
type ConsoleUpdate struct {
	Summary *Card          `json:"summary,omitempty"` // the application and its health
	Model   bool           `json:"model,omitempty"`   // the model has changed, and with it the picture
	All     bool           `json:"all,omitempty"`     // rows has all instances, not only those that changed
	Rows    []InstanceRow  `json:"rows,omitempty"`
	Entries []JournalEntry `json:"entries,omitempty"` // the oldest first
}

// Tone is the category of a state, which determines its colour.
type Tone string

// The tones.
const (
	ToneOK      Tone = "ok"
	ToneBusy    Tone = "busy"
	ToneWaiting Tone = "waiting"
	ToneFailed  Tone = "failed"
	ToneOff     Tone = "off"
	ToneUnknown Tone = "unknown"
)

// Badge is a state as users see it: a label with a colour.
type Badge struct {
	Tone  Tone   `json:"tone"` // ok, busy, waiting, failed, off or unknown
	Label string `json:"label"`
}

// InstanceRow is an instance in a list.
type InstanceRow struct {
	Path      string    `json:"path"`
	Component string    `json:"component"`
	State     Badge     `json:"state"`
	Since     time.Time `json:"since,omitzero"`
	Tag       string    `json:"tag,omitempty"` // the instance's role in a rollout
	Details   string    `json:"details,omitempty"`
}

// JournalEntry is a line of the timeline or of a log.
type JournalEntry struct {
	Seq    uint64    `json:"seq"` // newer entries have higher numbers, also after a restart of the manager
	Time   time.Time `json:"time"`
	Path   string    `json:"path,omitempty"`
	State  Badge     `json:"state,omitzero"`
	Source string    `json:"source,omitempty"` // the recipe, or the user
	Text   string    `json:"text,omitempty"`
}

// PageName names a view of the console that consists of cards.
type PageName string

// The pages.
const (
	ApplicationsPage PageName = "applications"
	InstancePage     PageName = "instance"
	PlanPage         PageName = "plan"
	RolloutPage      PageName = "rollout"
	RulesPage        PageName = "rules"
	CostsPage        PageName = "costs"
	DriftPage        PageName = "drift"
	DiffPage         PageName = "diff"
)

// PageQuery selects a page of the console.
type PageQuery struct {
	Locale
	View PageName `json:"view"`           // applications, instance, plan, rollout, rules, costs, drift or diff
	Path string   `json:"path,omitempty"` // for instance: the path of the instance
	// Release is the release to roll back to for the view plan, and the newer release for the view diff.
	Release int  `json:"release,omitempty"`
	From    int  `json:"from,omitempty"`    // for diff: the older release
	Restart bool `json:"restart,omitempty"` // for plan: upgrade all outdated instances in place
}

// Page is a view of the console. Its texts are meant for users, and may change with any version.
type Page struct {
	Sections []Section `json:"sections"`
}

// Section is a group of cards.
type Section struct {
	Title string `json:"title,omitempty"`
	Note  string `json:"note,omitempty"`
	Acts  []Act  `json:"acts,omitempty"`
	Cards []Card `json:"cards,omitempty"`
}

// Card describes one object, such as an instance, a release or a rule.
type Card struct {
	Title  string     `json:"title"`
	Badges []Badge    `json:"badges,omitempty"`
	Shares []Share    `json:"shares,omitempty"` // the segments of a bar chart
	Stages []Badge    `json:"stages,omitempty"`
	Lines  []string   `json:"lines,omitempty"`
	Output []string   `json:"output,omitempty"` // lines whose columns are aligned
	Diff   []CardLine `json:"diff,omitempty"`
	Facts  []Fact     `json:"facts,omitempty"`
	Chart  *Chart     `json:"chart,omitempty"`
	Acts   []Act      `json:"acts,omitempty"`
	Links  []PageLink `json:"links,omitempty"`
}

// CardLine is a line of a diff, including its + or - sign.
type CardLine struct {
	Tone Tone   `json:"tone,omitempty"` // ok for an added line, failed for a removed line, off for a heading
	Text string `json:"text"`
}

// Share is a segment of a bar chart.
type Share struct {
	Tone  Tone `json:"tone"`
	Count int  `json:"count"`
}

// Fact is a labelled text or time.
type Fact struct {
	Name string    `json:"name"`
	Text string    `json:"text,omitempty"`
	Time time.Time `json:"time,omitzero"`
	Link bool      `json:"link,omitempty"` // the text is an http or https address
}

// Chart has the values of a probe.
type Chart struct {
	Points []status.Point `json:"points"`
	Step   int            `json:"step"` // seconds from one point to the next, unless values are missing
}

// Act is an action that the console offers, with the request that performs it.
type Act struct {
	Title   string `json:"title"`
	Route   string `json:"route"`             // the path of a POST, after /v1/
	Body    string `json:"body"`              // the parameters of the request, as JSON
	Command string `json:"command"`           // the equivalent command line, quoted for a shell
	Warning string `json:"warning,omitempty"` // the harm that the action may do
	Confirm string `json:"confirm,omitempty"` // the name of the environment, if the user has to type it
	Off     string `json:"off,omitempty"`     // why the action is disabled; missing if it is available
}

// PageLink is a link to another view of the console.
type PageLink struct {
	Title    string `json:"title"`
	Fragment string `json:"fragment"` // the fragment of the console's URL, without #
}
