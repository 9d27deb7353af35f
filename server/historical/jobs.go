package historical

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/manager"
)

// postedJobPrefix starts the script name of a job that a client has posted; the job's id follows it. Other jobs get an
// id that is derived from their application and their file, because the applications of one template have the same
// files.
const postedJobPrefix = "@"

type jobJSON struct {
	ID          string `json:"id"`
	Name        string `json:"job-name"`
	Application string `json:"app-name"`
	Command     string `json:"cmd-name"`
	Cron        string `json:"cron"`

	script model.Script
}

// textJSON is the JSON object in which the Java platform wraps a single string.
type textJSON struct {
	Text string `json:"s"`
}

// allJobs returns the scheduled jobs of all applications, sorted by name.
func (h *handler) allJobs() (list []jobJSON) {
	for _, a := range h.applications() {
		for _, s := range a.Automation.Scripts {
			for _, j := range job.Of([]model.Script{s}) {
				id, posted := strings.CutPrefix(j.ID, postedJobPrefix)
				if !posted {
					id = idOf(a.Name, j.ID)
				}
				times := properties.Parse(s.Text).Value(job.KeyCron)
				list = append(list, jobJSON{id, j.Name, a.Name, j.Command, times, s})
			}
		}
	}

	slices.SortStableFunc(list, func(x, y jobJSON) int { return cmp.Compare(x.Name, y.Name) })
	return list
}

func (h *handler) findJob(id string) (jobJSON, error) {
	for _, j := range h.allJobs() {
		if j.ID == id {
			return j, nil
		}
	}
	return jobJSON{}, notFound.errorf("there is no job %q", id)
}

func listJobs(c *call) error {
	onlyCommand := c.query.Get("app-name") == "" && c.query.Get("cmd-name") != ""
	return replyList(c, slices.DeleteFunc(c.allJobs(), func(j jobJSON) bool {
		return onlyCommand || !c.matchesFilter("app-name", j.Application) || !c.matchesFilter("cmd-name", j.Command)
	}))
}

func readJob(c *call) error {
	j, err := c.findJob(c.req.PathValue("id"))
	if err != nil {
		return err
	}
	return replyJSON(c, j)
}

// saveJob creates or updates a scheduled job, and responds with its id. If the job has moved to another application, it
// is removed from the previous one.
func saveJob(c *call) error {
	for _, name := range []string{"job-name", "app-name", "cmd-name", "cron"} {
		if strings.TrimSpace(c.query.Get(name)) == "" { // RA-56
			return badRequest.errorf("save a job: %s is missing", name)
		}
	}

	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	a, err := c.findApplication(c.query.Get("app-name"))
	if err != nil {
		return err
	}

	id := cmp.Or(c.query.Get("job-id"), newID())
	command := strings.TrimSuffix(c.query.Get("cmd-name"), commandExt)

	old, _ := c.findJob(id) // an unknown id makes a new job
	s := old.script
	if old.Application != a.Name {
		s.Name = job.Dir + "/" + postedJobPrefix + id + job.Ext
	}

	s.Text = withValues(s.Text, map[string]string{
		job.KeyName: c.query.Get("job-name"), job.KeyCommand: command, job.KeyCron: c.query.Get("cron"),
	})

	_, unknown := a.commandText(command)
	unconfirmed := c.confirm(c.ctx(), a.running.Current().Record, manager.RunCommand{Command: command})
	if err := cmp.Or(unknown, checkJob(id, c.query.Get("cron"), s), unconfirmed); err != nil {
		return err
	}

	op := manager.SetScripts{Scripts: append(a.scriptsWithout(s.Name), s)}
	if err := c.operateAs(fmt.Sprintf("save the job %q", c.query.Get("job-name")), a, op); err != nil {
		return err
	}

	if old.ID != "" && old.Application != a.Name {
		if err := c.removeJob(old); err != nil {
			return err
		}
	}

	return replyJSON(c, textJSON{id})
}

// checkJob validates the id, the cron expression and the script of a job.
func checkJob(id, times string, s model.Script) error {
	if !model.IsTargetID(id) {
		return badJob.errorf("save the job %q: an id has up to 64 letters, digits, dots, dashes or underscores", id)
	}

	if _, err := cron.Parse(times, ""); err != nil {
		return badJob.errorf("read the times %q: %w", times, err)
	}

	if len(job.Of([]model.Script{s})) == 0 {
		return badJob.errorf("save the job: %v", properties.Err(job.Parse(id, s.Text).Problems))
	}

	return nil
}

// scriptsWithout returns a copy of the application's scripts without the named script.
func (a application) scriptsWithout(name string) []model.Script {
	return slices.DeleteFunc(slices.Clone(a.Automation.Scripts), func(s model.Script) bool { return s.Name == name })
}

// deleteJob deletes the job whose id is in the URL path. It also succeeds if the job does not exist.
func deleteJob(c *call) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	if j, err := c.findJob(c.req.PathValue("id")); err == nil {
		return c.removeJob(j)
	}

	return nil
}

// removeJob removes the script of a job from its application.
func (c *call) removeJob(j jobJSON) error {
	a, err := c.findApplication(j.Application)
	if err != nil {
		return err
	}

	op := manager.SetScripts{Scripts: a.scriptsWithout(j.script.Name)}
	return c.operateAs(fmt.Sprintf("delete the job %q", j.Name), a, op)
}
