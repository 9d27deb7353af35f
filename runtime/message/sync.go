package message

// SyncProtocol is the first Protocol with ImportsSync, InstanceRestart and ModelSet.Coordinated.
const SyncProtocol = 6

// ExportVersion identifies the last publication or withdrawal of one prefix of one instance (MS-60).
type ExportVersion struct {
	App, Prefix, Path string
	Gen               int
	Seq               uint64
	Withdrawn         bool     `json:",omitempty"`
	External          bool     `json:",omitempty"` // it is for other applications
	For               []string `json:",omitempty"` // see ImportAdd
}

// ImportsSync asks an agent to send an ImportsSynced as soon as its instances have the given versions of exports, or
// newer ones, and have finished their updates.
type ImportsSync struct{ Versions []ExportVersion }

// ImportsSynced answers an ImportsSync. The agent reports failed updates and required restarts before it sends this
// message.
type ImportsSynced struct {
	Request string          // ID of the message
	Exports []ExportVersion // the exports of all instances of the agent
	// Missing are the paths of the exporters whose versions did not arrive in time.
	Missing []string
}

// InstanceRestart requests one step of the restart that a service needs because its imports have changed. The agent
// answers with a RequestResult.
type InstanceRestart struct {
	Path string
	Step RestartStep
}

// RestartStep is what an InstanceRestart asks for.
type RestartStep string

// The steps of a restart.
const (
	RestartWait     RestartStep = "wait"     // wait, because the restart will be requested later
	RestartWithdraw RestartStep = "withdraw" // withdraw the exports of the instance and of its descendants
	RestartNow      RestartStep = "now"      // replace the process, then publish the exports again
)

func (*ImportsSync) Type() string     { return "imports.sync" }
func (*ImportsSynced) Type() string   { return "imports.synced" }
func (*InstanceRestart) Type() string { return "instance.restart" }

func (b *ImportsSync) codeFields(c *coder) { c.exportVersions("versions", &b.Versions) }

func (b *ImportsSynced) codeFields(c *coder) {
	c.uuid("request", &b.Request)
	c.exportVersions("exports", &b.Exports)
	c.Texts("missing", &b.Missing, omitempty)
}

func (b *InstanceRestart) codeFields(c *coder) {
	c.path("path", &b.Path)
	c.oneOf("step", (*string)(&b.Step), string(RestartWait), string(RestartWithdraw), string(RestartNow))
}

func (c *coder) exportVersions(name string, l *[]ExportVersion) {
	codeList(c, name, l, omitempty, func(v *ExportVersion) {
		c.exporter(&v.App, &v.Prefix, &v.Path)
		codeNumber(c, "gen", &v.Gen, required)
		c.Count("seq", &v.Seq, optional)
		c.Flag("withdrawn", &v.Withdrawn, omitempty)
		c.Flag("external", &v.External, omitempty)
		c.Texts("for", &v.For, omitempty)
	})
}
