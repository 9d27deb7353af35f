package template

// ForEnvironment returns the template without the instances that only the lab gets. The lab has the name "".
func (t *Template) ForEnvironment(name string) *Template {
	if t == nil || name == "" {
		return t
	}

	with := *t
	with.App = t.App.WithoutLabInstances()
	return &with
}
