package api

// Health is the response of a healthy manager.
type Health struct {
	Healthy bool `json:"healthy"` // always true, because an unhealthy manager responds with the error unhealthy
}

// RestoreRequest is a request whose body is an unencrypted backup.
type RestoreRequest struct {
	Body
	// WithoutMachines restores the manager without taking over any machine, so that nothing is deployed afterwards.
	WithoutMachines bool `json:"withoutMachines,omitempty"`
}
