package message

// With these messages, a machine that its cluster is about to stop lets its requests finish first. The state machines
// never see them.
type (
	// LeaveRequest announces that the agent will stop its instances.
	LeaveRequest struct{}
	// LeaveAllow answers a LeaveRequest when no request needs the machine any more.
	LeaveAllow struct{}
)

func (*LeaveRequest) Type() string { return "leave.request" }
func (*LeaveAllow) Type() string   { return "leave.allow" }

func (*LeaveRequest) codeFields(*coder) {}
func (*LeaveAllow) codeFields(*coder)   {}
