package compose

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"github.com/compose-spec/compose-go/v2/types"
)

// Variable is the value that a variable had during a conversion.
type Variable struct {
	Value string
	// IsSet reports whether the variable had a value, and FromShell whether the shell provided it rather than .env.
	IsSet, FromShell bool
}

// loadDotenv reads the variables of .env, or of what the source has in its place.
func (r *reader) loadDotenv() error {
	files := []string{filepath.Join(r.dir, ".env")}
	if r.source.Listed {
		files = append(files, filepath.Join(r.source.Root, ".env"))
	}

	for _, file := range files {
		r.source.willRead(file)
		r.hasDotenv = r.hasDotenv || isFile(file)
	}

	r.hasDotenv = r.hasDotenv || len(r.source.EnvFiles) > 0

	var err error
	switch {
	case r.source.IgnoreDotenv || !r.hasDotenv:
		r.dotenv = r.source.FallbackDotenv
	case len(r.source.EnvFiles) > 0:
		r.dotenv, err = ReadEnvFiles(r.source.EnvFiles)
	default:
		r.dotenv, err = readDotenvs(files)
	}

	return err
}

// ReadEnvFiles returns the variables of the files that the user named with --env-file. A later file takes precedence.
func ReadEnvFiles(files []string) (map[string]string, error) {
	env := types.Mapping{}
	for _, file := range files {
		if err := readEnvFile(file, "", env, env.Resolve); err != nil {
			return nil, err
		}
	}
	return env, nil
}

// readDotenvs returns the variables of .env files. A later file takes precedence. It skips a file that does not exist,
// or that is a folder such as a virtualenv.
func readDotenvs(files []string) (types.Mapping, error) {
	all := types.Mapping{}
	for _, file := range files {
		info, err := os.Stat(file)
		isFolder := err == nil && info.IsDir()
		if errors.Is(err, fs.ErrNotExist) || isFolder {
			continue
		}

		env, err := ReadEnvFiles([]string{file})
		if err != nil {
			return nil, err
		}

		maps.Copy(all, env)
	}

	return all, nil
}

// variable returns a variable of the shell, or else of .env.
func (r *reader) variable(name string) Variable {
	if r.source.LookupEnv != nil {
		if value, known := r.source.LookupEnv(name); known {
			return Variable{Value: value, IsSet: true, FromShell: true}
		}
	}

	value, known := r.dotenv.Resolve(name)
	return Variable{Value: value, IsSet: known}
}

// lookupVariable is like variable, and reports the variable to Source.OnVariable.
func (r *reader) lookupVariable(name string) (string, bool) {
	v := r.variable(name)
	r.reportVariable(name, v)
	return v.Value, v.IsSet
}

// dotenvValue is like lookupVariable, but ignores the shell.
func (r *reader) dotenvValue(name string) string {
	value, known := r.dotenv.Resolve(name)
	r.reportVariable(name, Variable{Value: value, IsSet: known})
	return value
}

func (r *reader) reportVariable(name string, v Variable) {
	// PWD stands for the folder of the project, wherever that is.
	if r.source.OnVariable != nil && name != "PWD" {
		r.source.OnVariable(name, v)
	}
}
