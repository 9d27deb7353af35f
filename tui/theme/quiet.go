package theme

// Quiet returns the theme of the plain mode. It has no colours, borders or symbols, except for the letters that mark
// problems.
func Quiet() *Theme {
	const none = " "
	t := Plain().WithGlyphs(&Glyphs{
		H:           none,
		V:           none,
		TL:          none,
		TR:          none,
		BL:          none,
		BR:          none,
		TeeL:        none,
		TeeR:        none,
		TeeT:        none,
		TeeB:        none,
		Cross:       none,
		HeavyH:      none,
		HeavyV:      none,
		HeavyTL:     none,
		HeavyTR:     none,
		HeavyBL:     none,
		HeavyBR:     none,
		ArrowL:      none,
		ArrowR:      none,
		ArrowU:      none,
		ArrowD:      none,
		Open:        none,
		Closed:      none,
		Dirty:       "*",
		Ellipsis:    "...",
		NotDeployed: none,
		Moving:      none,
		Stopped:     none,
		Unresolved:  none,
		Waiting:     none,
		Started:     none,
		Problem:     none,
		Severe:      "E",
		Warning:     "W",
		Hint:        "H",
		Thumb:       none,
		Track:       none,
	})

	t.name = "quiet"
	return t
}
