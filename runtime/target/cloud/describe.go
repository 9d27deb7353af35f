package cloud

import (
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/runtime/target"
)

// Describe builds the description of a handler from the description of its keys (TG-110) and from its size limit for
// user data (TG-166).
func Describe(handler string, userDataLimit int) target.Description {
	about, _ := targetkeys.Find(handler)
	d := target.Description{
		Handler:    handler,
		UserData:   userDataLimit,
		Help:       about.Does.String(),
		Properties: []target.Property{target.Waits()},
	}

	for _, k := range about.Keys {
		p := target.Property{
			Key:      k.Name,
			Type:     k.TypeName(),
			Default:  k.Default,
			Help:     k.Does.String(),
			Required: k.Required,
			Secret:   k.Secret,
		}

		if k.Legacy != "" {
			p.Aliases = []string{k.Legacy}
		}

		d.Properties = append(d.Properties, p)
	}

	return d
}

// Read returns a reader of properties that already holds the findings of the handler's rules.
func Read(about target.Description, properties map[string]string) *target.Reader {
	r := target.Read(about, properties)
	for key, text := range targetkeys.Refusals(about.Handler, properties) {
		r.Wrong(key, text)
	}
	return r
}
