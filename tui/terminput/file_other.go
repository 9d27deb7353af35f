//go:build !unix

package terminput

import "io"

// Wrap returns in, because Bubble Tea reads the console of this system by its own means.
func Wrap(in io.Reader) io.Reader { return in }
