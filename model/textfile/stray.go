package textfile

import (
	"path"
	"strings"
)

// StagingFolder holds the files of an edit of the application while they are being written.
const StagingFolder = ".roboconf-change"

// strayPatterns match the names of the files and folders that editors and operating systems create beside the user's
// files. Each pattern has at most one *.
var strayPatterns = []string{
	"*~", ".#*", "#*#", // backups; locks and automatic saves of Emacs
	"4913", ".netrwhist", "*.kate-swp", ".~lock.*", "~$*", // Vim, Kate, LibreOffice, Microsoft Office
	"*___jb_tmp___", "*___jb_old___", "*.crswap", ".goutputstream-*", // JetBrains, Chromium, GNOME, while they save
	StagingFolder,
	".idea", ".vscode", ".vs", ".zed",
	".DS_Store", "._*", ".AppleDouble", "__MACOSX", "Icon\r", // macOS
	"Thumbs.db", "ehthumbs.db", "desktop.ini", "Desktop.ini", "*:Zone.Identifier", // Windows
	".directory", ".nfs0*", ".fuse_hidden*", ".Trash-*", // Linux
}

// IsStray reports whether a file or folder belongs to an editor or to the system, and not to the application. Such
// files are not read, watched, stored or sent. name is the last element of its path.
func IsStray(name string) bool {
	for _, pattern := range strayPatterns {
		start, end, wild := strings.Cut(pattern, "*")
		if name == pattern || (wild && len(name) > len(start)+len(end) && strings.HasPrefix(name, start) &&
			strings.HasSuffix(name, end)) {
			return true
		}
	}

	ext := path.Ext(name)
	switch ext {
	case ".bak", ".orig", ".rej", ".save", ".tmp", ".swp", ".swo":
		// With other endings before them, these may be meant: shop.bak is a backup of SQL Server.
		if isSourceFile(strings.TrimSuffix(name, ext)) {
			return true
		}
	}

	// Vim names its swap files .NAME.swp, then .swo, .swn and so on; it also tries .swx and .swpx.
	return strings.HasPrefix(name, ".") && ((len(ext) == 4 && strings.HasPrefix(ext, ".sw")) || ext == ".swpx")
}

// isSourceFile reports whether name is the name of a script or of a model file.
func isSourceFile(name string) bool {
	switch path.Ext(name) {
	case ".sh", ".bash", ".py", ".pl", ".rb", ".pp", ".template",
		".graph", ".instances", ".properties", ".commands", ".drl", ".measures", ".rollout":
		return true
	}
	return false
}

// IsHidden reports whether a file or folder is left out of the list of the files of an application: it is stray, or
// its name starts with a dot.
func IsHidden(name string) bool { return strings.HasPrefix(name, ".") || IsStray(name) }
