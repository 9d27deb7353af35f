package model

import (
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	// maxTargetID is the length of the longest id of a target (TG-117).
	maxTargetID = 64
	// maxGeneratedID leaves room for the number that a deployment adds for each further application.
	maxGeneratedID = maxTargetID - 8
)

var (
	targetIDPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
	notInTargetID   = regexp.MustCompile(`[^A-Za-z0-9._-]+`)
)

// IsTargetID reports whether a text can be the id of a target of an application: both the manager and its store of
// templates accept it.
func IsTargetID(id string) bool {
	return len(id) <= maxTargetID && targetIDPattern.MatchString(id) && !strings.HasSuffix(id, ".")
}

// TargetID returns a valid id for a text. If letters are lost, a checksum keeps the ids of different texts apart.
func TargetID(text string) string {
	if IsTargetID(text) && len(text) <= maxGeneratedID {
		return text
	}

	id := strings.Trim(notInTargetID.ReplaceAllString(text, "-"), "._-")
	if IsTargetID(id) && len(id) <= maxGeneratedID && utf8.RuneCountInString(text) == len(text) {
		return id
	}

	sum := fmt.Sprintf("-%08x", crc32.ChecksumIEEE([]byte(text)))
	return strings.TrimPrefix(id[:min(len(id), maxGeneratedID-len(sum))]+sum, "-")
}
