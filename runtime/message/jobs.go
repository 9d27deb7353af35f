package message

// JobsDone replaces the agent's list of the exports of jobs that have succeeded. Instances keep or receive these
// exports while the jobs themselves publish nothing (LC-176). It requires SyncProtocol.
type JobsDone struct{ Exports []Import }

// Type returns "jobs.done".
func (*JobsDone) Type() string { return "jobs.done" }

func (b *JobsDone) codeFields(c *coder) {
	codeList(c, "exports", &b.Exports, omitempty, func(i *Import) {
		c.exporter(&i.App, &i.Prefix, &i.Path)
		c.variables("vars", &i.Vars)
	})
}
