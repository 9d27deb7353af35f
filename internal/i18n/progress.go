package i18n

const (
	amountSeparator = "[[amount]]: "
	asideFormat     = "[[aside]]%s"
)

// Progress returns a text that is reported repeatedly with a growing amount, such as "pulling web: 3 of 9 MB".
func Progress(stage, amount Text) Text { return Join(amountSeparator, stage, amount) }

// Aside marks a part that differs between reports of the same thing, such as a number of tries.
func Aside(part Text) Text { return Textf(asideFormat, part) }

// Stage returns the part of a text that stays the same between reports. It removes the amount of a Progress, and every
// Aside.
func (t Text) Stage() Text {
	switch form, head, parts := t.unpack(); {
	case len(parts) == 0:
		return t
	case head == asideFormat:
		return ""
	case head == amountSeparator:
		return parts[0]
	default:
		return pack(form, Text(head), mapSlice(parts, Text.Stage))
	}
}
