package settings

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// imageTexts describes the keys of an image, by name.
func imageTexts() map[string]i18n.Text {
	return map[string]i18n.Text{
		image.KeyImage:               "The container image that the component is. With `build`, a tag for the result.",
		image.KeyBuild:               "The folder that the image is built from, relative to the project.",
		image.KeyDockerfile:          "The Dockerfile, relative to the folder of the build.",
		image.KeyTarget:              "The stage of the Dockerfile to build.",
		image.KeyBuildNetwork:        "The network of the build.",
		image.KeyBuildFiles:          "Which files the build gets: what git sees, or what .dockerignore leaves.",
		image.KeyBuildMirrors:        "Whether your mirrors, proxy and certificates apply in the build.",
		image.KeyBuildBuilder:        "What builds the image: a Dockerfile, or your program railpack or pack.",
		image.KeyBuildAfter:          "Components whose images are built first.",
		image.KeyBuildPass:           "Arguments of the build whose values come from the shell or `.env`.",
		image.KeyBuildArg:            "An argument of the build.",
		image.KeyBuildSecret:         "A secret of the build: `file:PATH` or `env:NAME`.",
		image.KeyBuildContext:        "A further context of the build: a folder, a URL or `component:NAME`.",
		image.KeyPlatform:            "The platform of the image, such as `linux/amd64`.",
		image.KeyEntrypoint:          "Replaces the entry point of the image, and its command. No shell reads it.",
		image.KeyCommand:             "Replaces the command of the image: words, or a JSON array. No shell reads it.",
		image.KeyWorkdir:             "Replaces the working folder of the image.",
		image.KeyEnv:                 "A variable of the program. `${NAME}` comes from the shell or `.env`.",
		image.KeyEnvFiles:            "Files with variables of the program. `optional:` allows one to be missing.",
		image.KeyEnvPass:             "Variables whose values come from the shell or `.env`.",
		image.KeyEnvDefaults:         "Variables whose `env.NAME` line is a default, so that a value in `env-files` wins.",
		image.KeyBuildPublic:         "Passes public variables, such as `VITE_API_URL`, to the build.",
		image.KeyEnvLiteral:          "Variables whose values are text, so that `{{name}}` in them is not filled in.",
		image.KeyVariableFiles:       "Files with values for interpolation, after the shell and `.env`.",
		image.KeyStopSignal:          "Replaces the stop signal of the image.",
		image.KeyTTY:                 "Whether the program has a terminal.",
		image.KeyStdin:               "Whether the input of the program stays open.",
		image.KeyHealth:              "Replaces the health check of the image: a shell command, a JSON array, or `none`.",
		image.KeyHealthInterval:      "The time between two health checks.",
		image.KeyHealthTimeout:       "The time limit of a health check.",
		image.KeyHealthRetries:       "How many health checks in a row have to fail.",
		image.KeyHealthStartPeriod:   "How long after the start failed health checks do not count.",
		image.KeyHealthStartInterval: "The time between two health checks in the start period.",
		image.KeyFile:                "A file that is written before the start: `file:PATH`, `env:NAME` or `text:CONTENT`.",
		image.KeyFileOwner:           "The owner of that file: `USER` or `USER:GROUP`.",
		image.KeyFileMode:            "The mode of that file, such as `0440`.",
		image.KeyStartAfter:          "Imported components that only have to run, not to be ready.",
		image.KeyWeb:                 "The port of the container that should serve HTTP. A path may follow: `8000/health`.",
		image.KeyWebHost:             "The host name that visitors use, for the check of `web`. The default is `127.0.0.1`.",
		image.KeyLocalhost:           "Ports of `localhost` in the container that lead to other machines: `5432:db:5432`.",
		image.KeyWatch: "What a save does in a lab, as in Compose: `sync+restart ./src:/app/src`, " +
			"`rebuild ./lib`, `ignore ./docs`.",
		image.KeyWatchInclude:   "Patterns of the only files that the rule of this name takes.",
		image.KeyWatchIgnore:    "Patterns of the files that the rule of this name leaves out.",
		image.KeyWatchSetup:     "Whether a save may run the start script again.",
		image.KeyWatchExec:      "The command of the rule `sync+exec` of this name.",
		image.KeyFailureAction:  "What happens when a release that replaces it fails: `rollback` or `pause`.",
		image.KeyDevDockerfile:  "The Dockerfile of a lab with live reload, in place of `build.dockerfile`.",
		image.KeyDevTarget:      "The stage of the Dockerfile for a lab with live reload.",
		image.KeyDevCommand:     "The development server, which a lab with live reload runs in place of `command`.",
		image.KeyDevEnv:         "A variable that only a lab with live reload sets.",
		image.KeyDevRebuild:     "Files and folders whose saves need a build, although a development server runs.",
		image.KeyTestDockerfile: "The Dockerfile for the tests. The default is that of a lab with live reload.",
		image.KeyTestTarget:     "The stage of the Dockerfile for the tests.",
		image.KeyTestCommand:    "The command that `roboconf test --lab` runs.",
		image.KeyTestWorkdir:    "The folder in which the tests run. The default is that of the program.",
		image.KeyTestEnv:        "A variable that only the tests get.",
		image.KeyTestDatabase:   "The database of the tests: `separate`, `runner` if they create their own, or `lab`.",
		image.KeyPorts:          "Published ports, as in Compose: `8080:80`.",
		image.KeyVolumes:        "Mounts and volumes, as in Compose: `./src:/app`, `data:/var/lib/db`.",
		image.KeyHostname:       "The host name in the container.",
		image.KeyAliases:        "More names by which other containers reach it, separated by commas.",
		image.KeyVolume:         "Where a named volume has its data: `external`, `name=NAME`, `driver=DRIVER`, `option.KEY=VALUE`.",
		image.KeyLabel:          "A label of the container.",
		image.KeyOption:         "An option of the container, such as `option.memory = 512m`.",

		image.KeyNetworks:         "The networks that the container joins, separated by commas. Without this key: `default`.",
		image.KeyNetwork:          "The settings of a network: `internal`, `external`, `name=`, `subnet=`, `alias=`, `address=`.",
		image.KeyNetworkMode:      "`none` for no network; `service:COMPONENT` or `container:NAME` to share that of another container.",
		image.KeyCapDrop:          "The capabilities that the program does not get, or `ALL`.",
		image.KeyProcessOne:       "Whether the program is process 1 of its container, as s6-overlay requires.",
		image.KeyPostStart:        "A command that runs in the container after each start of the program.",
		image.KeyPostStartUser:    "The user that runs the command of this name.",
		image.KeyPostStartWorkdir: "The working directory of the command of this name.",
		image.KeyPostStartEnv:     "More variables for the command of this name, as a list of `NAME=VALUE`.",
	}
}

// imageKeys returns the keys that describe an image. Until the file has an image, it returns only the two keys that
// name or build an image.
func imageKeys(hasImage bool) (list []keyDoc) {
	texts := imageTexts()
	for _, k := range image.Keys() {
		if name, _, _ := strings.Cut(k.Name, "<"); hasImage || name == image.KeyImage || name == image.KeyBuild {
			list = append(list, keyDoc{name: k.Name, snippet: "${1:value}", doc: texts[name]})
		}
	}
	return list
}
