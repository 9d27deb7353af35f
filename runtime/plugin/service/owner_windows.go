package service

// isOwnedBy returns true, because services have no other accounts on Windows.
func isOwnedBy(string, int) bool { return true }
