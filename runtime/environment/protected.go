package environment

import "github.com/roboconf/workbench/model/scalar"

// IsProtected reports whether an environment is protected, whatever mistakes its file has. A value that cannot be
// understood counts as true.
func IsProtected(dir, name string) bool {
	keys, _, _ := read(dir, environments, name)
	value, has := keys["protected"]
	protected, err := scalar.Bool(value)
	return has && (protected || err != nil)
}
