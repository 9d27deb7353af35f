package detect

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Variable is a variable that the code reads from its environment.
type Variable struct {
	Name string
	At   Place
	// Required is set if the code fails without a value.
	Required bool
	// Secret is set if the name suggests a secret.
	Secret bool

	// inlined is set if the build writes the value into its result, so that the running program ignores the variable.
	inlined bool
	// hasDefault is set if each read has a text to use in place of a missing value.
	hasDefault bool
}

// Requires records a variable without which a library refuses to start the program.
func (p *Project) Requires(name string, at Place) {
	p.requiredVariables = append(p.requiredVariables, Variable{Name: name, At: at, Required: true})
}

// readForm is a way to read a variable.
type readForm struct {
	// suffixes are the endings of the files that may have the form.
	suffixes string
	// hint is a text that those files contain. It saves running the pattern.
	hint string
	// pattern has the name as its first group, and what follows the name as its second.
	pattern *regexp.Regexp
	// required matches the second group if the code fails without a value. It is nil if that is never known.
	required *regexp.Regexp
	inlined  bool
}

const (
	scriptSuffixes = ".js .mjs .cjs .ts .mts .cts .jsx .tsx .vue .svelte .astro"
	upperName      = `([A-Z][A-Z0-9_]+)`
	quotedName     = `["']` + upperName + `["']`
)

var (
	always = regexp.MustCompile(``)
	// noDefault matches the end of a call that has no further argument but a type.
	noDefault = regexp.MustCompile(`^\s*(,\s*cast=\w+\s*)?\)`)
	// plainSchema matches a rule on one line that has only the checks which demand a value.
	plainSchema = regexp.MustCompile(
		`^(z(\.coerce)?(\.(string|number|url|email|min|max|int|positive|trim|nonempty|startsWith|length|enum)` +
			`\([^()]*\))+,|(str|num|url|email|host|port|bool)\(\),?|Joi\..*\.required\(\).*)\s*$`)
	// dereferenced matches a method call on the value, which fails if there is none.
	dereferenced = regexp.MustCompile(`^\.(split|replace|trim|to[A-Z]\w+|startsWith|includes|lower|strip)\(`)
)

func form(suffixes, hint, pattern string, required *regexp.Regexp) readForm {
	return readForm{suffixes: suffixes, hint: hint, pattern: regexp.MustCompile(pattern), required: required}
}

// readForms lists the ways in which code reads variables.
var readForms = []readForm{
	form(scriptSuffixes, "process.env", `process\.env\.([A-Za-z_]\w*)(\.\w+\()?`, dereferenced),
	form(scriptSuffixes, "process.env", `process\.env\[`+quotedName+`()`, nil),
	// The name of a table in an SQL statement
	form(scriptSuffixes, "${process.env", `\b(?:FROM|INTO|UPDATE|TABLE|EXISTS) +\W{0,2}\$\{process\.env\.(\w+)\}()`, always),
	form(scriptSuffixes, "env.", `\benv\.`+upperName+`\b()`, nil),
	{scriptSuffixes, "import.meta.env", regexp.MustCompile(`import\.meta\.env\.` + upperName + `()`), nil, true},
	// zod, t3-env, envalid and Joi
	form(scriptSuffixes, "nv", `(?m)^[ \t]*`+upperName+`: *((?:z\b|Joi\.|(?:str|num|url|email|host|port|bool)\().*)`,
		plainSchema),
	// NestJS, and the helpers that projects write
	form(scriptSuffixes, "onfig", `\.get(?:<[^>\n]*>)?\(\s*`+quotedName+`()`, nil),
	form(scriptSuffixes, "getOrThrow", `\.getOrThrow(?:<[^>\n]*>)?\(\s*`+quotedName+`()`, always),
	form(scriptSuffixes+" .go .php .prisma", "nv", `[eE]nv\w*\(\s*`+quotedName+`()`, nil),

	form(".py", "environ", `environ\[`+quotedName+`\]([ \t]*=?=?)`, regexp.MustCompile(`^[ \t]*(==)?$`)),
	form(".py", "env", `(?:getenv|environ\.get)\(\s*`+quotedName+`(\)\.\w+\()?`,
		regexp.MustCompile(`^\)\.(split|lower|strip|replace)\(`)),
	// None can be neither joined to a text nor converted to a number.
	form(".py", "env", `(?:["'] *\+ *|\b(?:int|float)\()os\.(?:getenv|environ\.get)\(`+quotedName+`(\) *(?:or\b|if\b)?)`,
		regexp.MustCompile(`^\) *$`)),
	// This gives the text "None".
	form(".py", "env", `(?m)= *str\(os\.(?:getenv|environ\.get)\(`+quotedName+`\)\)()\s*$`, always),
	// django-environ, environs, python-decouple and Starlette
	form(".py", "", `\b(?:env(?:\.(?:str|int|bool|list|url))?|config)\(\s*`+quotedName+`(.*)`, noDefault),

	form(".go", "viper", `\.(?:Get\w*|BindEnv)\("`+upperName+`"()`, nil),
	form(".go", "`", `\b(?:env|envconfig|mapstructure):"`+upperName+`(.*)`,
		regexp.MustCompile(`^,(required|notEmpty)|required:"true"`)),

	form(".properties .yml .yaml .java .kt", "${", `\$\{`+upperName+`([:}])`, regexp.MustCompile(`\}`)),
	form(".java .kt", "getenv", `getenv\(`+quotedName+`()`, nil),

	form(".rb .yml", "ENV", `ENV\[`+quotedName+`()`, nil),
	form(".rb .yml", "ENV", `ENV\.fetch\(`+quotedName+`(.*)`, regexp.MustCompile(`^\)\s*($|[^\s{d])`)),
}

var (
	// namesInBraces matches const { A, B } = process.env, and the imports of SvelteKit.
	namesInBraces = regexp.MustCompile(
		`\{([^{}]+)\}\s*(?:=\s*(?:process|import\.meta)\.env\b[^.]|from\s*["']\$env/(static)/)`)
	// nameWithDefault matches a name that is followed by a text to use in its place.
	nameWithDefault = regexp.MustCompile("^\\w+(\\?\\.\\w+\\([^()]*\\))*\\s*(\\|\\||\\?\\?)\\s*[\"'`][^\"'`]")
	firstName       = regexp.MustCompile(`(?:^|,)\s*` + upperName + `\b`)

	// bundlerSettings matches the files whose variables a build writes into its result.
	bundlerSettings = regexp.MustCompile(`(^|/)(next|nuxt|vite|astro|webpack|rollup|tsup|vue|svelte)\.config\.`)
	inliningOption  = regexp.MustCompile(`\b(env|define|\w*[rR]untimeConfig)\s*:|(Define|Environment)Plugin|replace\(`)
	// springSettings matches the only YAML files whose ${NAME} the program reads.
	springSettings = regexp.MustCompile(`(^|/)(application|bootstrap)\.(ya?ml|properties)$|\.(java|kt)$`)
	// auxiliaryCode matches files that do not run when the program starts.
	auxiliaryCode = regexp.MustCompile(`(^|/)(scripts?|tools|bin|seeds?|seeders|commands|cypress)/|(^|/)seed`)
	pageFile      = regexp.MustCompile(`\.([jt]sx|vue|svelte|astro)$`)
	commentLine   = regexp.MustCompile(`(?m)^[ \t]*(#|//).*`)
)

// variableReads returns the variables that the program reads, sorted by name, each with its most demanding read.
func (p *Project) variableReads(d *Description) []Variable {
	all := slices.Clone(p.requiredVariables)
	for _, name := range p.implicitVariables {
		all = append(all, Variable{Name: name})
	}

	for _, file := range slices.Concat(p.codeFiles(), p.pageFiles()) {
		if d.contains(file) {
			all = append(all, readsIn(file, p.Code(file))...)
		}
	}

	slices.SortStableFunc(all, func(a, b Variable) int { return strings.Compare(a.Name, b.Name) })

	var merged []Variable
	for _, v := range all {
		if len(merged) == 0 || merged[len(merged)-1].Name != v.Name {
			v.Secret = isSecretName(v.Name)
			merged = append(merged, v)
			continue
		}

		known := &merged[len(merged)-1]
		known.inlined = known.inlined || v.inlined
		known.hasDefault = known.hasDefault && v.hasDefault
		if known.At.File == "" || (v.Required && !known.Required) {
			known.Required = v.Required
			known.At = v.At
		}
	}

	return merged
}

// readsIn returns each read of a variable in the text of a file.
func readsIn(file, text string) (reads []Variable) {
	text = commentLine.ReplaceAllString(text, "")
	isInlinedFile := bundlerSettings.MatchString(file) && inliningOption.MatchString(text)
	add := func(name string, offset int, required, inlined bool) {
		reads = append(reads, Variable{
			Name:     name,
			At:       lineAtOffset(file, text, offset),
			Required: required && !auxiliaryCode.MatchString(file),
			inlined:  inlined || isInlinedFile,

			hasDefault: nameWithDefault.MatchString(text[offset:]),
		})
	}

	for _, f := range readForms {
		applies := slices.Contains(strings.Fields(f.suffixes), path.Ext(file)) && strings.Contains(text, f.hint)
		if !applies || (f.hint == "${" && !springSettings.MatchString(file)) {
			continue
		}

		for _, at := range f.pattern.FindAllStringSubmatchIndex(text, maxReadsPerFile) {
			rest := text[max(at[4], 0):max(at[5], 0)]
			name := text[at[2]:at[3]]
			isGuarded := strings.Contains(text[:at[0]], "if (process.env."+name+")")
			add(name, at[2], f.required != nil && f.required.MatchString(rest) && !isGuarded, f.inlined)
		}
	}

	if strings.Contains(text, ".env") || strings.Contains(text, "$env/") {
		for _, at := range namesInBraces.FindAllStringSubmatchIndex(text, maxReadsPerFile) {
			isStatic := at[4] >= 0
			for _, name := range firstName.FindAllStringSubmatch(text[at[2]:at[3]], -1) {
				add(name[1], at[0], isStatic, isStatic)
			}
		}
	}

	return reads
}

const maxReadsPerFile = 300

// pageFiles returns the components of web pages that Search leaves out, within limits of their own.
func (p *Project) pageFiles() (names []string) {
	bytesLeft := int64(2 * maxSearchedBytes)
	for _, name := range p.Files {
		if len(names) == maxSearchedFiles || bytesLeft <= 0 {
			break
		}
		if !pageFile.MatchString(name) || ignoredCode.MatchString(name) {
			continue
		}

		if info, err := fs.Stat(p.fsys, name); err == nil && info.Size() <= maxFileSize {
			names = append(names, name)
			bytesLeft -= info.Size()
		}
	}

	return names
}

// contains reports whether a file of the project belongs to the program.
func (d *Description) contains(file string) bool {
	return d.Folders == nil ||
		slices.ContainsFunc(d.Folders, func(dir string) bool { return dir == "." || strings.HasPrefix(file, dir+"/") })
}

// Folder returns the program's own folder, relative to the project.
func (d *Description) Folder() string {
	if d.Folders == nil {
		return "."
	}
	return d.Folders[0]
}
