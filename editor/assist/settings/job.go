package settings

import (
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/job"
)

// Job is the language of scheduler/NAME.properties, which runs a command at certain times.
type Job struct{ kept }

var _ langquery.Language = Job{}

// jobKeys describes the keys of job.Keys.
var jobKeys = []key{
	{
		name:     job.KeyName,
		value:    "${1:night}",
		required: true,
		does:     "The name of the job, as the history and the notices show it.",
	},
	{
		name:     job.KeyCommand,
		value:    "${1:command}",
		required: true,
		does:     "The command that it runs: a file of `commands/`, with or without its extension.",
	},
	{
		name:     job.KeyCron,
		value:    "${1:0 0 20 ? * MON-FRI}",
		required: true,
		does: "When it runs: second, minute, hour, day of the month, month, day of the week, perhaps a year. " +
			"One of the two days is `?`. An expression of 5 fields begins with the minute.",
	},
	{
		name:  job.KeyZone,
		value: "${1:Europe/Paris}",
		does:  "The time zone whose clock counts. Without it, that of the manager.",
	},
	{
		name:     job.KeyCatchUp,
		value:    job.Once,
		fallback: job.None,
		values:   []string{job.None, job.Once},
		does:     "What happens to runs that were missed while the manager was down: `none` drops them, `once` does one of them later.",
	},
	{
		name:     job.KeyEnabled,
		value:    "false",
		fallback: "true",
		values:   []string{"true", "false"},
		does:     "`false` suspends the job.",
	},
	{
		name:  job.KeyApplication,
		value: "${1:application}",
		does:  "The application of the job. It is ignored, because the folder says it.",
	},
}

// exampleSchedules lists examples of schedule expressions, with what they mean.
var times = []struct {
	cron  string
	means i18n.Text
}{
	{"0 0 20 ? * MON-FRI", "at 20:00, from Monday to Friday"},
	{"0 30 7 * * ?", "every day at 7:30"},
	{"0 0/15 * * * ?", "every 15 minutes"},
	{"0 0 * * * ?", "every hour"},
	{"0 0 0 L * ?", "on the last day of each month"},
}

// Complete returns missing keys, commands, examples of times, or other values.
func (Job) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()

	if s.inKey {
		list := slices.Clone(jobKeys)
		list[slices.Index(job.Keys, job.KeyCommand)].value = firstOf(s.commands(), "${1:command}")
		s.keys(items, list)
		return items.Completion()
	}

	switch k, _ := find(jobKeys, s.entry.Key); k.name {
	case job.KeyCommand:
		for _, name := range s.commands() {
			items.Word(0, langquery.KindCommand, name, "", "")
		}
	case job.KeyCron:
		for rank, t := range times {
			items.Word(rank, langquery.KindValue, t.cron, locale.In(g.Language, t.means), "")
		}
	default:
		for rank, v := range k.values {
			items.Word(rank, langquery.KindValue, v, "", "")
		}
	}

	return items.Completion()
}

const commandsExt = ".commands"

// commands returns the names of the commands of the application.
func (s *sheet) commands() (names []string) {
	for _, f := range s.files("commands", commandsExt) {
		names = append(names, strings.TrimSuffix(path.Base(f), commandsExt))
	}
	return names
}

// Hover describes a key.
func (Job) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	return hoverOver(g, file, at, jobKeys)
}

// Links returns a link from the command to its file.
func (Job) Links(g langquery.Snapshot, file string) []langquery.Link {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	e, _ := s.Find(job.KeyCommand)
	name := strings.TrimSuffix(e.Value, commandsExt)
	i := slices.Index(s.commands(), name)
	if i < 0 {
		return nil
	}

	return s.link(e, e.ValueSpan, path.Join(s.Result.Base, "commands", s.files("commands", commandsExt)[i]))
}
