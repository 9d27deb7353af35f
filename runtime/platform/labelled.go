package platform

import "context"

// ApplicationFinder is a Provider whose machines have labels that name their user and their application. It finds
// deployments without their records.
type ApplicationFinder interface {
	// Applications returns the applications for which Deployment.User has machines.
	Applications(ctx context.Context) ([]LabelledApplication, error)
}

// LabelledApplication is an application as the labels of its machines describe it.
type LabelledApplication struct {
	Domain      string
	Name        string
	Source      string
	Environment string
	Engine      string // see Deployment.Engine
}
