package diag

// Prefix returns the prefix of the codes of the family.
func (c Category) Prefix() string {
	return [...]string{"P_", "PM_", "CO_", "RM_", "PROJ_", "REC_", "CMD_", "RULE_", "", "REST_", "X_"}[c]
}

// Title returns a short description of the family.
func (c Category) Title(lang Language) string {
	return categoryTitles[lang][c]
}

var categoryTitles = map[Language][11]string{
	English: {
		"Text", "Declarations", "From files to one model", "The model", "Folders of the project", "Recipes",
		"Commands", "Rules", "Execution", "Remote interface", "Ours",
	},
	French: {
		"Texte", "Déclarations", "Des fichiers à un seul modèle", "Le modèle", "Dossiers du projet", "Recettes",
		"Commandes", "Règles", "Exécution", "Interface distante", "Les nôtres",
	},
}

// Word returns the name of the level for users.
func (l Level) Word(lang Language) string {
	if lang == French {
		return [...]string{"grave", "avertissement", "remarque"}[l]
	}
	return l.String()
}
