package mirrors

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
)

// readPip reads pip's configuration files in pip's order, and then its environment variables ("Configuration" in the
// manual of pip). Pipenv and Poetry get the settings that they can use.
func (s *Settings) readPip() {
	files := []string{s.systemPath("etc/xdg/pip/pip.conf"), s.systemPath("etc/pip.conf")}
	if own := s.env["PIP_CONFIG_FILE"]; own == "/dev/null" {
		files = nil
	} else if s.readText(own) != "" {
		files = append(files, own)
	} else {
		files = append(files, s.homePath(".pip/pip.conf"), s.configPath("pip/pip.conf"),
			s.homePath("Library/Application Support/pip/pip.conf"))
	}

	values := map[string]string{}
	for _, section := range []string{"global", "install"} {
		for _, file := range files {
			maps.Copy(values, parsePipConf(s.readText(file), section))
		}
	}

	value := func(name string) string { return cmp.Or(s.env["PIP_"+name], values[name]) }
	for _, name := range []string{"INDEX_URL", "EXTRA_INDEX_URL", "FIND_LINKS"} {
		s.exportVariable("PIP_"+name, strings.Join(s.recordMirrors(strings.Fields(value(name))...), " "))
	}

	for _, name := range []string{"TRUSTED_HOST", "TIMEOUT", "DEFAULT_TIMEOUT", "RETRIES"} {
		s.exportVariable("PIP_"+name, strings.Join(strings.Fields(value(name)), " "))
	}

	if s.exports["PIP_FIND_LINKS"] != "" {
		s.exportVariable("PIP_NO_INDEX", value("NO_INDEX"))
	}

	if proxy := value("PROXY"); proxy != "" {
		s.exportVariable("PIP_PROXY", s.recordProxy(proxy))
	}

	s.exportVariable("PIP_CLIENT_CERT", s.copyHostFile(value("CLIENT_CERT")))
	s.addCertificatesFrom(value("CERT"))

	// The second variable belongs to a Poetry plugin.
	for _, name := range []string{"PIPENV_PYPI_MIRROR", "POETRY_PYPI_MIRROR_URL"} {
		s.exportVariable(name, cmp.Or(strings.Join(s.recordMirrors(s.env[name]), ""), s.exports["PIP_INDEX_URL"]))
	}

	for name, value := range s.env {
		if indexLoginPattern.MatchString(name) {
			s.exportVariable(name, value)
			if strings.HasSuffix(name, "PASSWORD") {
				s.recordCredential(value)
			}
		}
	}
}

// indexLoginPattern matches the variables in which Poetry and uv find the credentials for an index that a project
// names.
var indexLoginPattern = regexp.MustCompile(`^(POETRY_HTTP_BASIC|UV_INDEX)_\w+_(USERNAME|PASSWORD)$`)

// parsePipConf returns the options of a section, keyed by the name of the matching environment variable without PIP_.
// An indented line continues a value (configparser of Python).
func parsePipConf(text, section string) map[string]string {
	values := map[string]string{}
	inside := false
	key := ""
	depth := 0
	for line := range strings.Lines(text) {
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		line = strings.TrimSpace(line)
		switch at := strings.IndexAny(line, "=:"); {
		case line == "" || line[0] == '#' || line[0] == ';':
		case key != "" && indent > depth:
			values[key] = strings.TrimSpace(values[key] + "\n" + line)
		case line[0] == '[':
			inside = strings.HasPrefix(line, "["+section+"]")
			key = ""
		case inside && at > 0:
			key = strings.ToUpper(strings.ReplaceAll(strings.TrimLeft(strings.TrimSpace(line[:at]), "-"), "-", "_"))
			values[key] = strings.TrimSpace(line[at+1:])
			depth = indent
		}
	}

	return values
}

// uvFile contains the settings of uv.toml that name indexes ("Settings" in the manual of uv).
type uvFile struct {
	Index []struct {
		Name, URL         string
		Default, Explicit bool
	}
	IndexURL string   `toml:"index-url"`
	Extra    []string `toml:"extra-index-url"`
	Insecure []string `toml:"allow-insecure-host"`
	Pip      *uvFile
}

// readUV reads the settings of uv. If they name no default index, a project without uv.lock gets the index of pip.
func (s *Settings) readUV() {
	files := []string{s.configPath("uv/uv.toml"), s.systemPath("etc/uv/uv.toml")}
	if own := s.env["UV_CONFIG_FILE"]; own != "" {
		files = []string{own}
	}

	main := s.firstEnv("UV_DEFAULT_INDEX", "UV_INDEX_URL")
	insecure := strings.Fields(s.env["UV_INSECURE_HOST"])
	others := strings.Fields(s.env["UV_INDEX"] + " " + s.env["UV_EXTRA_INDEX_URL"])
	unlocked := s.exports["PIP_INDEX_URL"]
	for _, name := range files {
		var f uvFile
		if toml.Unmarshal([]byte(s.readText(name)), &f) != nil {
			s.recordParseError(name, "TOML")
		}

		for _, i := range f.Index {
			if item := strings.TrimPrefix(i.Name+"="+i.URL, "="); i.Default {
				main = cmp.Or(main, item)
			} else if !i.Explicit {
				others = append(others, item)
			}
		}

		main = cmp.Or(main, f.IndexURL)
		others = append(others, f.Extra...)
		insecure = append(insecure, f.Insecure...)

		if f.Pip != nil {
			unlocked = cmp.Or(strings.Join(s.recordMirrors(f.Pip.IndexURL), ""), unlocked)
		}
	}

	s.exportVariable("UV_DEFAULT_INDEX", strings.Join(s.recordMirrors(main), ""))
	s.exportVariable("UV_INDEX", strings.Join(s.recordMirrors(others...), " "))
	s.exportVariable("UV_INSECURE_HOST",
		strings.Join(slices.Concat(insecure, strings.Fields(s.exports["PIP_TRUSTED_HOST"])), " "))
	s.exportVariable("UV_PYTHON_INSTALL_MIRROR", strings.Join(s.recordMirrors(s.env["UV_PYTHON_INSTALL_MIRROR"]), ""))
	s.exportVariable("UV_HTTP_TIMEOUT", s.env["UV_HTTP_TIMEOUT"])
	s.exportVariable("UV_INDEX_STRATEGY", s.env["UV_INDEX_STRATEGY"])
	s.exportVariable("SSL_CLIENT_CERT", s.copyHostFile(s.env["SSL_CLIENT_CERT"]))

	// uv sync --locked fails if the index differs from the index in the lock file.
	if unlocked != "" {
		s.scriptLines = append(s.scriptLines, "[ -e uv.lock ] || "+exportCommand("UV_DEFAULT_INDEX", unlocked))
	}
}
