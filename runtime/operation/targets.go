package operation

// TemplateID identifies a template (MG-10).
type TemplateID struct{ Name, Version string }

// String returns the name for users, as in the folder of the template.
func (id TemplateID) String() string {
	if id.Version == "" {
		return id.Name
	}
	return id.Name + " - " + id.Version
}

// Target defines where machines are created. It is immutable.
type Target struct {
	ID string
	// Text is the definition as the user wrote it, without the line of its id (MG-40). Properties is the parsed Text.
	Text       string
	Properties map[string]string
	Creator    TemplateID // the template that contained it; zero when a user defined it
}

// Brought is a target that comes with a template, in the folder of a machine component.
type Brought struct {
	Target
	// Component is the component that the template associates with it; "" for none (TG-4).
	Component string
}

// These operations manage templates, targets and associations. They ignore the App of their Do, except for an Associate
// without a Template.
type (
	// LoadTemplate registers a template. Its targets are defined, hinted and associated atomically (MG-11, TG-4, TG-5).
	// The operation is refused if the template exists and Again is not set, or if another template has the same
	// external prefix (MG-10, MG-11).
	LoadTemplate struct {
		ID      TemplateID
		Prefix  string // the prefix of its external exports; "" for none
		Targets []Brought
		Again   bool
	}
	// DeleteTemplate removes a template that no application uses, with its associations and hints (MG-13). With
	// Targets it also removes the targets that the template contained, if nothing else refers to them.
	DeleteTemplate struct {
		ID      TemplateID
		Targets bool
	}
	// SetTarget defines a target. With Change it edits an existing one, which applies to machines that are created
	// later (MG-40, MG-41, TG-6).
	SetTarget struct {
		Target
		Change bool
	}
	// RemoveTarget deletes a target that no machine uses (MG-42). An associated target is refused, unless Force
	// removes the associations too (TG-117).
	RemoveTarget struct {
		ID    string
		Force bool
	}
	// Hint marks a target as meant for an application or a template; Off removes the mark (MG-46).
	Hint struct {
		Target   string
		App      string
		Template TemplateID
		Off      bool
	}
	// Associate sets the target for an element of an application or of a template (MG-45, TG-12). Element is the path
	// of an instance, "@" with the name of a component, or "" for the default. Target "" removes the association.
	Associate struct {
		Element, Target string
		Template        TemplateID
	}
)

func (LoadTemplate) op()   {}
func (DeleteTemplate) op() {}
func (SetTarget) op()      {}
func (RemoveTarget) op()   {}
func (Hint) op()           {}
func (Associate) op()      {}
