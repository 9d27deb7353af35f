package build

import (
	"errors"
	"regexp"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
	compose "github.com/compose-spec/compose-go/v2/template"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// dotenvErrorPattern matches the start of the errors in dotenv/parser.go of compose-go, which have no type.
var dotenvErrorPattern = regexp.MustCompile(`^line (\d+): (unterminated)?`)

// ParseDotenv parses an env file as Compose does. Unlike the errors of Compose, its errors never quote the file,
// because the file may contain secrets.
func ParseDotenv(text string, lookup func(string) (string, bool)) (map[string]string, error) {
	silenceCompose()

	values, err := dotenv.ParseWithLookup(strings.NewReader(textfile.EndLines(text)), lookup)
	if _, required := errors.AsType[*compose.MissingRequiredError](err); err == nil || required {
		return values, err
	}

	switch m := dotenvErrorPattern.FindStringSubmatch(err.Error()); {
	case m == nil:
		return nil, i18n.Errorf("a line is incomplete; write NAME=VALUE, with single quotes around a value that has a $")
	case m[2] != "":
		return nil, i18n.Errorf("a value has no closing quote")
	default:
		return nil, i18n.Errorf("line %s is not NAME=VALUE; put quotes around a value of several lines", m[1])
	}
}
