package model

import (
	"strconv"
	"strings"
)

// SplitName cuts a full variable name at its first dot; prefix is "" if there is none.
func SplitName(full string) (prefix, local string) {
	if i := strings.IndexByte(full, '.'); i >= 0 {
		return full[:i], full[i+1:]
	}
	return "", full
}

// FullName prefixes the name of an exported variable with the name of its type. A name that already starts with the
// type and a dot is returned unchanged (MOD-70).
func FullName(owner, name string) string {
	if len(name) > len(owner) && name[len(owner)] == '.' && name[:len(owner)] == owner {
		return name
	}
	return owner + "." + name
}

// IsNetworkName reports whether the platform sets the variable to the address of its machine (MOD-77).
func IsNetworkName(name string) bool {
	n := len(name)
	if n < 2 || !strings.EqualFold(name[n-2:], "ip") {
		return false
	}
	return n == 2 || name[n-3] == '.'
}

// The classes of characters in names. Names are ASCII.
const (
	startByte = 1 << iota // may start a name
	idByte                // may follow in an ID
	spaceByte             // may follow in a FLEX-ID
	parenByte             // may follow in an APP-NAME
)

var byteClasses = buildByteClasses()

func buildByteClasses() (table [256]uint8) {
	for c := range 256 {
		switch b := byte(c); {
		case b == '_', 'a' <= b && b <= 'z', 'A' <= b && b <= 'Z':
			table[c] = startByte | idByte
		case '0' <= b && b <= '9', b == '-', b == '.':
			table[c] = idByte
		case b == ' ':
			table[c] = spaceByte
		case b == '(', b == ')':
			table[c] = parenByte
		}
	}

	return table
}

// isName reports whether s starts with a character that may start a name, and continues with characters of the classes
// in rest.
func isName(s string, rest uint8) bool {
	if s == "" || byteClasses[s[0]]&startByte == 0 {
		return false
	}

	for i := 1; i < len(s); i++ {
		if byteClasses[s[i]]&rest == 0 {
			return false
		}
	}

	return true
}

// IsID reports whether s is an ID.
func IsID(s string) bool { return isName(s, idByte) }

// IsFlexID reports whether s is a FLEX-ID: an ID that may contain spaces.
func IsFlexID(s string) bool { return isName(s, idByte|spaceByte) }

// IsAppName reports whether s is an APP-NAME: a FLEX-ID that may contain parentheses.
func IsAppName(s string) bool { return isName(s, idByte|spaceByte|parenByte) }

// IsTypeName reports whether s can name a component or a facet: an ID without any dot (DSL-10).
func IsTypeName(s string) bool { return IsID(s) && strings.IndexByte(s, '.') < 0 }

// IsImportRef reports whether s is an IMPORT-REF: an ID, or an ID followed by ".*".
func IsImportRef(s string) bool { return IsID(strings.TrimSuffix(s, ".*")) }

// FreeName returns a name that is not taken: request itself, or request followed by the lowest possible number,
// starting at 2.
func FreeName(request string, taken func(name string) bool) string {
	name := request
	for n := 2; taken(name); n++ {
		name = request + strconv.Itoa(n)
	}
	return name
}

// Parent returns the path of the parent of an instance, or "" for a root instance.
func Parent(path string) string { return path[:max(0, strings.LastIndexByte(path, '/'))] }

// Within reports whether path is equal to ancestor or is below it.
func Within(path, ancestor string) bool {
	rest, ok := strings.CutPrefix(path, ancestor)
	return ok && (rest == "" || rest[0] == '/')
}
