package environment

import "github.com/roboconf/workbench/internal/config"

// IsProtected reports whether an environment is protected, even if its file has mistakes. A value that cannot be
// understood counts as true.
func IsProtected(dir, name string) bool {
	file, err := readFile(dir, name)
	return err == nil && isProtected(file)
}

func isProtected(file config.Environment) bool {
	value, ok := file.Map[config.KeyProtected]
	return (ok && value != "false") || file.Wrong(config.KeyProtected) || file.Misspelt(config.KeyProtected)
}
