package dockerfile

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// stepsOf returns the steps for a project in which one file or the argument V has changed.
func stepsOf(text, changed string) *Steps {
	files := map[string]string{"requirements.txt": "1", "pom.xml": "1", "app.py": "1", "run.sh": "1"}
	o := Settings{}
	in := Inputs{Varies: func(image string) bool { return image == "built" }}

	if changed == "V" {
		o.Args = map[string]string{"V": "2"}
	} else if changed != "" {
		files[changed] = "2"
	}

	for _, name := range slices.Sorted(maps.Keys(files)) {
		in.Files = append(in.Files, Input{Name: name, Sum: func() string { return files[name] }})
	}

	return NewSteps(text, o, in)
}

func resumeAfter(before, after, changed string) Resumed {
	images := map[string]string{}
	for _, c := range stepsOf(before, "").Checkpoints() {
		images[c.Key] = "kit"
	}
	return stepsOf(after, changed).Resume(func(key string) string { return images[key] })
}

func TestABuildResumesWhereItsInputsAreTheSame(t *testing.T) {
	const (
		pip   = "RUN pip install -r requirements.txt"
		usual = "FROM a|RUN x|COPY requirements.txt .|" + pip + "|COPY . ."
		whole = "FROM a|WORKDIR /app|COPY . .|" + pip
		maven = "FROM a|COPY . .|RUN --mount=type=cache,target=/m mvn package"
		two   = "FROM a AS b|COPY app.py .|RUN x|FROM c|RUN y|COPY --from=b / /|RUN z"
	)

	for _, c := range []struct{ text, changed, want string }{ // "" for the same text
		{usual, "app.py", "FROM kit||||COPY . ."},
		{usual, "requirements.txt", "FROM kit||COPY requirements.txt .|" + pip + "|COPY . ."},
		{whole, "", "FROM kit|||"},
		{whole, "app.py", "FROM kit||COPY . .|"},
		{whole, "new.py", "FROM kit||COPY . .|"},
		{whole, "requirements.txt", ""},
		{whole + " && chmod +x run.sh", "app.py", ""},
		{whole + " .", "app.py", ""},
		{maven, "app.py", strings.Replace(maven, "=/m", "=/m,from=kit,source=/m", 1)},
		{maven, "pom.xml", ""},
		{two, "run.sh", "FROM kit AS b|||FROM kit|||"},
		{two, "app.py", "FROM a AS b|COPY app.py .|RUN x|FROM kit||COPY --from=b / /|RUN z"},
		{"FROM a|RUN x|ARG V|RUN y", "V", "FROM kit||ARG V|RUN y"},
		{"ARG V=1|FROM a:$V|RUN x", "V", ""},
		{"FROM a AS b|ARG V=1|FROM b|CMD c|RUN <<E|x|E", "", "FROM a AS b|ARG V=1|FROM kit|ARG V=1|CMD c||"},
		{"FROM a AS b|ARG V=1|FROM b|ARG V=2|RUN x", "", "FROM a AS b|ARG V=1|FROM kit|ARG V=1|ARG V=2"},
		{"FROM a|ARG V=1|ENV V=v$V|RUN x|COPY . $V", "", "FROM kit||||COPY . $V"},
		{"FROM a|ARG V=1|RUN x|ENV V=v$V", "", "FROM kit|ARG V=1||ENV V=v$V"},
		{"FROM a|RUN --mount=target=/s x", "app.py", ""},
		{"FROM a|COPY $X .|RUN x", "app.py", ""},
		{"FROM built|RUN x", "", ""},
		{"FROM a|COPY --from=built / /|RUN x", "", ""},
	} {
		text := strings.ReplaceAll(c.text, "|", "\n")

		if c.want == "" {
			c.want = c.text
		}

		if got := strings.ReplaceAll(resumeAfter(text, text, c.changed).Text, "\n", "|"); got != c.want {
			t.Errorf("%s, after a change of %q:\n got %s\nwant %s", c.text, c.changed, got, c.want)
		}
	}
}

func TestCommentsDoNotChangeACheckpoint(t *testing.T) {
	if r := resumeAfter("FROM a\n# one\nRUN x", "# un\nFROM a\r\nRUN x\r\n\n# deux\n", ""); r.Left != nil {
		t.Errorf("%+v", r)
	}
}

func TestACheckpointHasTheFolderOfACache(t *testing.T) {
	const text = "FROM a\nRUN --mount=type=cache,target=/c x\nRUN y"
	if got := stepsOf(text, "").Checkpoints()[0].Dockerfile(text); got != "FROM a\nRUN  mkdir -p /c || :; x\n" {
		t.Errorf("%q", got)
	}
}

func FuzzResumeKeepsTheLines(f *testing.F) {
	f.Add("ARG V\nFROM a AS b\nWORKDIR /a\nCOPY . .\nRUN --mount=type=cache,target=/c npm ci\nFROM b\nCOPY --from=b a b")
	f.Add("FROM a\nRUN --mount=from=1 x\nFROM b\nRUN --mount=from=0 y")

	f.Fuzz(func(t *testing.T, text string) {
		for _, c := range stepsOf(text, "").Checkpoints() {
			c.Dockerfile(text)
		}

		if got := resumeAfter(text, text, "app.py").Text; strings.Count(got, "\n") != strings.Count(text, "\n") {
			t.Errorf("%q", got)
		}
	})
}
