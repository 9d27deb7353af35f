package model

import "slices"

// LabInstancesFile is an optional file of instances that only the lab gets, such as the services of a Compose profile.
// It is read after the entry file, without an import, so that version control can ignore it.
const LabInstancesFile = "instances/lab.local/main.instances"

// WithoutLabInstances returns the application as an environment gets it: without the instances of LabInstancesFile.
func (a *Application) WithoutLabInstances() *Application {
	isForLab := func(i *Instance) bool { return i.File == LabInstancesFile }
	if !slices.ContainsFunc(a.Instances, isForLab) {
		return a
	}

	without := *a
	without.Instances = slices.DeleteFunc(slices.Clone(a.Instances), isForLab)
	return &without
}
