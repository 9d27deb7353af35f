package i18n

// Split prepares a text for a released format that has a plain string field, and a newer Text field beside it. It
// returns the values for both fields. The Text is "" if it adds nothing to the string.
func Split(t Text) (english string, value Text) {
	if t == "" || t[0] == formVerbatim {
		return t.String(), ""
	}
	return t.String(), t
}

// Merge is the inverse of Split. If the two values differ, the string wins, because code that only knows the string may
// have changed it.
func Merge(english string, value Text) Text {
	if value != "" && value.String() == english {
		return value
	}
	return Raw(english)
}

// Mask hides secrets in a text. The result cannot be translated if a secret extends beyond a single argument.
func (t Text) Mask(mask func(string) string) Text { return Merge(mask(t.String()), t.MapRaw(mask)) }
