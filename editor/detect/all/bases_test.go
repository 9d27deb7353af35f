package all_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect"
)

func TestBasesThatCanBuild(t *testing.T) {
	ruby := func(version, gem string) texts {
		return texts{"Gemfile": "ruby '" + version + "'\ngem 'puma'\ngem '" + gem + "'\n", "config.ru": ""}
	}
	php := func(version, assets string) texts {
		files := texts{"composer.json": `{"require": {"php": "` + version + `"}}`, "index.php": ""}
		if assets != "" {
			files["package.json"] = `{"scripts": {"build": "a"}, ` + assets + `}`
		}
		return files
	}
	node := func(version, library string) texts {
		return texts{
			"package.json": `{"engines": {"node": "` + version + `"}, "dependencies": {"` + library + `": "*"}}`,
			"server.js":    "listen()",
		}
	}
	gradle := func(version, script string) texts {
		return texts{
			"build.gradle": "plugins { id 'application' }\n" + script, "src/main/java/A.java": "",
			"gradle/wrapper/gradle-wrapper.jar":        "",
			"gradle/wrapper/gradle-wrapper.properties": "distributionUrl=https://a/gradle-" + version + "-bin.zip",
		}
	}

	const gone, vite = "packages are gone", `"devDependencies": {"vite": "7"}`
	for _, c := range []struct {
		files texts
		want  []string
	}{
		{ruby("3.1.2", "pg"), []string{"FROM ruby:3.1.2 AS", "!apt-get", "ruby-bundler build-essential", "!" + gone}},
		{ruby("3.2.1", "ruby-vips"), []string{"Gemfile: the image of Ruby 3.2.1", "3.2.2 or later"}},
		{ruby("3.2.2", "pg"), []string{"FROM ruby:3.2.2-slim", "apt-get", "!" + gone}},
		{php("^7.4", ""), []string{"composer.json: the image of PHP 7.4", gone}},
		{php("~8.1.0", ""), []string{"FROM php:8.1-apache", "!" + gone}},
		{node("14", "express"), []string{"FROM node:14-slim", "!" + gone}},
		{node("16", "prisma"), []string{"FROM node:16-bookworm-slim"}},
		{node("18.15.x", "prisma"), []string{"FROM node:18.15\n", "!apt-get"}},
		{node("20.2.x", "fluent-ffmpeg"), []string{"the image of Node 20.2"}},
		{node("18", "fluent-ffmpeg"), []string{"FROM node:18-slim", "!" + gone}},
		{
			texts{"requirements.txt": "flask\n", "app.py": "app = Flask(a)", "runtime.txt": "3.6", "Aptfile": "git"},
			[]string{"FROM python:3.6\n", "!apt-get"},
		},

		{php("^8.3", vite), []string{"--global node@22 npm@10"}},
		{php("^8.3", vite+`, "engines": {"node": ">=24"}`), []string{"node@24 npm@11"}},
		{php("^8.3", vite+`, "engines": {"node": "20.11.1"}`), []string{"node@20 "}},
		{php("^8.3", vite+`, "engines": {"node": "21.x"}`), []string{"node@22 ", "with Node 22, and not 21.x"}},
		{php("^8.3", `"devDependencies": {"laravel-mix": "^5.0"}`), []string{"node@16 npm@8"}},

		{gradle("8.14", "JavaLanguageVersion.of(24)"), []string{"temurin:24-jdk", "temurin:25-jre", "!does not run"}},
		{gradle("8.10", "sourceCompatibility = 22"), []string{"temurin:22-jdk", "!does not run"}},
		{gradle("7.1", ""), []string{"temurin:11-jdk", "!does not run"}},
		{gradle("9.1.0", "JavaLanguageVersion.of(25)"), []string{"temurin:25-jdk", "!does not run"}},
		{gradle("8.14", "JavaLanguageVersion.of(25)"), []string{"build.gradle:2: Gradle 8.14", "--gradle-version 9.1.0"}},
		{gradle("8.2", "sourceCompatibility = 21"), []string{"--gradle-version 8.5"}},
		{gradle("9.0.0", "JavaLanguageVersion.of(11)"), []string{"temurin:17-jdk", "raise the toolchain to 17"}},
	} {
		b := describeBuild(t, detect.Choices{}, c.files)
		expectParts(t, b.dockerfile+b.findings, c.want...)
	}
}

func TestBuildsAcceptWhatDevelopmentAccepts(t *testing.T) {
	site := func(script, settings string) texts {
		return texts{
			"package.json": `{"scripts": {"build": "` + script + `", "build-only": "vite build"}, ` +
				`"devDependencies": {"vite": "7"}}`,
			"index.html": "", "tsconfig.app.json": settings,
		}
	}
	locked := func(packages string) texts {
		return texts{
			"package.json": `{"dependencies": {"a": "1"}}`, "server.js": "listen()",
			"package-lock.json": `{"lockfileVersion": 3, "packages": {"": {"dependencies": {"a": "1"}}, ` +
				`"node_modules/a": {"peerDependencies": {"b": "^17 || ^18"}}` + packages + `}}`,
		}
	}

	for _, c := range []struct {
		files texts
		want  []string
	}{
		{site("tsc -b && vite build", `{"noEmit": true}`), []string{"{ npm run build || ", "fail.' && vite build; }"}},
		{site(`run-p type-check \"build-only {@}\" --`, ""), []string{"fail.' && npm run build-only; }"}},
		{site("tsc --noEmit && vite build && node a.js", ""), []string{"RUN npm run build\n"}},
		{locked(`, "node_modules/b": {"version": "18.3.1"}`), []string{"npm ci --no-audit"}},
		{locked(`, "node_modules/b": {"version": "19.0.0"}`), []string{"npm ci --legacy-peer-deps"}},
		{locked(""), []string{"npm ci --legacy-peer-deps"}},
		{locked(`, "node_modules/b": {"version": "19.0.0"}, "node_modules/c": {"peer": true}`), []string{"npm ci --force"}},
		{locked(`, "node_modules/c": {"peer": true}`), []string{"npm install --force", "lacks the indirect dependency b"}},
		{locked(`, "node_modules/b": {"version": "18.3.1", "dependencies": {"c": "1"}}`), []string{
			"npm install --no-audit", "lacks the indirect dependency c",
		}},
		{locked(`, "node_modules/b": {"version": "18.3.1", "optionalDependencies": {"c": "1"}}`), []string{
			"npm install --no-audit", "lacks the indirect dependency c",
		}},
		{locked(`, "node_modules/b": {"version": "18.3.1", "dependencies": {"c": "1"}, "bundleDependencies": ["c"]}`), []string{
			"npm ci --no-audit", "!lacks",
		}},
	} {
		b := describeBuild(t, detect.Choices{}, c.files)
		expectParts(t, b.dockerfile+b.findings, c.want...)

		earlier := describeBuild(t, detect.Choices{EarlierModel: true}, c.files)
		expectParts(t, earlier.dockerfile, "!vite build", "!build-only", "!--force", "!--legacy")
	}
}
