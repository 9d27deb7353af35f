//go:build !unix

package agentd

// tempDirKeeper returns a function that does nothing, because only Unix has TMPDIR.
func tempDirKeeper([]string) func() error { return func() error { return nil } }
