package historical

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/jsonfile"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	settingsFile   = "settings.json"
	settingsFormat = 1
)

// settings are the values that clients have set and that the manager itself does not store.
type settings struct {
	Version     int               `json:"version"`
	Preferences map[string]string `json:"preferences,omitempty"`
	// Tags has the tags of each template. They replace the tags in the template's descriptor.
	Tags map[string][]string `json:"tags,omitempty"`
}

// readSettings reads the stored settings. Their maps are never nil, even after an error.
func (h *handler) readSettings() (settings, error) {
	stored, err := jsonfile.Read[settings](filepath.Join(h.dir, settingsFile), settingsFormat)
	s := settings{settingsFormat, map[string]string{}, map[string][]string{}}
	maps.Copy(s.Preferences, stored.Preferences)
	maps.Copy(s.Tags, stored.Tags)
	return s, err
}

// changeSettings reads the settings, applies change and stores them. The caller must hold h.changeMu.
func (h *handler) changeSettings(change func(settings)) error {
	s, err := h.readSettings()
	if err != nil {
		return err
	}

	change(s)
	return jsonfile.Write(filepath.Join(h.dir, settingsFile), s)
}

func (s settings) language() diag.Language {
	if strings.EqualFold(s.Preferences[languageKey], "FR") {
		return diag.French
	}
	return diag.English
}

const (
	languageKey    = "user.language"
	portsKey       = "forbidden.random.ports"
	maxMachinesKey = "autonomic.maximum.vm.number"
	strictLimitKey = "autonomic.strict.maximum.vm.number"
)

type preferenceJSON struct {
	Name     string `json:"name"`
	Value    string `json:"value"`
	Category string `json:"category"`
}

// categoryOf returns the category under which the Java platform lists a preference.
func categoryOf(key string) string {
	switch prefix, _, _ := strings.Cut(key, "."); prefix {
	case "mail", "email":
		return "email"
	case "user", "web":
		return "web"
	case "autonomic":
		return prefix
	}

	return "miscellaneous"
}

// effectivePreferences returns the preferences that are in effect: the defaults, overridden by the values that clients
// have set, and by the manager's machine limit.
func (h *handler) effectivePreferences() (map[string]string, error) {
	ports := strings.ReplaceAll(strings.Trim(fmt.Sprint(model.ForbiddenPorts), "[]"), " ", ",")
	all := map[string]string{languageKey: "EN", portsKey: ports}
	for _, key := range []string{
		"mail.from", "mail.user", "mail.password", "mail.smtp.auth", "mail.smtp.host", "mail.smtp.port",
		"mail.smtp.starttls.enable", "mail.smtp.ssl.trust", "email.default.recipients", "web.extensions",
		maxMachinesKey, strictLimitKey,
	} {
		all[key] = targetkeys.Default(targetkeys.Preferences, key)
	}

	s, err := h.readSettings()
	maps.Copy(all, s.Preferences)
	for _, a := range h.applications() { // all have the same limits
		if limits := a.Automation.Limits; limits.Limited {
			all[maxMachinesKey] = strconv.Itoa(limits.Machines)
			all[strictLimitKey] = strconv.FormatBool(!limits.Lenient)
		} else if all[maxMachinesKey] != "" {
			all[maxMachinesKey] = "-1"
		}
	}

	return all, err
}

func listPreferences(c *call) error {
	all, err := c.effectivePreferences()
	if err != nil {
		return err
	}

	all = maskSecrets(all, targetkeys.Preferences)
	var list []preferenceJSON
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if c.matchesFilter("key", key) {
			list = append(list, preferenceJSON{key, all[key], categoryOf(key)})
		}
	}

	return replyList(c, list)
}

// savePreference validates, stores and applies one preference.
func savePreference(c *call) error {
	c.changeMu.Lock()
	defer c.changeMu.Unlock()

	key := c.query.Get("key")

	value := c.query.Get("value")
	all, err := c.effectivePreferences()
	if err != nil || value == target.Masked { // the mask stands for the stored secret, which is kept
		return err
	}
	if key == portsKey && value != all[key] {
		return fmt.Errorf("%s is always %s", key, all[key])
	}

	if err := checkPreference(key, value); err != nil {
		return err
	}

	all[key] = value
	return c.runAudited(fmt.Sprintf("set the preference %q", key), func() error {
		if err := c.changeSettings(func(s settings) { s.Preferences[key] = value }); err != nil {
			return err
		}
		return c.applyPreference(key, all)
	})
}

// checkPreference returns an error if a preference has an empty key or an invalid value. Unknown keys are accepted.
func checkPreference(key, value string) error {
	switch _, known := targetkeys.Known(targetkeys.Preferences, key); {
	case key == "":
		return errors.New("save a preference: key is missing")
	case key == languageKey && !slices.Contains([]string{"EN", "FR"}, strings.ToUpper(value)):
		return fmt.Errorf("%s is EN or FR, not %q", key, value)
	case known:
		return config.ParsePreferences(withValues("", map[string]string{key: value})).ErrOf(key)
	}

	return nil
}

// applyPreference puts a changed preference into effect. It passes a machine limit to the manager, and writes any other
// key to the applications that were created through this interface.
func (c *call) applyPreference(key string, all map[string]string) (err error) {
	if key == maxMachinesKey || key == strictLimitKey {
		limits, _, invalid := preferences.Parse(withValues("", all)).Limits()
		if invalid == nil {
			_, err = c.manager().Do(c.ctx(), "", limits)
		}
		return cmp.Or(invalid, err)
	}

	for _, a := range c.applications() {
		if a.running.Instantiated() {
			err = errors.Join(err, writePreferences(a.running.Source, map[string]string{key: all[key]}))
		}
	}

	return err
}

// writePreferences writes preferences into the folder of an application. It writes only the known keys that concern the
// application's messages.
func writePreferences(dir string, values map[string]string) error {
	values = maps.Clone(values)
	maps.DeleteFunc(values, func(key, _ string) bool {
		_, known := targetkeys.Known(targetkeys.Preferences, key)
		return !known || key == maxMachinesKey || key == strictLimitKey
	})
	if len(values) == 0 {
		return nil
	}

	file := filepath.Join(dir, preferences.File)
	text, _, err := textfile.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	return writeFile(file, []byte(withValues(text, values)))
}
