package api

import (
	"slices"
	"testing"
	"time"
)

func TestEndpoints(t *testing.T) {
	const published = "10.0.0.1:3306->3306 10.0.0.1:53->53/udp 10.0.0.1:80->80 127.0.0.1:8081->80 [::1]:443->443 wrong"
	want := []string{"10.0.0.1:3306", "10.0.0.1:53/udp", "http://10.0.0.1/", "http://127.0.0.1:8081/", "https://[::1]/"}
	got := PublishedEndpoints(published)
	if !slices.Equal(got, want) || MainEndpoint(got) != want[2] || MainEndpoint(got[:2]) != want[0] {
		t.Errorf("%q; the main one is %q", got, MainEndpoint(got))
	}
}

// What machines share is told once, with the time of each.
func TestWaiting(t *testing.T) {
	now := time.Now()
	var w Waiting
	for i, path := range []string{"/a", "/b", "/c", "/d", "/e"} {
		since := now.Add(-time.Duration(i) * 41 * time.Second)
		w.Add(path, &Progress{Activity: "booting", Since: since, Problem: "no way", Console: []string{"login:"}}, i < 2)
	}
	w.Add("/f", &Progress{Activity: "running recipes", Since: now.Add(-200 * time.Minute)}, false)
	w.Add("/g", nil, true)
	got := slices.Concat(w.Activities(now), slices.Concat(w.Troubles()...), []string{w.Costs()})
	want := []string{
		"booting: /a 0s, /b 41s, /c 1m22s, /d 2m3s (+1)", "running recipes: /f 3h20m", "/a, /b, /c, /d (+1): no way",
		"the console of /a, /b, /c, /d (+1) ends with:", "  | login:", "3 machines run and cost money: /a, /b, /g",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// The rehearsal of an earlier manager has neither outages nor losses. It is not taken for a harmless plan.
func TestRehearsalOfAnEarlierManager(t *testing.T) {
	r := Rehearsal{Lasts: 200e9, Lost: 2, Steps: []RehearsedStep{{Number: 2, Lasts: 5e9, Healthy: 7, Kept: 9}}}
	want := []string{
		"step 2 stops 2 of 9 instances for about 5s", "! from step 2 on, data may be lost for good",
		"takes about 3 min; times are guesses, see roboconf calibrate",
	}
	if got := r.Lines(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestManyOutages(t *testing.T) {
	r := Rehearsal{Started: 4, Of: 5}
	for i, seconds := range []Span{9, 9, 8, 7, 6, 5} {
		r.Outages = append(r.Outages, Outage{Path: "/" + string(rune('a'+i)), Lasts: seconds * 1e9})
	}
	want := []string{
		"! at the end only 4 of 5 instances are started", "stops for about 9s: /a, /b", "stops for about 8s: /c",
		"stops for about 7s: /d", "stops for up to 6s: /e, /f",
	}
	if got := r.Lines(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}
