package i18n

// Split returns a text for a released string field and for the field beside it. The value is "" if it adds nothing.
func Split(t Text) (english string, value Text) {
	if t == "" || t[0] == verbatim {
		return t.String(), ""
	}
	return t.String(), t
}

// Merge is the inverse of Split. If the two differ, the string counts, because code that knows only the string may have
// changed it.
func Merge(english string, value Text) Text {
	if value != "" && value.String() == english {
		return value
	}
	return Raw(english)
}

// Mask hides secrets in a text. The result cannot be translated if a secret reaches beyond one of its arguments.
func (t Text) Mask(mask func(string) string) Text { return Merge(mask(t.String()), t.MapRaw(mask)) }
