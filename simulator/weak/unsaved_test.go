package weak

import (
	"os"
	"testing"
)

func TestWritesThatAreOnlyInMemory(t *testing.T) {
	const recent, command = "recent writes lost: db", "redis:7\ncommand = "
	for recipe, want := range map[string]string{
		"redis:7-alpine":  recent,
		"valkey/valkey:8": recent,
		"postgres":        "",
		"bitnami/redis":   "",

		command + "--appendonly no":  recent,
		command + "--appendonly yes": "",
		command + "/etc/redis.conf":  recent + " (?)",
		command + `["--save", ""]`:   "data lost: db",

		command + `["--appendonly", "yes"]`:         "",
		"bitnami/redis\nenv.REDIS_AOF_ENABLED = no": recent,
		"eclipse-mosquitto:2":                       recent + " (?)",
	} {
		r := analyze(t, shop(t, Options{}, composed("", recipe+"\nvolumes = data:/data")...))
		seen := 0
		for _, l := range r.Losses {
			if !l.Loses(SinceSave) {
				continue
			}

			seen++

			if l.DataWords().String() != want || !l.Weak() || r.Notes(l)[0] != l.Data[0].durabilityAdvice() {
				t.Errorf("%q: %s: %s, %v", recipe, l.Title(), l.DataWords(), r.Notes(l))
			}
		}

		if want != "" && seen != 2 {
			t.Errorf("%q: %d losses, want those of the process and of the machine", recipe, seen)
		}
	}
}

func TestRecipesWithAnAppendOnlyFileKeepWrites(t *testing.T) {
	for _, sample := range []string{"openpaas", "stream"} {
		for at, st := range read(t, os.DirFS("../../samples/"+sample), Options{}).stores {
			if st.unsaved != "" && st.unsaved != MosquittoAutosave {
				t.Errorf("%s: %s: %s", sample, at, st.unsaved)
			}
		}
	}
}
