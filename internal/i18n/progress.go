package i18n

const (
	beforeAmount = "[[amount]]: "
	aside        = "[[aside]]%s"
)

// Progress returns a text that is reported again and again, with an amount that grows: "pulling web: 3 of 9 MB".
func Progress(stage, amount Text) Text { return Join(beforeAmount, stage, amount) }

// Aside marks a part that differs between reports of the same thing, such as a number of tries.
func Aside(part Text) Text { return Textf(aside, part) }

// Stage returns the text without the amount of a Progress in it, and without any Aside.
func (t Text) Stage() Text {
	switch form, head, parts := t.unpack(); {
	case len(parts) == 0:
		return t
	case head == aside:
		return ""
	case head == beforeAmount:
		return parts[0]
	default:
		return pack(form, Text(head), convert(parts, Text.Stage))
	}
}
