package target

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/scalar"
)

// The types of properties that a Reader understands (Property.Type).
const (
	TypeText    = "text"
	TypeBool    = "boolean"
	TypeInt     = "integer"
	TypeSeconds = "seconds" // a number such as 1.5, or a duration such as 2m
	TypeList    = "list"    // separated by commas
	TypePath    = "path"
)

// Masked is shown instead of a secret (TG-161).
const Masked = "••••"

// Reader reads the effective properties of a target according to the handler's description. It panics for a key that
// is not described, so that Describe is complete. It collects all findings, to report them together.
type Reader struct {
	description Description
	properties  map[string]string
	findings    []Finding
	missing     map[string]i18n.Text // the errors of required keys
}

// Read returns a Reader. A missing required key is reported immediately.
func Read(about Description, properties map[string]string) *Reader {
	r := &Reader{description: about, properties: properties, missing: map[string]i18n.Text{}}
	for _, p := range about.Properties {
		if !p.Required || familyPrefix(p.Key) != "" {
			continue
		}

		if _, given := r.lookUp(p); !given {
			r.reject(p.Key, "is required: "+p.Help)
			r.missing[p.Key] = i18n.Textf("the property %s is required: %s", p.Key, i18n.FromKey(p.Help))
		}
	}

	return r
}

// Findings returns the findings so far, sorted by key.
func (r *Reader) Findings() []Finding {
	slices.SortStableFunc(r.findings, func(a, b Finding) int { return strings.Compare(a.Key, b.Key) })
	return r.findings
}

// Err returns an Error of class Invalid with all severe findings; nil when there are none.
func (r *Reader) Err(op, scope string) error {
	var problems []i18n.Text
	for _, f := range r.Findings() {
		if f.Severe {
			problems = append(problems, cmp.Or(r.missing[f.Key], i18n.Raw("the property "+f.Key+" "+f.Text)))
		}
	}

	if problems == nil {
		return nil
	}

	return &Error{
		Op:     op,
		Scope:  scope,
		Class:  Invalid,
		Err:    i18n.Errorf(i18n.Join("; ", problems...)),
		Advice: i18n.Key("correct the target's properties"),
	}
}

// Text returns the value of a key without surrounding spaces, or its default.
func (r *Reader) Text(key string) string {
	value, _ := r.lookUp(r.describedProperty(key))
	return value
}

// Bool returns a boolean value.
func (r *Reader) Bool(key string) bool {
	text := r.Text(key)
	on, err := scalar.Bool(text)
	if err != nil && text != "" {
		r.reject(key, fmt.Sprintf("must be true or false, not %q", text))
	}

	return on
}

// Int returns an integer that is at least minimum.
func (r *Reader) Int(key string, minimum int) int {
	text := r.Text(key)
	n, err := strconv.Atoi(text)
	if text != "" && (err != nil || n < minimum) {
		r.reject(key, fmt.Sprintf("must be an integer of at least %d, not %q", minimum, text))
	}

	return max(n, minimum)
}

// Seconds returns a duration that is not negative.
func (r *Reader) Seconds(key string) time.Duration {
	text := r.Text(key)
	if text == "" {
		return 0
	}

	d, err := parseSeconds(text)
	if err != nil {
		r.reject(key, err.Error())
	}

	return d
}

// maxDuration limits durations to one year, so that sums do not overflow.
const maxDuration = 366 * 24 * time.Hour

func parseSeconds(text string) (time.Duration, error) {
	d, err := scalar.Seconds(text)
	if err != nil {
		return 0, i18n.Errorf("must be a number of seconds, or a duration such as 2m or 500ms, not %q", text)
	}
	return min(d, maxDuration), nil
}

// List returns the items of a comma-separated value, without empty ones.
func (r *Reader) List(key string) []string {
	var items []string
	for _, item := range strings.Split(r.Text(key), ",") {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}

	return items
}

// OneOf returns one of the allowed values. If the value is invalid, it records a finding and returns the first one.
func (r *Reader) OneOf(key string, among ...string) string {
	text := r.Text(key)
	if i := slices.IndexFunc(among, func(s string) bool { return strings.EqualFold(s, text) }); i >= 0 {
		return among[i]
	}

	if text != "" {
		r.reject(key, fmt.Sprintf("must be one of %s, not %q", strings.Join(among, ", "), text))
	}

	return among[0]
}

// Family returns the values of a described family such as env.<NAME>, by the part that replaces the angle brackets.
func (r *Reader) Family(key string) map[string]string {
	prefix := familyPrefix(r.describedProperty(key).Key)
	values := map[string]string{}
	for k, v := range r.properties {
		if name, ours := strings.CutPrefix(k, prefix); ours && prefix != "" && name != "" {
			values[name] = v
		}
	}

	return values
}

// Unknown reports keys that the handler does not describe. They are only hints, because the data of an instance are
// merged into the properties (TG-21) and may be for another purpose. The keys of every target (TG-1) and the time
// limits (TG-113) are known.
func (r *Reader) Unknown() []Finding {
	var all []Finding
	for _, key := range slices.Sorted(maps.Keys(r.properties)) {
		switch {
		case slices.Contains([]string{
			"id", "handler", "name", "description", "machine.id", "ip.address",
			"target.acquired", "running.from", "last.problem", Expires, AddressKey, NetworkKey,
		}, key):
		case r.description.UserData > 0 &&
			slices.Contains([]string{UserDataFormat, UserDataExtra, AgentInstall, ConnectKey, AllowKey}, key):
		case strings.HasPrefix(key, "wait."),
			strings.HasPrefix(key, "application."), strings.HasPrefix(key, "machine."):
		case !r.description.describesKey(key):
			all = append(all, Finding{Key: key, Text: "is not read by " + r.description.Handler})
		}
	}

	return all
}

// Wrong records a severe finding about a key, for a mistake that the handler itself has found.
func (r *Reader) Wrong(key, text string) { r.reject(key, text) }

func (r *Reader) reject(key, text string) {
	f := Finding{Key: key, Text: text, Severe: true}
	if !slices.Contains(r.findings, f) {
		r.findings = append(r.findings, f)
	}
}

// describedProperty returns the description of a key. It panics if there is none, which any test of the handler
// detects.
func (r *Reader) describedProperty(key string) Property {
	for _, p := range r.description.Properties {
		if p.Key == key {
			return p
		}
	}
	panic("the handler " + r.description.Handler + " reads the property " + key + " without describing it")
}

// lookUp returns the first non-blank value of a property's key or aliases. Otherwise it returns the default, and given
// is false.
func (r *Reader) lookUp(p Property) (value string, given bool) {
	for _, key := range append([]string{p.Key}, p.Aliases...) {
		if text := strings.TrimSpace(r.properties[key]); text != "" {
			return text, true
		}
	}
	return p.Default, false
}

// familyPrefix returns the prefix of a key such as env.<NAME>, or "" for a plain key.
func familyPrefix(key string) string {
	if prefix, _, ok := strings.Cut(key, "<"); ok {
		return prefix
	}
	return ""
}

// findProperty returns the property that describes a key, directly or as an alias or a member of a family.
func (d Description) findProperty(key string) (Property, bool) {
	for _, p := range d.Properties {
		prefix := familyPrefix(p.Key)
		if p.Key == key || slices.Contains(p.Aliases, key) ||
			(prefix != "" && strings.HasPrefix(key, prefix) && len(key) > len(prefix)) {
			return p, true
		}
	}

	return Property{}, false
}

func (d Description) describesKey(key string) bool {
	_, known := d.findProperty(key)
	return known
}

// secretWords mark undescribed keys as secret.
var secretWords = []string{"password", "secret", "token", "credential", "private"}

// Public returns a copy of properties that may be shown. Secrets are masked, references to secrets (${secret:name})
// are not (TG-160, TG-161). Undescribed keys are masked if their name contains one of secretWords.
func (d Description) Public(properties map[string]string) map[string]string {
	shown := make(map[string]string, len(properties))
	for key, value := range properties {
		p, known := d.findProperty(key)
		secret := p.Secret
		if !known {
			secret = slices.ContainsFunc(secretWords, func(w string) bool {
				return strings.Contains(strings.ToLower(key), w)
			})
		}

		reference := strings.HasPrefix(value, "${") && strings.HasSuffix(value, "}") && strings.Count(value, "${") == 1
		if secret && value != "" && !reference {
			value = Masked
		}

		shown[key] = value
	}

	return shown
}

// String returns the key and id. User data and property values are left out because they may contain secrets.
func (s Spec) String() string {
	text := s.Key.String()
	if s.ID != "" {
		text += " (" + s.ID + ")"
	}
	return text
}

// GoString keeps secrets out of %#v.
func (s Spec) GoString() string { return "target.Spec{" + s.String() + "}" }

// Format keeps secrets out of %+v, which would otherwise print the fields.
func (s Spec) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(s.String())) } // a formatter cannot return an error

// Waits returns the property that describes the time limits of Converge (TG-113). Every handler includes it in its
// description.
func Waits() Property {
	return Property{
		Key:  "wait.<phase>",
		Type: TypeSeconds,
		Help: "time limit of a phase: creating, stopped, deleting, missing, unknown, finish",
	}
}
