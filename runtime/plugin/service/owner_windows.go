package service

// isOwnedBy returns true, because services have no other accounts on Windows.
func ownedBy(string, int) bool { return true }
