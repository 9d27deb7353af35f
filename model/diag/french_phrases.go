package diag

// frenchPhrases holds the phrases in French, by their English text.
var frenchPhrases = map[string]string{
	// Isolation.
	"%s is not ALL or a capability, such as NET_RAW":  "%s n'est ni ALL ni une capacité, comme NET_RAW",
	"write none, service:COMPONENT or container:NAME": "écrivez none, service:COMPOSANT ou container:NOM",
	"write settings such as internal, subnet=10.5.0.0/24, address=10.5.0.2; an address needs its subnet": "écrivez " +
		"des réglages comme internal, subnet=10.5.0.0/24, address=10.5.0.2 ; une adresse exige son sous-réseau",

	// Routes and redirects.
	"%s is not a name such as shop.example.org; write it in ASCII, without https:// or a port": "%s n'est pas un " +
		"nom comme shop.example.org ; écrivez-le en ASCII, sans https:// ni port",
	"%s needs your own certificate in tls.certificate and tls.key, because an authority " +
		"only issues a wildcard after a change of your DNS records; or list each name": "%s exige votre propre " +
		"certificat dans tls.certificate et tls.key, car une autorité ne délivre un certificat wildcard qu'après " +
		"une modification de vos enregistrements DNS ; sinon, listez chaque nom",
	"%s is not a plain path such as /api; a path covers all paths below it, so it needs no *": "%s n'est pas un " +
		"chemin simple comme /api ; un chemin couvre tous ses sous-chemins, * est donc inutile",
	"a rule for a name needs the key domain, with the main name of the application": "une règle pour un nom exige " +
		"la clé domain, avec le nom principal de l'application",
	"%s has the same address; delete one of the two lines": "%s a la même adresse ; supprimez l'une des deux lignes",
	"write SERVICE or SERVICE:PORT, and strip-prefix after it to remove the path of the key": "écrivez SERVICE ou " +
		"SERVICE:PORT, suivi de strip-prefix pour retirer le chemin de la clé",
	"the key web says which service gets all other requests": "la clé web indique quel service reçoit toutes les " +
		"autres requêtes",
	"write a name, a path or both, such as example.org/new, and temporary after it " +
		"if browsers must not remember the redirect": "écrivez un nom, un chemin ou les deux, comme example.org/new, " +
		"suivi de temporary si les navigateurs ne doivent pas mémoriser la redirection",
	"it leads into a loop of redirects": "elle mène à une boucle de redirections",
	"add a name without *, which is the address of the application": "ajoutez un nom sans *, qui sera l'adresse " +
		"de l'application",

	// Packages.
	"write small letters, digits and -, with a letter first": "écrivez des minuscules, des chiffres et -, " +
		"en commençant par une lettre",
	"write three numbers, such as 1.2.0": "écrivez trois nombres, comme 1.2.0",
	"write names with their lowest versions, such as base 1.0, search 2.1": "écrivez des noms avec leur version " +
		"minimale, comme base 1.0, search 2.1",
	"write a relative path, such as src or ../shop": "écrivez un chemin relatif, comme src ou ../shop",
	"Send the files that git sees":                  "Envoyer les fichiers que git voit",
	"to get it, run roboconf add %s; in the workbench, ^K C": "pour l'obtenir, lancez roboconf add %s ; " +
		"dans l'atelier, ^K C",

	// Images.
	"write one word, without quotes":              "écrivez un seul mot, sans guillemets",
	"write a JSON array of strings, such as %s":   "écrivez un tableau JSON de chaînes, comme %s",
	"write a path that begins with /":             "écrivez un chemin qui commence par /",
	"begin with one of %s":                        "commencez par l'un de %s",
	"write USER or USER:GROUP, by name or number": "écrivez UTILISATEUR ou UTILISATEUR:GROUPE, par nom ou par numéro",
	"write an octal mode, such as 0440":           "écrivez un mode en octal, comme 0440",
	"the key %s takes its place":                  "la clé %s le remplace",
	"the key %s is missing":                       "la clé %s manque",
	"%s is no other component with an image":      "%s n'est pas un autre composant avec une image",

	"write sync, sync+restart or sync+exec with PATH:TARGET, or restart, rebuild or ignore with PATH": "écrivez sync, " +
		"sync+restart ou sync+exec avec CHEMIN:CIBLE, ou restart, rebuild ou ignore avec CHEMIN",
	"write PORT:HOST:PORT, such as 5432:db:5432": "écrivez PORT:HÔTE:PORT, comme 5432:db:5432",
	"write a port, which a path may follow, such as 8000 or 8000/health": "écrivez un port, " +
		"suivi ou non d'un chemin, comme 8000 ou 8000/health",
	"%s is not [ADDRESS:]HOST:CONTAINER[/PROTOCOL], such as 8080:80": "%s n'est pas de la forme " +
		"[ADRESSE:]HÔTE:CONTENEUR[/PROTOCOLE], comme 8080:80",
	"%s is not [SOURCE:]FOLDER[:ro], such as ./src:/app or data:/var/lib/db": "%s n'est pas de la forme " +
		"[SOURCE:]DOSSIER[:ro], comme ./src:/app ou data:/var/lib/db",

	// Rules and schedules.
	"the probes of %s measure it, not those of %s": "ce sont les sondes de %s qui la mesurent, pas celles de %s",

	"\"all\" needs an event that repeats, and the probe of %s has \"on change\"": "« " +
		"all » demande un événement qui se répète, et la sonde de %s a « on change »",
	"expected \"mean\", \"max\" or \"min\", not \"%s\", as in \"%s\"": "il " +
		"faut « mean », « max » ou « min » et non « %s », comme dans « %s »",
	"\"all\" takes the event of a probe, not %s": "« all » prend l'événement d'une sonde, et non %s",
	"write blanks around %s":                     "mettez des espaces autour de %s",
	"expected >, >=, < or <=, not \"%s\"":        "il faut >, >=, < ou <= et non « %s »",
	"%s takes none":                              "%s n'en prend aucun",
	"%s is given twice":                          "%s est donné deux fois",
	"%s has no value here; a rule knows %s":      "%s n'a pas de valeur ici ; une règle connaît %s",
	"the probes of %s all measure it, and those of %s do not; give the values different names": "les " +
		"sondes de %s la mesurent toutes, et pas celles de %s ; donnez des noms différents aux valeurs",
	"no probe measures it; in %s, write \"[VALUE rest %s]\", and below it \"Check URL THAT %s\"": "aucune " +
		"sonde ne la mesure ; dans %s, écrivez « [VALUE rest %s] », et en dessous « Check URL THAT %s »",
	"the files declare no instance of %s; declare one on a machine of its own": "les " +
		"fichiers ne déclarent aucune instance de %s ; déclarez-en une sur sa propre machine",
	"each copy of %s would also get its own %s; move that to another machine": "chaque " +
		"copie de %s aurait aussi son propre %s ; déplacez-le sur une autre machine",
	"%s publishes port %s of its host, which only one container can have; write %s alone": "%s " +
		"publie le port %s de son hôte, qu'un seul conteneur peut avoir ; écrivez seulement %s",
	"the files declare %s %s, more than the maximum, and the rule removes only what was added": "les " +
		"fichiers déclarent %s %s, plus que le maximum, et la règle ne supprime que ce qui a été ajouté",
	"the files declare %s %s, more than the minimum, and the rule removes only what was added": "les " +
		"fichiers déclarent %s %s, plus que le minimum, et la règle ne supprime que ce qui a été ajouté",
	"%s allows only %s %s": "%s n'autorise que %s %s",
	"%s needs %s %s":       "%s demande %s %s",
	"it ends too early, after \"%s\"; its form is \"%s\"": "elle s'arrête trop tôt, après « %s » ; sa forme est « %s »",

	"expected \"%s\", not \"%s\", as in \"%s\"":        "il faut « %s » et non « %s », comme dans « %s »",
	"expected \"%s\", not \"%s\"":                      "il faut « %s » et non « %s »",
	"write the name %s without quotes":                 "écrivez le nom %s sans guillemets",
	"expected a whole number of instances, not \"%s\"": "il faut un nombre entier d'instances et non « %s »",
	"write \"%s\" as a number alone, in the unit of the probe": "écrivez " +
		"« %s » comme un nombre seul, dans l'unité de la sonde",
	"\"%s\" has a comma; write numbers like 0.8 or 1500": "« " +
		"%s » contient une virgule ; écrivez les nombres comme 0.8 ou 1500",
	"expected a number without a unit, not \"%s\"":    "il faut un nombre sans unité et non « %s »",
	"\"%s\" is not expected here; the form is \"%s\"": "« %s » n'est pas attendu ici ; la forme est « %s »",
	"\"end\" must follow, because the file begins with \"rule\"": "« " +
		"end » doit suivre, car le fichier commence par « rule »",
	"a scale rule has no events or commands; write those in another file": "une " +
		"règle scale n'a ni événements ni commandes ; écrivez-les dans un autre fichier",
	"expected \"scale\", \"at least\" or \"shrink after\", not \"%s\"": "il " +
		"faut « scale », « at least » ou « shrink after » et non « %s »",
	"a file has one line \"%s\"; another component needs its own file": "un " +
		"fichier a une seule ligne « %s » ; un autre composant demande son propre fichier",
	"the component is missing before \"%s\"":                  "il manque le composant avant « %s »",
	"the name of the measured value is missing before \"%s\"": "il manque le nom de la valeur mesurée avant « %s »",
	"the target must be above 0, not %s, because the load is divided by it": "la " +
		"cible doit être supérieure à 0, et non %s, car la charge est divisée par elle",
	"the minimum must be 1 or more, because nothing measures the load of no instance": "le " +
		"minimum doit être d'au moins 1, car sans instance rien ne mesure la charge",
	"the minimum %s is above the maximum %s": "le minimum %s dépasse le maximum %s",
	"\"%s\" needs a unit, such as s, m or h": "« %s » demande une unité, comme s, m ou h",
	"expected a duration above 0, such as 90s or 10m, not \"%s\"": "il " +
		"faut une durée supérieure à 0, comme 90s ou 10m, et non « %s »",
	"%s is below %s, the minimum at all times; this line can only raise it": "%s " +
		"est inférieur à %s, le minimum permanent ; cette ligne ne peut que le relever",
	"expected a time of day from 00:00 to 24:00, not \"%s\"": "il faut une heure entre 00:00 et 24:00 et non « %s »",

	"expected days such as Mon-Fri or Sat,Sun, not \"%s\"": "il " +
		"faut des jours comme Mon-Fri ou Sat,Sun et non « %s »",
	"%s is not one of @hourly, @daily, @weekly, @monthly and @yearly": "%s " +
		"n'est ni @hourly, ni @daily, ni @weekly, ni @monthly, ni @yearly",
	"nothing may follow %s; for 7:30 each day, write 30 7 * * *": "rien " +
		"ne peut suivre %s ; pour 7 h 30 chaque jour, écrivez 30 7 * * *",

	// External services.
	"write a URL such as %s":                       "écrivez une URL comme %s",
	"this binding needs a URL that begins with %s": "cette liaison demande une URL qui commence par %s",
	"the host cannot be a secret":                  "l'hôte ne peut pas être un secret",
	"write a port from 1 to 65535 after the host":  "écrivez un port entre 1 et 65535 après l'hôte",
	"a password does not belong in a file; write ${secret:NAME} in its place": "un mot de passe n'a pas sa place " +
		"dans un fichier ; écrivez ${secret:NOM} à la place",
	"%s is no binding: it needs the property for, a url, and no children": "%s n'est pas une liaison : il lui faut " +
		"la propriété for, une url, et aucun enfant",

	// Probes.
	"%s needs a line such as %s":                  "%s attend une ligne comme %s",
	`%s takes one line, and "%s" is a second one`: "%s attend une seule ligne, et « %s » en est une deuxième",
	"the name of what is measured is missing":     "il manque le nom de ce qui est mesuré",
	"a value must follow %s":                      "une valeur doit suivre %s",
	"a path must follow %s":                       "un chemin doit suivre %s",
	"a source must follow Check":                  "une source doit suivre Check",
	"the closing bracket is missing":              "il manque le crochet fermant",
	"the handler or the name is missing":          "il manque le gestionnaire ou le nom",
	`"%s" is not an address such as %s`:           "« %s » n'est pas une adresse comme %s",
	`"%s" is not a regular expression`:            "« %s » n'est pas une expression régulière",
	`"%s" is not an attribute such as %s`:         "« %s » n'est pas un attribut comme %s",
	`"%s" must be %s`:                             "« %s » doit être %s",
	"another section already measures %s":         "une autre section mesure déjà %s",
	"the timeout ends the check after %s":         "le délai met fin à la vérification après %s",
	"only log takes within; the others take for":  "seul log accepte within ; les autres acceptent for",
	`%s does not know "%s"; write one of %s`:      "%s ne connaît pas « %s » ; choisissez parmi %s",
	"%s does not fit into a metric such as %s":    "%s n'a pas sa place dans une métrique comme %s",
	`the line begins with "%s" instead of Check`:  "la ligne commence par « %s » au lieu de Check",
	"without THAT, every belongs in the header":   "sans THAT, every se place dans l'en-tête",
	"the name %s needs double quotes around it":   "le nom %s doit être entre guillemets droits",
	`"clear %s" needs a number on the other side of the threshold`: "« clear %s » attend un nombre de " +
		"l'autre côté du seuil",
	`"%s" needs one of %s with blanks around it, then a value`: "« %s » attend un opérateur parmi %s " +
		"entouré d'espaces, puis une valeur",
	"THAT is missing between the source and what is measured": "il manque THAT entre la source et ce " +
		"qui est mesuré",
	"%s measures no number; write EVENT instead of VALUE": "%s ne mesure aucun nombre ; écrivez " +
		"EVENT au lieu de VALUE",
	`VALUE only measures; remove "%s", or write EVENT`: "VALUE ne fait que mesurer ; retirez « " +
		"%s » ou écrivez EVENT",
	`"%s" is not a number such as 80 or 1.5, without unit or comment`: "« %s » n'est pas un nombre tel que 80 " +
		"ou 1.5, sans unité ni commentaire",

	// Services.
	"write tcp, tcp PORT, http PATH, exec COMMAND or none": "écrivez tcp, tcp PORT, " +
		"http CHEMIN, exec COMMANDE ou none",

	"a port is a number from 1 to 65535, or a variable such as $port": "un port est un nombre entre 1 et 65535, " +
		"ou une variable comme $port",
	"write only the path, such as http /health; the request goes to the exported port": "écrivez seulement le " +
		"chemin, comme http /health ; la requête est envoyée au port exporté",
	"write a command after exec":                "écrivez une commande après exec",
	"write a command, or one of the signals %s": "écrivez une commande, ou l'un des signaux %s",
	"write the signal alone; a comment needs a line of its own": "écrivez le signal seul ; " +
		"un commentaire doit avoir sa propre ligne",
	"%s is not the name of a Debian package, such as redis-server": "%s n'est pas un nom de paquet Debian, " +
		"comme redis-server",
	"write the name of an account in lower case, such as www-data": "écrivez le nom d'un compte en minuscules, " +
		"comme www-data",
	"%s is not a pattern such as *.css or static/":     "%s n'est pas un motif comme *.css ou static/",
	"%s is not a path inside the folder of the recipe": "%s n'est pas un chemin dans le dossier de la recette",
	"it is another name of %s, which is ignored then; keep one of them": "c'est un autre nom de %s, qui est alors " +
		"ignoré ; n'en gardez qu'un",
	"it must contain IPv4 addresses or networks such as 203.0.113.0/24, not %s": "il faut des adresses ou des " +
		"réseaux IPv4 comme 203.0.113.0/24, pas %s",
	"it must follow the path of a machine, as in embedded.host./db": "il faut le chemin d'une machine, comme dans " +
		"embedded.host./db",
	"it must be an IP address or a host name": "il faut une adresse IP ou un nom d'hôte",
	"it must be at most 4095, the limit of Azure for a system disk": "Azure limite la taille d'un disque " +
		"système à 4095 Go",
	"write a folder or a name without **: both match at any depth": "écrivez un dossier ou un nom sans ** : " +
		"ils s'appliquent à toute profondeur",

	"a job has no service; write its command into scripts/start.sh, or remove job": "une tâche n'a pas de service ; " +
		"écrivez sa commande dans scripts/start.sh, ou supprimez job",
	"only the installer script runs services, and this one is %s": "seul l'installateur script " +
		"exécute des services, or celui-ci est %s",
	"the shell does not get this backslash; write \\\\ for one": "le shell ne reçoit pas cette " +
		"barre oblique inverse ; écrivez \\\\ pour en obtenir une",
	"Make it a service: move it to run in recipe.properties": "En faire un service : la déplacer vers run dans " +
		"recipe.properties",
	"Make it a service: rename it to run.sh":  "En faire un service : le renommer en run.sh",
	"the key run takes its place":             "la clé run le remplace",
	"a shell cannot read it: %s":              "un shell ne peut pas la lire : %s",
	"Keep it in the foreground":               "Le garder au premier plan",
	"Make it a comment":                       "En faire un commentaire",
	"the recipe has no file %s":               "la recette n'a pas de fichier %s",
	"the section %s is not closed":            "la section %s n'est pas fermée",
	"the tag is not closed with %s":           "la balise n'est pas fermée par %s",
	"the tag has no name":                     "la balise n'a pas de nom",
	"write two delimiters, as in %s":          "écrivez deux délimiteurs, comme dans %s",
	"%s is not the section that is open here": "%s n'est pas la section ouverte ici",

	// Clusters.
	"write the name of a component":              "écrivez le nom d'un composant",
	"the instance exports no value for %s":       "l'instance n'exporte aucune valeur pour %s",
	"it needs the key %s":                        "il lui faut la clé %s",
	"there is no component %s":                   "il n'y a pas de composant %s",
	"%s has no instances with quorum = majority": "%s n'a pas d'instances avec quorum = majority",

	// Values of properties files.
	"%s is a percentage, from 0 to 100":   "%s est un pourcentage, de 0 à 100",
	"%s is from 0 to %s":                  "%s va de 0 à %s",
	"%s is 0 or 1":                        "%s vaut 0 ou 1",
	"%s is never negative":                "%s n'est jamais négatif",
	"Move the comment above the line":     "Placer le commentaire au-dessus de la ligne",
	"Remove the quotes":                   "Supprimer les guillemets",
	"write one of %s":                     "écrivez l'une de ces valeurs : %s",
	"write true or false":                 "écrivez true ou false",
	"it cannot be negative":               "la valeur ne peut pas être négative",
	"write a whole number":                "écrivez un nombre entier",
	"write a whole number of at least %s": "écrivez un nombre entier d'au moins %s",
	"write a whole number from %s to %s":  "écrivez un nombre entier entre %s et %s",
	"the shortest duration is %s":         "la durée minimale est %s",
	"the longest duration is %s":          "la durée maximale est %s",
	"write the date as 2026-12-31":        "écrivez la date sous la forme 2026-12-31",
	"separate the items with commas":      "séparez les éléments par des virgules",
	"remove the quotes":                   "supprimez les guillemets",
	"a comment needs a line of its own":   "un commentaire doit être seul sur sa ligne",
	"write decimals with a point, and thousands without a separator": "écrivez les décimales avec un point, " +
		"et les milliers sans séparateur",
	"each number needs a unit: ms, s, m, h, d or w": "chaque nombre doit avoir une unité : ms, s, m, h, d ou w",
	"write the number alone, without a unit":        "écrivez le nombre seul, sans unité",
	"write a duration such as 90m, 8h or 14d":       "écrivez une durée comme 90m, 8h ou 14d",
	"write a number such as 20 or 0.5":              "écrivez un nombre comme 20 ou 0.5",
	"M can mean minutes or months: write min, or a number of days": "M peut désigner des minutes " +
		"ou des mois : écrivez min, ou un nombre de jours",
	"write only the name or the address of the host": "écrivez seulement le nom " +
		"ou l'adresse de l'hôte",
	"write HOST:PORT, without a protocol": "écrivez HÔTE:PORT, sans protocole",
	"a port is a number from 1 to 65535":  "un port est un nombre entre 1 et 65535",
	"write ssh://USER@HOST or ssh://USER@HOST:PORT without a password, or local for this host": "" +
		"écrivez ssh://UTILISATEUR@HÔTE ou ssh://UTILISATEUR@HÔTE:PORT sans mot de passe, ou local pour cet hôte",
	"%s is not an e-mail address such as ops@example.org": "" +
		"%s n'est pas une adresse e-mail comme ops@example.org",
	"write a URL that begins with https:// or http://": "écrivez une URL en https:// ou http://",
	"name a file of .roboconf/targets, without .properties": "" +
		"nommez un fichier de .roboconf/targets, sans .properties",
	"the nearest name is %s": "le nom le plus proche est %s",
	"there are %s":           "il existe %s",

	"and %s more; roboconf check shows them": "et %s de plus ; roboconf check les affiche",

	"the file %s does not exist": "le fichier %s n'existe pas",

	"it has no effect, because the environment is protected": "elle est sans effet, car l'environnement est protégé",

	"it needs the line one-server = true": "elle nécessite la ligne one-server = true",
	"it has no effect in a cluster, whose target says where certificates come from: %s": "" +
		"elle est sans effet dans un cluster, dont la cible indique d'où viennent les certificats : %s",
	"it has no effect in a cluster, whose target lists the published ports: %s": "" +
		"elle est sans effet dans un cluster, dont la cible énumère les ports publiés : %s",
	"in a cluster, it needs a line such as domain = shop.example.org": "" +
		"dans un cluster, elle nécessite une ligne telle que domain = shop.example.org",
	"one server runs its manager itself; delete this line": "" +
		"un serveur unique héberge son gestionnaire ; supprimez cette ligne",
	"one server always gets a copy of the mounted files; delete this line": "" +
		"un serveur unique reçoit toujours une copie des fichiers montés ; supprimez cette ligne",
	"one server has one target for all machines; delete this line": "" +
		"un serveur unique a une seule cible pour toutes les machines ; supprimez cette ligne",
	"one server is a host with SSH or a machine of a cloud, and this target has the handler %s": "" +
		"un serveur unique est un hôte SSH ou une machine d'un cloud, et cette cible a handler = %s",
	"it has several hosts; keep one in embedded.ip, or delete the line one-server": "" +
		"elle a plusieurs hôtes ; gardez-en un dans embedded.ip, ou supprimez la ligne one-server",
	"it has connect = join, but one server is reached by SSH; write connect = ssh": "" +
		"elle a connect = join, mais un serveur unique est joint par SSH ; écrivez connect = ssh",
	"its machines would be processes of the host of the manager; use hosts or a container engine": "" +
		"ses machines seraient des processus de l'hôte du gestionnaire ; utilisez des hôtes ou un moteur de conteneurs",
	"several targets are only possible with hosts or clouds, and with containers beside those": "" +
		"plusieurs cibles ne sont possibles qu'avec des hôtes ou des clouds, et avec des conteneurs à côté de ceux-ci",
	"with this handler, it belongs in the target.properties of a component": "" +
		"avec ce gestionnaire, sa place est dans le target.properties d'un composant",

	// Values, paths and ids that are not read as they are meant.
	"the semicolon is part of it; remove it, or write \\; if it is meant": "" +
		"le point-virgule en fait partie ; supprimez-le, ou placez une barre oblique inverse devant s'il est voulu",
	"the comment is part of it; put it on a line that starts with #, or write \\/ if it is meant": "" +
		"le commentaire en fait partie ; placez-le sur une ligne qui commence par #, ou écrivez \\/ s'il est voulu",
	"a backslash starts an escape sequence; write \\\\ for a backslash, \\u0009 for a tab, \\u000a for a line break": "" +
		"une barre oblique inverse commence une séquence d'échappement ; écrivez \\\\ pour la barre, " +
		"\\u0009 pour une tabulation, \\u000a pour un saut de ligne",
	"single quotes are part of it; use double quotes": "" +
		"les apostrophes en font partie ; utilisez des guillemets doubles",
	"the comment is part of it; start comments with #, or put the value in double quotes if it is meant": "" +
		"le commentaire en fait partie ; commencez les commentaires par #, ou mettez la valeur entre guillemets doubles s'il est voulu",
	"it is ignored, because ip is always the address of the machine; use a variable with another name": "" +
		"elle est ignorée, car ip est toujours l'adresse de la machine ; utilisez une variable d'un autre nom",
	"Remove the semicolon":   "Supprimer le point-virgule",
	"Double the backslashes": "Doubler les barres obliques inverses",
	"write the path alone, or after \"Delete if exists\" or \"Notify if not exists\"": "" +
		"écrivez le chemin seul, ou après « Delete if exists » ou « Notify if not exists »",
	"remove the semicolon": "supprimez le point-virgule",
	"wildcards, ~ and variables of a shell are not replaced": "" +
		"les jokers, ~ et les variables d'un shell ne sont pas remplacés",
	"use up to 64 letters without accents, digits, dots, dashes or underscores; start with a letter or a digit": "" +
		"utilisez au plus 64 lettres sans accent, chiffres, points, tirets ou tirets bas ; commencez par une lettre ou un chiffre",
	"remove the dot at its end":                                  "supprimez le point final",
	"a target of another machine has it too; change one of them": "la cible d'une autre machine le porte aussi ; changez-en un",

	// Lines of the profile.
	`a line is: what, operation, duration, as in "Tomcat start 20s..30s"`: "" +
		"une ligne contient : sujet, opération, durée, comme dans « Tomcat start 20s..30s »",
	"the network has only a latency": "" +
		"le réseau n'a qu'une latence (latency)",
	"the acts of a machine are %s": "" +
		"les actions d'une machine sont %s",
	"the longer duration comes last": "" +
		"la durée la plus longue vient en dernier",
	"this quote is not closed": "ce guillemet n'est pas fermé",
	"%s is not a number from 1 to %s": "" +
		"%s n'est pas un nombre entre 1 et %s",
	"%s is not a rate: write 0%% to 100%%, with a decimal point": "" +
		"%s n'est pas un taux : écrivez de 0%% à 100%%, avec un point décimal",
	"%s is not an operation: write initialize, deploy, start, update, stop, undeploy or *": "" +
		"%s n'est pas une opération : écrivez initialize, deploy, start, update, stop, undeploy ou *",
	"%s is not a duration: write 300ms, 2s, 1m30s or a range like 1s..4s, up to 24h": "" +
		"%s n'est pas une durée : écrivez 300ms, 2s, 1m30s ou un intervalle comme 1s..4s, jusqu'à 24h",
	"after the duration, write fails 10%%, fails first 2, exit 3, or the message of the failure in quotes": "" +
		"après la durée, écrivez fails 10%%, fails first 2, exit 3, ou le message de l'échec entre guillemets",

	// All others.
	"%s has no value":                              "%s n'a pas de valeur",
	"%s is %s":                                     "%s vaut %s",
	"%s is declared here":                          "%s est déclaré ici",
	"%s is already exported":                       "%s est déjà exportée",
	"%s is not imported here":                      "%s n'est pas importé ici",
	"%s is random":                                 "%s est aléatoire",
	"%s runs on %s":                                "%s tourne sur %s",
	"%s waits for %s":                              "%s attend %s",
	"Add %s":                                       "Ajouter %s",
	"Add an instance of %s":                        "Ajouter une instance du composant %s",
	"Add an instance of %s to %s":                  "Ajouter une instance du composant %s à %s",
	"Add the bracket":                              "Ajouter l'accolade",
	"Add the brackets":                             "Ajouter les accolades",
	"Add the parameter %s":                         "Ajouter le paramètre %s",
	"Add the semicolon":                            "Ajouter le point-virgule",
	"Add the slash":                                "Ajouter la barre oblique",
	"Call it %s":                                   "L'appeler %s",
	"Call the rule %s":                             "Nommer la règle %s",
	"Close the block":                              "Fermer le bloc",
	"Close the block before this one":              "Fermer le bloc qui précède",
	"Convert the file to the current syntax":       "Convertir le fichier à la syntaxe actuelle",
	"Convert the project to the current syntax":    "Convertir le projet à la syntaxe actuelle",
	"Create %s":                                    "Créer %s",
	"Create the command %s":                        "Créer la commande %s",
	"Create the recipe folder of %s":               "Créer le dossier de recette du composant %s",
	"Create the recipe of %s":                      "Créer la recette du composant %s",
	"Fix all findings of this kind in the file":    "Corriger tous les constats de ce genre dans le fichier",
	"Fix all findings of this kind in the project": "Corriger tous les constats de ce genre dans le projet",
	"Declare it here as well":                      "Le déclarer ici aussi",
	"Declare the component %s":                     "Déclarer le composant %s",
	"Declare the facet %s":                         "Déclarer la facette %s",
	"Export %s from %s":                            "Exporter %s depuis %s",
	"Export nothing":                               "Ne rien exporter",
	"Extend only %s":                               "N'étendre que %s",
	"Extend nothing":                               "Ne rien étendre",
	"Extract the facet %s":                         "Extraire la facette %s",
	"Give %s to %s":                                "Donner %s à %s",
	"Use the same line end everywhere":             "Utiliser la même fin de ligne partout",
	"Give it a default":                            "Lui donner une valeur par défaut",
	"Give it to %s":                                "La donner à %s",
	"Import %s":                                    "Importer %s",
	"Share the calls among the replicas of %s":     "Répartir les appels entre les réplicas de %s",
	"Import each variable by its name":             "Importer chaque variable par son nom",
	"Import every variable":                        "Importer toutes les variables",
	"Import it from %s":                            "L'importer depuis %s",
	"Import the variables of %s":                   "Importer les variables du composant %s",
	"Keep %s":                                      "Garder %s",
	"Let %s run on %s":                             "Faire tourner %s sur %s",
	"Let it run on %s":                             "Le faire tourner sur %s",
	"Use a random port":                            "Utiliser un port aléatoire",
	"Make it a machine":                            "En faire une machine",
	"Make it a root":                               "En faire une racine",
	"Make it the entry file of the instances":      "En faire le fichier d'entrée des instances",
	"Make the line a comment":                      "Mettre la ligne en commentaire",
	"Make the rest of the line a comment":          "Mettre le reste de la ligne en commentaire",
	"Mark the import of %s optional":               "Rendre l'import %s optionnel",
	"Mark the import optional":                     "Rendre l'import optionnel",
	"Move %s to %s":                                "Déplacer %s vers %s",
	"Move %s to the new file %s":                   "Déplacer %s vers le nouveau fichier %s",
	"Move it to %s":                                "Le déplacer vers %s",
	"Move the instances to %s":                     "Déplacer les instances vers %s",
	"Move the text to the next line":               "Mettre le texte à la ligne suivante",
	"Puppet says: %s":                              "Puppet dit : %s",
	"Merge both lists":                             "Fusionner les deux listes",
	"Put it on a new instance of %s":               "La mettre sur une nouvelle instance du composant %s",
	"Remove %s":                                    "Supprimer %s",
	"Remove %s from the children":                  "Retirer %s des enfants",
	"Stop extending %s":                            "Ne plus étendre %s",
	"Remove it":                                    "Supprimer",
	"Remove it from the children":                  "Le retirer des enfants",
	"Remove random[port]":                          "Supprimer random[port]",
	"Remove the blank":                             "Supprimer l'espace",
	"Remove the blanks":                            "Supprimer les espaces",
	"Remove the bracket":                           "Supprimer l'accolade",
	"Save it as UTF-8":                             "L'enregistrer en UTF-8",
	"Write blanks and quotes as plain characters":  "Écrire les espaces et les guillemets en caractères ordinaires",
	"Remove the byte-order mark":                   "Supprimer la marque d'ordre des octets",
	"Remove the carriage returns":                  "Supprimer les retours chariot",
	"Remove the comma":                             "Supprimer la virgule",
	"Remove the count":                             "Supprimer le nombre",
	"Remove the unused declaration":                "Supprimer la déclaration inutilisée",
	"Remove the default":                           "Supprimer la valeur par défaut",
	"Remove the export":                            "Supprimer l'export",
	"Remove the extra bracket":                     "Supprimer l'accolade en trop",
	"Remove the facet":                             "Supprimer la facette",
	"Remove the icon":                              "Supprimer l'icône",
	"Remove the import":                            "Supprimer l'import",
	"Remove the unused import":                     "Supprimer l'import inutilisé",
	"Remove the instance":                          "Supprimer l'instance",
	"Remove the key":                               "Supprimer la clé",
	"Remove the line":                              "Supprimer la ligne",
	"Remove the property":                          "Supprimer la propriété",
	"Remove the repetition":                        "Supprimer la répétition",
	"Remove the rest of the line":                  "Supprimer le reste de la ligne",
	"Remove the text":                              "Supprimer le texte",
	"Remove the variable":                          "Supprimer la variable",
	"Remove the words before the property":         "Supprimer les mots avant la propriété",
	"Remove this declaration":                      "Supprimer cette déclaration",
	"Remove the count, to keep one instance":       "Supprimer count, pour garder une seule instance",
	"Remove this instance":                         "Supprimer cette instance",
	"Remove this line":                             "Supprimer cette ligne",
	"Remove the empty items of the list":           "Supprimer les éléments vides de la liste",
	"Rename %s to %s everywhere":                   "Renommer partout %s en %s",
	"Rename it to %s":                              "Renommer en %s",
	"Rename the folder to %s":                      "Renommer le dossier en %s",
	"Replace %s by %s":                             "Remplacer %s par %s",
	"Replace it by %s":                             "Remplacer par %s",
	"Replace the dots by underscores":              "Remplacer les points par des tirets bas",
	"Set %s on this instance":                      "Définir %s sur cette instance",
	"Set %s to %s":                                 "Mettre %s à %s",
	"Set %s to %s here":                            "Mettre %s à %s ici",
	"Set %s to %s on this instance":                "Mettre %s à %s sur cette instance",
	"Set the installer in the components":          "Mettre l'installateur dans les composants",
	"Set the installer to %s":                      "Mettre l'installateur à %s",
	"Stop exporting it":                            "Ne plus l'exporter",
	"Use port %s":                                  "Utiliser le port %s",
	`the copies have it in the middle: "%s"`:       "les copies l'ont au milieu : « %s »",
	"this one listens on it too":                   "celle-ci y écoute aussi",
	"to publish a value, export it: %s":            "pour publier une valeur, exportez-la : %s",
	"set the image of a container in the target.properties of its machine": "" +
		"définissez l'image d'un conteneur dans le fichier target.properties de sa machine",
	"the installer of a component selects what runs its recipes": "" +
		"l'installateur d'un composant détermine ce qui exécute ses recettes",
	"to wait for another component, import its variables: %s": "pour attendre un autre composant, importez ses variables : %s",
	"recipes get exported and imported variables as environment variables": "" +
		"les recettes reçoivent les variables exportées et importées comme variables d'environnement",
	"a component is started by the script scripts/start of its recipe": "" +
		"un composant est démarré par le script scripts/start de sa recette",
	"Write a semicolon instead of the comma":          "Écrire un point-virgule au lieu de la virgule",
	"Write the list on one line":                      "Écrire la liste sur une ligne",
	"Write %s":                                        "Écrire %s",
	"Write the full names: %s":                        "Écrire les noms complets : %s",
	"Write channels":                                  "Écrire « channels »",
	"Write instance of":                               "Écrire « instance of »",
	"Write it as a property":                          "L'écrire comme une propriété",
	"Write one space":                                 "Écrire un seul espace",
	"Write random[port]":                              "Écrire random[port]",
	"Write target":                                    "Écrire « target »",
	"Write the label as a comment above the block":    "Mettre le libellé en commentaire au-dessus du bloc",
	"Write the names of commands":                     "Écrire les noms des commandes",
	"a module":                                        "un module",
	"a step of the cycle":                             "une étape du cycle",
	"a type of that name":                             "un type de ce nom",
	"already allows it":                               "le permet déjà",
	"also declared here":                              "également déclaré ici",
	"also raised here":                                "également déclenché ici",
	"copied by this count":                            "copié par ce nombre",
	"could be used":                                   "pourrait être utilisé",
	"could also be the entry file":                    "pourrait aussi être le fichier d'entrée",
	"could contain it, but cannot be deployed either": "pourrait le contenir, mais ne peut pas être déployé non plus",
	"declared here":                                   "déclaré ici",
	"declared here without a value":                   "déclaré ici sans valeur",
	"defined here":                                    "défini ici",
	"did you mean %s or %s?":                          "vouliez-vous dire %s ou %s ?",
	"did you mean %s, %s or %s?":                      "vouliez-vous dire %s, %s ou %s ?",
	"did you mean %s?":                                "vouliez-vous dire %s ?",
	"extends it":                                      "l'étend",
	"first defined here":                              "d'abord défini ici",
	"first used here":                                 "d'abord utilisé ici",
	"first set here":                                  "d'abord défini ici",
	"already has it":                                  "l'a déjà",
	"here":                                            "ici",
	"already imported":                                "déjà importé",
	"%s is only for %s":                               "%s est réservée à %s",
	"imported here":                                   "importé ici",
	"already imported here":                           "déjà importé ici",
	"also imported here":                              "importé ici aussi",
	"inside this one":                                 "dans celle-ci",
	"it exports %s":                                   "il exporte %s",
	"it has this value here":                          "elle a cette valeur ici",
	"it imports this":                                 "il importe ceci",
	"its installer":                                   "son installateur",
	"known names: %s":                                 "noms connus : %s",
	"with set -u, the script fails here":              "avec set -u, le script échoue ici",
	"named here":                                      "nommé ici",
	"no component has this facet":                     "aucun composant n'a cette facette",
	"set here":                                        "défini ici",
	"the class":                                       "la classe",
	"used here":                                       "utilisé ici",
	"the other rule":                                  "l'autre règle",
	"the other threshold":                             "l'autre seuil",
	"the first rule is here":                          "la première règle est ici",
	"the other file":                                  "l'autre fichier",
	"the same name is declared here":                  "le même nom est déclaré ici",
	"this is not a valid escape sequence":             "ce n'est pas une séquence d'échappement valide",
	"this one is used":                                "celui-ci est utilisé",
	"this one has the same path":                      "celle-ci a le même chemin",
	"this one has the same position":                  "celle-ci a la même position",
	"%s is not a second: they go from 0 to 59":        "%s n'est pas une seconde : elles vont de 0 à 59",
	"%s is not a minute: they go from 0 to 59":        "%s n'est pas une minute : elles vont de 0 à 59",
	"%s is not an hour: they go from 0 to 23":         "%s n'est pas une heure : elles vont de 0 à 23",
	"%s is not a day of the month: they go from 1 to 31; L is the last one, 15W the working day next to the 15th": "" +
		"%s n'est pas un jour du mois : ils vont de 1 à 31 ; L est le dernier, 15W le jour ouvré le plus proche du 15",
	"%s is not a month: they go from 1 to 12, or from JAN to DEC": "" +
		"%s n'est pas un mois : ils vont de 1 à 12, ou de JAN à DEC",
	"%s is not a year: they go from 1970 to 2099": "" +
		"%s n'est pas une année : elles vont de 1970 à 2099",
	"%s is not a day of the week: they go from 1 (Sunday) to 7, or from SUN to SAT; 6L is the last Friday of a " +
		"month, 6#3 the third one": "" +
		"%s n'est pas un jour de la semaine : ils vont de 1 (dimanche) à 7, ou de SUN à SAT ; 6L est le dernier " +
		"vendredi d'un mois, 6#3 le troisième",
	"%s is not a day of the week: they go from 0 (Sunday) to 6, or from SUN to SAT; 5L is the last Friday of a " +
		"month, 5#3 the third one": "" +
		"%s n'est pas un jour de la semaine : ils vont de 0 (dimanche) à 6, ou de SUN à SAT ; 5L est le dernier " +
		"vendredi d'un mois, 5#3 le troisième",
	"%s is not a time zone; their names look like Europe/Paris": "" +
		"%s n'est pas un fuseau horaire ; leurs noms ressemblent à Europe/Paris",
	"an expression has 6 or 7 fields, or 5 without seconds; this one has %s": "" +
		"une expression a 6 ou 7 champs, ou 5 sans les secondes ; celle-ci en a %s",
	"only one of the two days can be ?": "" +
		"un seul des deux jours peut être « ? »",
	"the day of the month or the day of the week must be ?, because the other one decides": "" +
		"le jour du mois ou le jour de la semaine doit être « ? », car c'est l'autre qui décide",
	"no selected month has a day %s": "" +
		"aucun des mois choisis n'a de jour %s",

	// Rules of the handlers of targets.
	"it is multipart, which needs a file in %s":               "multipart nécessite un fichier dans %s",
	"it must be an address such as %s":                        "écrivez une adresse comme %s",
	"it has labels without ] after %s":                        "il manque ] après les étiquettes de %s",
	"it names %s twice":                                       "%s y figure deux fois",
	"it has the port %s, which is no number from 1 to 65535":  "le port %s n'est pas un nombre entre 1 et 65535",
	"it has %s, which is no host":                             "%s n'est pas un hôte",
	"it has an empty account before @":                        "il manque le compte avant @",
	"it cannot be set with a text":                            "cette option ne peut pas être définie par un texte",
	"it is not an option of a container":                      "ce n'est pas une option de conteneur",
	"it must be %s such as %s, not %s":                        "écrivez %s, par exemple %s, et non %s",
	"it must be true or false, not %s":                        "écrivez true ou false, et non %s",
	"it must be an integer such as 512m, not %s":              "écrivez un entier comme 512m, et non %s",
	"it must contain addresses such as 9.9.9.9, not %s":       "écrivez des adresses comme 9.9.9.9, et non %s",
	"it fits no host of %s":                                   "aucun hôte de %s n'a toutes ces étiquettes",
	"it must start with unix://, tcp:// or ssh://":            "elle doit commencer par unix://, tcp:// ou ssh://",
	"it is not a valid environment variable":                  "ce n'est pas une variable d'environnement valide",
	"it is required, unless %s names a profile":               "cette clé est obligatoire, sauf si %s désigne un profil",
	"it is %s, which the volume %s has":                       "%s est déjà le périphérique du volume %s",
	"it must differ from the one of the volume %s":            "elle doit être différente de celle du volume %s",
	"it is required without %s":                               "cette clé est obligatoire sans %s",
	"it needs %s, the pool of the addresses":                  "il faut aussi %s, le pool d'adresses",
	"it is the name of two volumes: %s":                       "deux volumes ont le nom %s",
	"it is the device of two volumes: %s":                     "deux volumes ont le périphérique %s",
	"it is needed to log in to the registry":                  "cette clé est nécessaire pour s'authentifier auprès du registre",
	"it must contain %s to keep volumes apart":                "ajoutez %s pour séparer les volumes",
	"it must be a multiple of 4":                              "écrivez un multiple de 4",
	"it must not be %s, which Azure reserves":                 "%s est réservé par Azure",
	"it must be a number of GB from 1 to 32767, not %s":       "écrivez un nombre de Go entre 1 et 32767, et non %s",
	"it must be a size from 32m, such as 512m or 2Gi, not %s": "écrivez au moins 32m, comme 512m ou 2Gi, et non %s",
	"labels that begin with rbc. are reserved":                "les étiquettes commençant par rbc. sont réservées",
	"the driver local needs it to share files":                "le pilote local en a besoin pour partager des fichiers",
	"it has two volumes with the name %s":                     "deux volumes ont le nom %s",
	"it must name a file in the folder of the application":    "indiquez un fichier du dossier de l'application",
	"it is set for machines without cloud-init, but %s needs cloud-init": "" +
		"ce réglage vaut pour des machines sans cloud-init, or %s nécessite cloud-init",
	"it cannot be image with connect = ssh: the manager copies its agent": "" +
		"image est impossible avec connect = ssh : le gestionnaire copie son agent",
	"it is properties, so a machine runs nothing: it can neither use %s nor download its agent": "" +
		"avec properties, une machine n'exécute rien : elle ne peut ni utiliser %s ni télécharger son agent",
	"it has %s where a comma is expected": "une virgule est attendue à la place de %s",
	"it must be NAME=VALUE, separated by commas, not %s": "" +
		"écrivez des paires NOM=VALEUR séparées par des virgules, et non %s",
	"it must be no, always, unless-stopped or on-failure[:TIMES], not %s": "" +
		"écrivez no, always, unless-stopped ou on-failure[:NOMBRE], et non %s",
	"it must be true: agents that are started by hand are not supported": "" +
		"écrivez true : les agents démarrés à la main ne sont pas pris en charge",
	"it must be a fingerprint as ssh-keygen -l prints it: SHA256:…, or 16 pairs of digits": "" +
		"écrivez une empreinte telle que l'affiche ssh-keygen -l : SHA256:…, ou 16 paires de chiffres",
	"it must contain names of Debian packages such as python3, not %s": "" +
		"écrivez des noms de paquets Debian comme python3, et non %s",
	"it is required, unless %s names the region": "cette clé est obligatoire, sauf si %s indique la région",
	"it is required, because the address of the service does not name the region": "" +
		"cette clé est obligatoire, car l'adresse du service n'indique pas la région",
	"it must contain names of at most 32 letters, digits, - and _, not %s": "" +
		"écrivez des noms d'au plus 32 lettres, chiffres, - et _, et non %s",
	"it is required, unless %s says where the account comes from": "" +
		"cette clé est obligatoire, sauf si %s indique d'où vient le compte",
	"it can only be false with %s: a network made for the application has no other way out": "" +
		"false nécessite %s : un réseau créé pour l'application n'a pas d'autre accès vers l'extérieur",
	"it must be the id of an image, or publisher:offer:sku:version, not %s": "" +
		"écrivez l'identifiant d'une image ou publisher:offer:sku:version, et non %s",
	"it was for the classic API, which Azure has withdrawn; use %s": "" +
		"cette clé servait à l'API classique, qu'Azure a retirée ; utilisez %s",
	"it names a file that cloud-init ignores; start that with #cloud-config or #!/bin/sh": "" +
		"cloud-init ignore ce fichier ; commencez-le par #cloud-config ou #!/bin/sh",
	"a file can have at most %s lines besides its comments": "" +
		"un fichier contient au plus %s lignes en plus des commentaires",
	"a line starts with at least, at most, never, roll, surge, canary, watch or blue-green": "" +
		"une ligne commence par at least, at most, never, roll, surge, canary, watch ou blue-green",
	`expected "%s" or the end of the line`: "" +
		"il faut « %s » ou la fin de la ligne",
	"expected the end of the line": "la ligne doit finir ici",
	`expected "%s" or "%s"`:        "il faut « %s » ou « %s »",
	`expected "%s"`:                "il faut « %s »",
	`Write "%s"`:                   "Écrire « %s »",
	"expected the name of a component or a facet": "" +
		"il faut le nom d'un composant ou d'une facette",
	`"old" and "new" can only follow "never", "with" or "without"`: "" +
		"« old » et « new » ne peuvent suivre que « never », « with » ou « without »",
	"expected a whole number or a percentage, such as 2 or 25%%": "" +
		"il faut un nombre entier ou un pourcentage, comme 2 ou 25%%",
	"the percentage must be from %s to %s": "" +
		"le pourcentage doit être compris entre %s et %s",
	"the number must be from %s to %s": "" +
		"le nombre doit être compris entre %s et %s",
	"a canary can have at most %s stages": "un canari compte au plus %s paliers",
	"stages must rise, but %s comes after %s": "" +
		"les paliers doivent être croissants, mais %s vient après %s",
	"expected a duration with a unit, such as 30s or 2m": "" +
		"il faut une durée avec son unité, comme 30s ou 2m",
	"the duration must be from 1 second to 7 days": "" +
		"la durée doit être comprise entre 1 seconde et 7 jours",
	"expected the event of a probe":      "il faut l'événement d'une sonde",
	"each event needs a line of its own": "il faut une ligne par événement",
	"it must be %s or %s":                "il doit s'appeler %s ou %s",
	"there is no environment %s":         "il n'y a pas d'environnement %s",
	"the other line":                     "l'autre ligne",
	`an instance would exclude itself; write "never old %s with new %s" or "at most 1 %s"`: "" +
		"une instance s'exclurait elle-même ; écrivez « never old %s with new %s » ou « at most 1 %s »",
	"the first %s would have to serve before it starts": "" +
		"le premier %s devrait être en service avant de démarrer",
	"more instances must serve than may run": "le minimum dépasse le maximum",
	"%s could never run":                     "%s ne pourrait jamais tourner",
	"this strategy runs old and new %s side by side": "" +
		"cette stratégie fait coexister l'ancienne et la nouvelle version de %s",
	"both say how %s is upgraded":  "les deux indiquent comment mettre à jour %s",
	"they declare %s %s":           "ils déclarent %s %s",
	"they declare %s %s and %s %s": "ils déclarent %s %s et %s %s",
	"a job runs once, before its importers are upgraded": "" +
		"une tâche s'exécute une fois, avant la mise à jour de ses importateurs",
	"a rollout upgrades the software on machines, not the machines": "" +
		"un déploiement progressif met à jour les logiciels, pas les machines",
}
