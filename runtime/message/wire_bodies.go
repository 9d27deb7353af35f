package message

import (
	"github.com/roboconf/workbench/internal/codec/jsoncodec"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

func (b *InstanceRemove) codeFields(c *coder) {
	c.path("path", &b.Path)
	codeNumber(c, "revision", &b.Revision, optional)
}

// codeFields writes or reads the fields of the body. Reading fails for a state that cannot be requested.
func (b *InstanceRequest) codeFields(c *coder) {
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

func (b *InstanceDrain) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.Flag("undo", &b.Undo, omitempty)
}

func (b *InstanceWeight) codeFields(c *coder) {
	c.path("path", &b.Path)
	codeNumber(c, "weight", &b.Weight, optional)

	if c.Reading && b.Weight > MaxWeight {
		c.Fail("weight", "%d is more than %d", b.Weight, MaxWeight)
	}

	c.Flag("reset", &b.Reset, omitempty)
}

func (b *ProbeQuery) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.Text("event", &b.Event)
	c.millis("within", &b.Within)
}

func (b *OperationCancel) codeFields(c *coder) { c.uuid("request", &b.Request) }

func (b *InstancesSend) codeFields(*coder) {}

func (b *ExportsResync) codeFields(c *coder) { c.Flag("imports", &b.Imports, omitempty) }

func (b *BindingChange) codeFields(c *coder) {
	c.Text("prefix", &b.Prefix)
	c.Texts("apps", &b.Apps, optional)
}

func (b *Ping) codeFields(c *coder) {
	c.Opt("text", &b.Text)
	c.Text("nonce", &b.Nonce)
}

func (b *AgentReset) codeFields(c *coder) {
	c.Opt("reason", &b.Reason)
	c.Opt("epoch", &b.Epoch)
	c.Flag("replaced", &b.Replaced, omitempty)
}

func (b *AgentHeartbeat) codeFields(c *coder) {
	c.Opt("address", &b.Address)
	c.Flag("modelRequired", &b.ModelRequired, optional)
	codeNumber(c, "modelRevision", &b.ModelRevision, optional)
	c.Opt("modelDigest", &b.ModelDigest)
	c.Opt("bootId", &b.BootID)
	c.Opt("version", &b.Version)
	codeNumber(c, "protocol", &b.Protocol, omitempty)
	codeNumber(c, "queue", &b.Queue, optional)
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

func (b *AgentGoodbye) codeFields(c *coder) { c.oneOf("reason", &b.Reason, Shutdown, Released, Ended) }

// codeFields writes or reads the fields of the body. The problem and the reason are written only if they are set.
func (b *InstanceChanged) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.state("status", &b.Status)

	codeList(c, "imports", &b.Imports, required, func(i *Import) {
		c.Text("prefix", &i.Prefix)
		c.Text("app", &i.App)
		c.path("path", &i.Path)
		c.variables("vars", &i.Vars)
	})

	if c.Reading || b.Problem != nil {
		c.Object("problem", optional, func() { c.failure(&b.Problem) })
	}

	c.Count("stateSeq", &b.StateSeq, required)

	if c.Reading || b.Why.Kind != "" {
		c.Object("why", optional, func() {
			c.Text("kind", (*string)(&b.Why.Kind))
			c.Opt("prefix", &b.Why.Prefix)
			c.Opt("path", &b.Why.Path)
			c.translatableText("detail", &b.Why.Detail, &b.Why.DetailText)
			c.translatableText("then", &b.Why.Then, &b.Why.ThenText)
		})
	}

	c.Opt("outdated", &b.Outdated)
	c.version("version", &b.Version)
	codeNumber(c, "crashes", &b.Crashes, omitempty)
	c.Flag("needsRestart", &b.NeedsRestart, omitempty)
}

// failure codes the fields of a lifecycle.Failure.
func (c *coder) failure(f **lifecycle.Failure) {
	p := jsoncodec.New(&c.Coder, f)
	c.Time("time", &p.Time, required)
	c.Opt("operation", &p.Operation)
	c.Opt("request", &p.Request)
	c.signedInt("exitCode", &p.ExitCode)
	c.translatableText("message", &p.Message, &p.Text)
	c.Opt("kind", (*string)(&p.Kind))

	if c.Reading {
		p.InferKind()
	}

	if c.Reading || p.Tries > 0 {
		codeNumber(c, "tries", &p.Tries, optional)
		codeNumber(c, "most", &p.Most, optional)
	}

	c.Time("next", &p.Next, omitempty)
	c.Flag("persistent", &p.Persistent, omitempty)
	c.Opt("output", &p.Cause.Output)
	c.Opt("file", &p.Cause.File)
	codeNumber(c, "line", &p.Cause.Line, omitempty)
}

func (b *InstanceRemoved) codeFields(c *coder) { c.path("path", &b.Path) }

func (b *RequestResult) codeFields(c *coder) {
	c.uuid("request", &b.Request)
	c.Opt("path", &b.Path)
	c.oneOf("outcome", (*string)(&b.Outcome), string(Done),
		string(Noop), string(Rejected), string(Failed), string(Cancelled))
	c.translatableText("reason", &b.Reason, &b.Text)
	c.Flag("interrupted", &b.Interrupted, omitempty)

	if c.Reading {
		b.InferInterrupted()
	}

	c.signedInt("exitCode", &b.ExitCode)
	c.millis("durationMs", &b.Took)
}

func (b *RecipeOutput) codeFields(c *coder) {
	c.Opt("request", &b.Request)
	c.Opt("run", &b.Run)
	c.path("path", &b.Path)
	c.operation("operation", &b.Operation)
	c.oneOf("stream", &b.Stream, "out", "err")
	codeNumber(c, "offset", &b.Offset, required)
	c.String("text", &b.Text, optional)
	c.Flag("truncated", &b.Truncated, optional)
	c.Flag("probe", &b.Probe, omitempty)
	c.Flag("service", &b.Service, omitempty)
}

func (b *Pong) codeFields(c *coder) {
	c.Opt("text", &b.Text)
	c.Text("nonce", &b.Nonce)
	c.busy(&b.Busy)
}

// exporter codes the application, the prefix and the instance path that identify an exporter.
func (c *coder) exporter(app, prefix, path *string) {
	c.Text("app", app)
	c.Text("prefix", prefix)
	c.path("path", path)
}

func (b *ImportAdd) codeFields(c *coder) {
	c.exporter(&b.App, &b.Prefix, &b.Path)
	c.variables("vars", &b.Vars)
	codeNumber(c, "gen", &b.Gen, required)
	c.Count("seq", &b.Seq, required)
	c.Texts("for", &b.For, omitempty)
}

func (b *ImportRemove) codeFields(c *coder) {
	c.exporter(&b.App, &b.Prefix, &b.Path)
	codeNumber(c, "gen", &b.Gen, required)
	c.Count("seq", &b.Seq, optional)
	c.oneOf("origin", &b.Origin, FromAgent, FromManager)
	c.Flag("final", &b.Final, optional)
}

func (b *ImportRequest) codeFields(c *coder) {
	c.Text("app", &b.App)
	c.Text("prefix", &b.Prefix)
}
