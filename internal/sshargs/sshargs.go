// Package sshargs builds the arguments for the client programs of OpenSSH.
package sshargs

// Options returns the arguments that set options of ssh_config(5), each given as Name=value. It keeps their order,
// because ssh uses the first value that it gets for an option.
func Options(options ...string) []string {
	var args []string
	for _, option := range options {
		args = append(args, "-o", option)
	}

	return args
}

// Flag returns a flag with its value, such as "-p" and "2222". It returns nothing if the value is empty, so that the
// user's configuration applies.
func Flag(name, value string) []string {
	if value == "" {
		return nil
	}

	return []string{name, value}
}
