package i18n

const beforeAmount = "[[amount]]: "

// Progress returns a text that is reported again and again, with an amount that grows: "pulling web: 3 of 9 MB".
func Progress(stage, amount Text) Text { return Join(beforeAmount, stage, amount) }

// Stage returns the text without the amount of a Progress in it.
func (t Text) Stage() Text {
	switch form, head, parts := t.unpack(); {
	case len(parts) == 0:
		return t
	case head == beforeAmount:
		return parts[0]
	default:
		return pack(form, Text(head), convert(parts, Text.Stage))
	}
}
