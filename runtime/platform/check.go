package platform

// Check asks whether a target can provide machines.
type Check struct {
	Element    string // that has the target, see target.Each
	Properties map[string]string
	// Named is set if the user named the environment. Only then secrets are read, because the files may be those of
	// others. Quotas and warnings count then too.
	Named bool
}
