package mirrors

import (
	"encoding/pem"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"software.sslmate.com/src/go-pkcs12"
)

type texts = map[string]string

// read returns the settings of a host whose root is its home folder too. In variables, ROOT stands for it.
func read(t testing.TB, files texts, env ...string) (*Settings, error) {
	root := t.TempDir()
	fsys := fstest.MapFS{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	if err := os.CopyFS(root, fsys); err != nil {
		t.Fatal(err)
	}

	for n := range env {
		env[n] = strings.ReplaceAll(env[n], "ROOT", root)
	}

	return Read(t.Context(), Host{Env: append(env, "HOME="+root), Root: root}, root)
}

func TestWhatABuildGets(t *testing.T) {
	for name, c := range map[string]struct {
		files                     texts
		env                       []string
		has, lacks, masked, local []string
	}{
		"nothing": {
			env:   []string{"AWS_SECRET=x", "PIP_FIND_LINKS=/wheels", "PIP_NO_INDEX=1", "GOPROXY=off"},
			lacks: []string{"export"},
		},
		"proxy": {
			env: []string{"HTTPS_PROXY=ann:p%40ss@localhost:3128", "no_proxy=.corp"},
			has: []string{
				"export https_proxy=http://ann:p%40ss@localhost:3128",
				"export NO_PROXY=.corp", "<password>p@ss</password>",
				"<nonProxyHosts>corp|*.corp<", "-Dhttps.proxyPort=3128",
			},
			masked: []string{"p@ss", "p%40ss"}, local: []string{"localhost:3128"},
		},
		"pip": {
			files: texts{
				"etc/pip.conf": "[global]\nindex-url = https://old/\ntimeout = 60\ntarget = /host\n",
				".config/pip/pip.conf": "\ufeff[global]\r\nindex_url: https://ann:secret@pypi.corp/simple\r\n" +
					"extra-index-url =\r\n  https://a/\r\n  # no\r\n  file:///host\r\n[freeze]\r\nretries = 77\r\n",
				".netrc": "machine github.com login x password private\n" +
					"machine a\n login bob\n password word\ndefault login y password private",
			},
			env: []string{"PIP_TIMEOUT=5", "POETRY_PYPI_TOKEN_PYPI=private", "POETRY_HTTP_BASIC_A_PASSWORD=poem"},
			has: []string{
				"PIP_INDEX_URL=https://ann:secret@pypi.corp/simple",
				"PIP_EXTRA_INDEX_URL=https://a/\n", "PIP_TIMEOUT=5",
				"PIPENV_PYPI_MIRROR=https://ann", "[ -e uv.lock ] ||", "machine a login bob password word",
				"machine pypi.corp login ann password secret", "POETRY_HTTP_BASIC_A_PASSWORD=poem",
			},
			lacks: []string{"/host", "private", "old", "77"}, masked: []string{"secret", "word", "poem"},
		},
		"passwords that are not escaped": {
			env: []string{
				"PIP_INDEX_URL=https://ann:a^b{c@pypi.corp/simple",
				"npm_config_registry=https://bob:100%sure@npm.corp/@a/",
				"http_proxy=http://eve:p#s/s@localhost:3128",
			},
			has: []string{
				"PIP_INDEX_URL=https://ann:a^b{c@pypi.corp/simple", "machine pypi.corp login ann password a^b{c",
				`registry="https://bob:100%sure@npm.corp/@a/"`, "machine npm.corp login bob", "<password>p#s/s<",
			},
			masked: []string{"a^b{c", "100%sure", "p#s/s"}, local: []string{"localhost:3128"},
		},
		"tokens": {
			files: texts{
				".m2/settings.xml": `<settings><mirrors><mirror><id>a</id><url>https://a/</url></mirror></mirrors>
<servers><server><id>a</id><configuration><httpHeaders>
<property><name>Private-Token</name><value> first </value></property>
<property><name>Authorization</name><value>Bearer second</value></property>
</httpHeaders></configuration></server></servers></settings>`,
			},
			env: []string{"PIP_INDEX_URL=https://third:@b/", "GOPROXY=https://fourth@c"},
			has: []string{"<value> first </value>"}, masked: []string{"first", "second", "third", "fourth"},
		},
		"uv": {
			files: texts{
				".config/uv/uv.toml": "cache-dir = '/host'\n[[index]]\nname = 'a'\nurl = 'https://a/'\ndefault = true\n",
			},
			has: []string{"a=https://a/"}, lacks: []string{"/host"},
		},
		"npm": {
			files: texts{
				".npmrc": "registry=https://old/\n@a:registry = \"https://a/\" \n//npm.corp/:_authToken=${TOKEN} ; why\n" +
					"prefix=/host\nnodedir=/host\nignore-scripts=true\n",
			},
			env: []string{"TOKEN=secret", "npm_config_registry=https://npm.corp/all/", "NPM_CONFIG_CACHE=/host"},
			has: []string{
				`registry="https://npm.corp/all/"`, `@a:registry="https://a/"`, `//npm.corp/:_authToken="secret"`,
				"COREPACK_NPM_REGISTRY=https://npm.corp/all\n",
				"COREPACK_NPM_TOKEN=secret", "YARN_NPM_AUTH_TOKEN=secret",
				"always-auth=true",
			},
			lacks: []string{"/host", "old", "ignore"}, masked: []string{"secret"},
		},
		"the token of npm goes to no other registry": {
			files: texts{".npmrc": "registry=https://a/\n//a/:_authToken=secret\n"},
			env:   []string{"COREPACK_NPM_REGISTRY=https://b"},
			lacks: []string{"COREPACK_NPM_TOKEN"},
		},
		"go": {
			files: texts{
				".config/go/env": "GOPROXY=file:///host,go.corp|http://[::1]:3000,direct\nGOPRIVATE=a\nGOFLAGS=-race\n",
			},
			env:   []string{"GOPRIVATE=b", "GOPATH=/host"},
			has:   []string{"https://go.corp|http://[::1]:3000,direct", "GOPRIVATE=b"},
			lacks: []string{"/host", "race"},
			local: []string{"[::1]:3000"},
		},
		"maven": {
			files: texts{
				"pom.xml": "<project><repositories><repository><id>own</id></repository></repositories></project>",
				".m2/settings.xml": `<?xml version="1.0" encoding="ISO-8859-1"?><settings xmlns="http://maven.apache.org/SETTINGS/1.0.0">
<localRepository>/host</localRepository>
<mirrors><mirror><id>corp</id><url>https://maven.corp/</url><mirrorOf>*</mirrorOf></mirror></mirrors>
<servers><server><id>corp</id><username>ann</username><password>${env.WORD}</password></server>
<server><id>own</id><password>second</password></server><server><id>deploy</id><password>private</password></server></servers>
<profiles><profile><id>p</id><properties><gpg.passphrase>private</gpg.passphrase></properties></profile></profiles></settings>`,
			},
			env: []string{"WORD=a<b&c"},
			has: []string{
				"<url>https://maven.corp/<", "a&lt;b&amp;c", "second",
				"MVNW_REPOURL=https://maven.corp\n", "init.gradle",
			},
			lacks: []string{"/host", "private"}, masked: []string{"a<b&c", "second"},
		},
	} {
		s, err := read(t, c.files, c.env...)
		if err != nil {
			t.Fatal(name, err)
		}

		script := s.renderScript("/in")
		for _, part := range slices.Concat(c.has, c.lacks) {
			if want := slices.Contains(c.has,
				part); strings.Contains(strings.ReplaceAll(script, "'", ""), part) != want {
				t.Errorf("%s: want %q: %v\n%s", name, part, want, script)
			}
		}

		for _, credential := range c.masked {
			if !slices.Contains(s.Credentials, credential) {
				t.Errorf("%s: %q is not among %q", name, credential, s.Credentials)
			}
		}

		if !slices.Equal(s.Loopback, c.local) {
			t.Errorf("%s: on loopback are %q", name, s.Loopback)
		}
	}
}

func TestABrokenFileIsNamedWithoutItsContent(t *testing.T) {
	for _, name := range []string{".m2/settings.xml", ".config/uv/uv.toml"} {
		_, err := read(t, texts{name: "<settings>&secret"})
		if err == nil || !strings.Contains(err.Error(), name+" is not valid") ||
			strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCertificatesTravelOnceAndWithoutKeys(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	server.Close()

	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: []byte("key")}))
	s, err := read(t, texts{"own.pem": key + text, "etc/ssl/cert.pem": text}, "NODE_EXTRA_CA_CERTS=ROOT/own.pem")
	if err != nil {
		t.Fatal(err)
	}

	files, err := s.Files("/in")
	if got := string(files[pemFile]); err != nil || got != "\n"+text {
		t.Errorf("the bundle is %q, %v", got, err)
	}

	if certs, err := pkcs12.DecodeTrustStore(files[storeFile], storePassword); len(certs) != 1 ||
		!certs[0].Equal(server.Certificate()) {
		t.Errorf("the trust store has %d certificates, %v", len(certs), err)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add("[global]\nindex-url = https://a:b@c/\n d\nregistry='https://a@b/'\nca[]=\"\nmachine c login a password b macdef x\nGOPROXY=a.b|")

	f.Fuzz(func(t *testing.T, text string) {
		parsePipConf(text, "global")
		parseNetrc(text)

		s := &Settings{exports: texts{}}
		values := parseNpmrc(text)
		s.deriveFromNpm(values)
		if kept := s.recordMirrors(text); len(kept) > 0 && !strings.Contains(text, "//") {
			t.Errorf("%q is no address of a server", text)
		}
	})
}
