package message

import (
	"github.com/roboconf/workbench/internal/codec/jsoncodec"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

func (b *InstanceRemove) walk(c *coder) {
	c.path("path", &b.Path)
	number(c, "revision", &b.Revision, optional)
}

func (b *InstanceRequest) walk(c *coder) {
	c.path("path", &b.Path)
	c.state("status", &b.Status)

	if c.Reading && !b.Status.Requestable() {
		c.Fail("status", "%s cannot be requested", b.Status)
	}

	c.files("files", &b.Files, omitempty)

	if c.Reading || b.DryRun || b.Timeout > 0 {
		c.Object("options", optional, func() {
			c.Flag("dryRun", &b.DryRun, optional)
			c.millis("timeout", &b.Timeout)
		})
	}

	c.version("version", &b.Version)
	c.Flag("upgrade", &b.Upgrade, omitempty)
	c.version("from", &b.From)
	c.Flag("keepExports", &b.KeepExports, omitempty)
	c.Flag("skip", &b.Skip, omitempty)
}

func (b *InstanceDrain) walk(c *coder) {
	c.path("path", &b.Path)
	c.Flag("undo", &b.Undo, omitempty)
}

func (b *InstanceWeight) walk(c *coder) {
	c.path("path", &b.Path)
	number(c, "weight", &b.Weight, optional)

	if c.Reading && b.Weight > MaxWeight {
		c.Fail("weight", "%d is more than %d", b.Weight, MaxWeight)
	}

	c.Flag("reset", &b.Reset, omitempty)
}

func (b *ProbeQuery) walk(c *coder) {
	c.path("path", &b.Path)
	c.Text("event", &b.Event)
	c.millis("within", &b.Within)
}

func (b *OperationCancel) walk(c *coder) { c.id("request", &b.Request) }

func (b *InstancesSend) walk(*coder) {}

func (b *ExportsResync) walk(c *coder) { c.Flag("imports", &b.Imports, omitempty) }

func (b *BindingChange) walk(c *coder) {
	c.Text("prefix", &b.Prefix)
	c.Texts("apps", &b.Apps, optional)
}

func (b *Ping) walk(c *coder) {
	c.Opt("text", &b.Text)
	c.Text("nonce", &b.Nonce)
}

func (b *AgentReset) walk(c *coder) {
	c.Opt("reason", &b.Reason)
	c.Opt("epoch", &b.Epoch)
	c.Flag("replaced", &b.Replaced, omitempty)
}

func (b *AgentHeartbeat) walk(c *coder) {
	c.Opt("address", &b.Address)
	c.Flag("modelRequired", &b.ModelRequired, optional)
	number(c, "modelRevision", &b.ModelRevision, optional)
	c.Opt("modelDigest", &b.ModelDigest)
	c.Opt("bootId", &b.BootID)
	c.Opt("version", &b.Version)
	number(c, "protocol", &b.Protocol, omitempty)
	number(c, "queue", &b.Queue, optional)
	c.busy(&b.Busy)
}

// busy codes the field "busy", which is null if no recipe is running.
func (c *coder) busy(p **Busy) {
	if !c.Reading && *p == nil {
		c.Null("busy")
		return
	}

	c.Object("busy", optional, func() {
		b := jsoncodec.New(&c.Coder, p)
		c.path("path", &b.Path)
		c.operation("operation", &b.Operation)
		c.Time("since", &b.Since, required)
	})
}

func (b *AgentGoodbye) walk(c *coder) { c.oneOf("reason", &b.Reason, Shutdown, Released, Ended) }

func (b *InstanceChanged) walk(c *coder) {
	c.path("path", &b.Path)
	c.state("status", &b.Status)

	list(c, "imports", &b.Imports, required, func(i *Import) {
		c.Text("prefix", &i.Prefix)
		c.Text("app", &i.App)
		c.path("path", &i.Path)
		c.vars("vars", &i.Vars)
	})

	if c.Reading || b.Problem != nil {
		c.Object("problem", optional, func() { c.problem(&b.Problem) })
	}

	c.Count("stateSeq", &b.StateSeq, required)

	if c.Reading || b.Why.Kind != "" {
		c.Object("why", optional, func() {
			c.Text("kind", (*string)(&b.Why.Kind))
			c.Opt("prefix", &b.Why.Prefix)
			c.Opt("path", &b.Why.Path)
			c.sentence("detail", &b.Why.Detail, &b.Why.DetailText)
			c.sentence("then", &b.Why.Then, &b.Why.ThenText)
		})
	}

	c.Opt("outdated", &b.Outdated)
	c.version("version", &b.Version)
	number(c, "crashes", &b.Crashes, omitempty)
	c.Flag("needsRestart", &b.NeedsRestart, omitempty)
}

// failure codes the fields of a lifecycle.Failure.
func (c *coder) problem(f **lifecycle.Failure) {
	p := jsoncodec.New(&c.Coder, f)
	c.Time("time", &p.Time, required)
	c.Opt("operation", &p.Operation)
	c.Opt("request", &p.Request)
	c.signed("exitCode", &p.ExitCode)
	c.sentence("message", &p.Message, &p.Text)
	c.Opt("kind", (*string)(&p.Kind))

	if c.Reading {
		p.InferKind()
	}

	if c.Reading || p.Tries > 0 {
		number(c, "tries", &p.Tries, optional)
		number(c, "most", &p.Most, optional)
	}

	c.Time("next", &p.Next, omitempty)
	c.Flag("persistent", &p.Persistent, omitempty)
	c.Opt("output", &p.Cause.Output)
	c.Opt("file", &p.Cause.File)
	number(c, "line", &p.Cause.Line, omitempty)
}

func (b *InstanceRemoved) walk(c *coder) { c.path("path", &b.Path) }

func (b *RequestResult) walk(c *coder) {
	c.id("request", &b.Request)
	c.Opt("path", &b.Path)
	c.oneOf("outcome", (*string)(&b.Outcome), string(Done),
		string(Noop), string(Rejected), string(Failed), string(Cancelled))
	c.sentence("reason", &b.Reason, &b.Text)
	c.Flag("interrupted", &b.Interrupted, omitempty)

	if c.Reading {
		b.InferInterrupted()
	}

	c.signed("exitCode", &b.ExitCode)
	c.millis("durationMs", &b.Took)
}

func (b *RecipeOutput) walk(c *coder) {
	c.Opt("request", &b.Request)
	c.Opt("run", &b.Run)
	c.path("path", &b.Path)
	c.operation("operation", &b.Operation)
	c.oneOf("stream", &b.Stream, "out", "err")
	number(c, "offset", &b.Offset, required)
	c.String("text", &b.Text, optional)
	c.Flag("truncated", &b.Truncated, optional)
	c.Flag("probe", &b.Probe, omitempty)
	c.Flag("service", &b.Service, omitempty)
}

func (b *Pong) walk(c *coder) {
	c.Opt("text", &b.Text)
	c.Text("nonce", &b.Nonce)
	c.busy(&b.Busy)
}

// exporter codes the application, the prefix and the instance path that identify an exporter.
func (c *coder) source(app, prefix, path *string) {
	c.Text("app", app)
	c.Text("prefix", prefix)
	c.path("path", path)
}

func (b *ImportAdd) walk(c *coder) {
	c.source(&b.App, &b.Prefix, &b.Path)
	c.vars("vars", &b.Vars)
	number(c, "gen", &b.Gen, required)
	c.Count("seq", &b.Seq, required)
	c.Texts("for", &b.For, omitempty)
}

func (b *ImportRemove) walk(c *coder) {
	c.source(&b.App, &b.Prefix, &b.Path)
	number(c, "gen", &b.Gen, required)
	c.Count("seq", &b.Seq, optional)
	c.oneOf("origin", &b.Origin, FromAgent, FromManager)
	c.Flag("final", &b.Final, optional)
}

func (b *ImportRequest) walk(c *coder) {
	c.Text("app", &b.App)
	c.Text("prefix", &b.Prefix)
}
