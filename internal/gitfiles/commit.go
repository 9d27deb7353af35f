package gitfiles

import (
	"context"
	"strconv"
	"strings"
)

// Head is the commit that a folder has checked out.
type Head struct {
	Commit, Subject string
	// Changed lists the files below the folder that differ from the commit, are deleted, or are new and not ignored.
	Changed []string
}

// HeadOf returns the commit that is checked out in a folder, whose path must be absolute. It returns false if no commit
// contains the folder, or if git cannot tell.
func HeadOf(ctx context.Context, dir string) (h Head, known bool) {
	if findRepository(dir) == "" {
		return h, false
	}

	out, err := gitCommand(ctx, dir, "rev-parse", "--show-prefix", "HEAD", "HEAD:./").Output()
	lines := strings.Split(string(out), "\n")
	if err != nil || len(lines) != 4 {
		return h, false
	}

	prefix := lines[0]
	h.Commit = lines[1]
	h.Subject = subjectOf(ctx, dir, h.Commit)

	options, safe := disableFilterOptions(ctx, dir)
	if !safe {
		return Head{}, false
	}

	// Each entry is "XY PATH", with the path from the top of the work tree (git-status(1), Porcelain Format Version 1).
	out, err = gitCommand(ctx,
		dir, append(options, "status", "--porcelain", "-z", "--untracked-files=all", "--no-renames",
			"--ignore-submodules=dirty", "--", ".")...).Output()
	for entry := range strings.SplitSeq(string(out), "\x00") {
		if len(entry) > 3 && (entry[0] != '?' || !isStray(entry[3:])) {
			h.Changed = append(h.Changed, strings.TrimPrefix(entry[3:], prefix))
		}
	}

	return h, err == nil
}

// subjectOf returns the first line of the message of a commit, or "" if it cannot be read.
func subjectOf(ctx context.Context, dir, commit string) string {
	object, _ := gitCommand(ctx, dir, "cat-file", "commit", commit).Output()
	_, message, _ := strings.Cut(string(object), "\n\n")
	subject, _, _ := strings.Cut(message, "\n")

	return subject
}

// disableFilterOptions returns the options that keep git from running filters when it compares a file
// (gitattributes(5)). It returns false if one of the filters cannot be named in an option.
func disableFilterOptions(ctx context.Context, dir string) (options []string, safe bool) {
	// The command fails if there are no filters.
	keys, _ := gitCommand(ctx, dir, "config", "--name-only", "--get-regexp", `^filter\.`).Output()
	for key := range strings.Lines(string(keys)) {
		options = append(options, "-c", strings.TrimSuffix(key, "\n")+"=")
	}
	return options, !strings.Contains(string(keys), "=")
}

// Object is a file of a commit, or the commit of a submodule.
type Object struct {
	ID         string
	Size       int64
	Executable bool
}

// Objects returns the files that a commit has below a folder, by name.
func Objects(ctx context.Context, dir, commit string) (map[string]Object, error) {
	out, err := gitCommand(ctx, dir, "ls-tree", "-r", "-z", "--long", commit).Output()
	all := map[string]Object{}
	for entry := range strings.SplitSeq(string(out), "\x00") {
		head, name, _ := strings.Cut(entry, "\t")
		if fields := strings.Fields(head); len(fields) == 4 { // mode, type, object, size (git-ls-tree(1))
			size, _ := strconv.ParseInt(fields[3], 10, 64) // A submodule has no size.
			all[name] = Object{fields[2], size, fields[0] == "100755"}
		}
	}

	return all, err
}

// Read returns the content of the object. dir is a folder in its repository.
func (o Object) Read(ctx context.Context, dir string) ([]byte, error) {
	return gitCommand(ctx, dir, "cat-file", "blob", o.ID).Output()
}
