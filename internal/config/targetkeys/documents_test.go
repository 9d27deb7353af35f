package targetkeys

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
)

// docs/reference/target-keys.md has the tables of this package. make generate writes it again.
func TestFreshTargetKeys(t *testing.T) {
	var b strings.Builder
	b.WriteString("# Keys of targets\n\nGenerated from the program by `make generate`: do not edit.\n\n" +
		"What can stand in `graph/COMPONENT/target.properties`, or as `data.KEY` of an instance. [Targets](targets.md) has the rules. " +
		"A part in angle brackets stands for a name. [Values](values.md) says how the files are checked.\n")
	table := func(title, text string, keys []Key) {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n", title, text)

		if len(keys) > 0 {
			b.WriteString("\n| Key | Default | Value |\n| --- | --- | --- |\n")
		}

		for _, k := range keys {
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", k.Name, k.defaultText(), k.valueText())
		}
	}

	table("Environments", "What can stand in `.roboconf/environments/NAME.properties`, "+
		"see [Environments](../guides/environments.md).", Environment)
	table("Preferences", "What can stand in `.roboconf/preferences.properties`, "+
		"see [E-mail and limits](command-files.md#e-mail-and-limits).", Preferences)
	table("Every target", "A wait is a number of seconds, or a [duration](values.md) such as `2m`.",
		append(Common[:len(Common):len(Common)], Waits...))
	table("Every machine", "In a definition with `handler = docker`, these describe the machine for "+
		"[every target](deployments.md#packages-ports-and-volumes).", Machine)

	for _, h := range Handlers {
		text := string(h.Does)
		if h.Alias != "" {
			text += " The handler has the alias `" + h.Alias + "`."
		}

		if h.Missing && !h.Refused {
			text += " This version has no handler for them; the editor and the checks know the keys."
		}

		table(h.Name, text, slices.DeleteFunc(slices.Clone(h.Keys), func(k Key) bool {
			return strings.HasPrefix(k.Name, "machine.")
		}))
	}

	table("All handlers except docker", "How long machines are needed, and how they are reached.", Elsewhere)
	table("All clouds", "How a machine gets its user data and its agent.", Boot)
	golden.Equal(t, "../../../../docs/reference/target-keys.md", []byte(b.String()))
}

func (k Key) defaultText() string {
	switch {
	case k.Required:
		return "required"
	case k.Default != "":
		return "`" + k.Default + "`"
	}
	return ""
}

func (k Key) valueText() string {
	text := string(k.Does)
	if len(k.Values) > 0 && k.TypeName() != "boolean" {
		text += " One of `" + strings.Join(k.Values, "`, `") + "`."
	}

	if k.Secret {
		text += " A [secret](secret-storage.md#secrets)."
	}
	if k.Legacy != "" {
		text += " Formerly `" + k.Legacy + "`."
	}

	return text
}
