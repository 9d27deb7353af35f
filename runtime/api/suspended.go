package api

// Suspended lists the rules and schedules of an application that do not run.
type Suspended struct {
	Rules bool `json:"rules,omitempty"` // all rules are frozen
	// RulesResume means that a restore has frozen the rules, and that they resume when the application runs again.
	RulesResume bool           `json:"rulesResume,omitempty"`
	Jobs        []SuspendedJob `json:"jobs,omitempty"`
}

// SuspendedJob is a schedule that does not run.
type SuspendedJob struct {
	Name string `json:"name"`
	// Resumes means that a restore has suspended the schedule, and that it resumes when the application runs again.
	Resumes bool `json:"resumes,omitempty"`
}
