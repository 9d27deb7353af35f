package probe

// obviousQuantity returns what a section measures if it has no THAT; "" if it needs one (PRB-16).
func obviousQuantity(s *Section) string {
	if !s.Gauge {
		return ""
	}
	switch s.Handler.Text {
	case "rest", "prometheus":
		return s.Event.Text
	case "exec":
		return "output"
	case "system":
		return "value"
	}
	return ""
}
