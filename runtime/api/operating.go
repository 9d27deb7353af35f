package api

// Health is the answer of a manager that works.
type Health struct {
	Healthy bool `json:"healthy"` // always true, because the answer is the error unhealthy otherwise
}

// RestoreRequest has a backup as its body, without encryption.
type RestoreRequest struct {
	Body
	// WithoutMachines takes no machine over, so that nothing is deployed afterwards.
	WithoutMachines bool `json:"withoutMachines,omitempty"`
}
