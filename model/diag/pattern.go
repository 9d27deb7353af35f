package diag

import "strings"

// Pattern returns the sentence of a code with its placeholders as words between ‹ and ›.
func Pattern(c Code, lang Language) string {
	text := sentence(c, lang)
	var b strings.Builder
	for {
		before, kind, after, found := cutPlaceholder(text)
		b.WriteString(before)
		if !found {
			return b.String()
		}
		b.WriteString("‹" + kindWord(kind, lang) + "›")
		text = after
	}
}

// FirstSentence returns the description of a code without the advice: the pattern up to its first full stop.
func FirstSentence(c Code, lang Language) string {
	text := Pattern(c, lang)
	if end := strings.Index(text, ". "); end >= 0 {
		return text[:end+1]
	}
	return text
}

// kindWord returns the word for a kind of detail. In English the kinds are already words.
func kindWord(kind string, lang Language) string {
	switch {
	case lang == French && frenchKinds[kind] != "":
		return frenchKinds[kind]
	case kind == "ON":
		return "name"
	}
	return strings.ReplaceAll(strings.ToLower(kind), "_", " ")
}

var frenchKinds = map[string]string{
	"ON": "nom", "INSTANCE": "instance", "VARIABLE": "variable", "COMPONENT": "composant", "FACET": "facette",
	"INSTRUCTION": "instruction", "FILE": "fichier", "LINE": "ligne", "CYCLE": "cercle", "APPLICATION": "application",
	"APPLICATION_TEMPLATE": "modèle", "DIRECTORY": "dossier", "UNRECOGNIZED": "inconnu", "EXPECTED": "attendu",
	"UNEXPECTED": "inattendu", "ALREADY_DEFINED": "déjà défini", "CONFLICTING": "en conflit", "MALFORMED": "mal formé",
	"EXCEPTION": "erreur", "NAME": "nom", "VALUE": "valeur", "REASON": "raison",
}
