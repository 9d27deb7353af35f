package terminput

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	uv "github.com/charmbracelet/ultraviolet"
)

// chunk is input that arrives after a pause.
type chunk struct {
	pause time.Duration
	bytes string
}

// script is a terminal in virtual time.
type script struct {
	chunks    []chunk
	elapsed   time.Duration
	lastInput time.Duration // when the previous chunk arrived
}

func (s *script) now() time.Time { return time.Unix(0, 0).Add(s.elapsed) }

func (s *script) await(timeout time.Duration) bool {
	if len(s.chunks) == 0 || s.lastInput+s.chunks[0].pause > s.elapsed+timeout {
		s.elapsed += timeout
		return false
	}

	s.elapsed = max(s.elapsed, s.lastInput+s.chunks[0].pause)
	return true
}

func (s *script) Read(p []byte) (int, error) {
	if len(s.chunks) == 0 {
		return 0, io.EOF
	}

	s.lastInput += s.chunks[0].pause
	s.elapsed = max(s.elapsed, s.lastInput)

	n := copy(p, s.chunks[0].bytes)
	s.chunks[0] = chunk{bytes: s.chunks[0].bytes[n:]}
	if s.chunks[0].bytes == "" {
		s.chunks = s.chunks[1:]
	}

	return n, nil
}

// play returns the result of each read that has one, with the time since the start. The program is busy for the given
// time after each read.
func play(t *testing.T, busy time.Duration, chunks ...chunk) (reads []string, times []time.Duration) {
	t.Helper()
	s := &script{chunks: slices.DeleteFunc(slices.Clone(chunks), func(c chunk) bool { return c.bytes == "" })}
	r := &reader{source: s, now: s.now}

	for buffer := make([]byte, 4096); ; s.elapsed += busy {
		n, err := r.Read(buffer)
		if err != nil {
			return reads, times
		}

		if len(r.ready) > 0 {
			t.Fatalf("%q is left until the terminal has more input", r.ready)
		}

		if n > 0 {
			reads = append(reads, string(buffer[:n]))
			times = append(times, s.elapsed)
		}
	}
}

func wantReads(t *testing.T, chunks []chunk, want ...string) {
	t.Helper()
	if got, _ := play(t, 0, chunks...); !slices.Equal(got, want) {
		t.Errorf("%v is read as %q, want %q", chunks, got, want)
	}
}

var sequences = []string{
	"\x1b[<65;12;5M", "\x1b[<0;3;4m", "\x1b[A", "\x1b[1;5C", "\x1b[15;2~", "\x1b[27;5;13~", "\x1b[97;5u", "\x1b[I",
	"\x1bOP", "\x1bOA", "\x1b[?2026;2$y", "\x1b[?62;4c", "\x1b]11;rgb:0000/0000/0000\a",
	"\x1b]11;rgb:ffff/ffff/ffff\x1b\\", "\x1bP>|tmux 3.5\x1b\\", "\x1bP1+r524742\x1b\\",
}

var rareSequences = []string{"\x1b[M #$", "\x1b[[A", "\x1b[2$", "\x1bO2P", "\x1b_Gi=1;OK\x1b\\", "é", "€", "🙂"}

func TestSequenceWaitsForItsFinalByte(t *testing.T) {
	for _, s := range slices.Concat(sequences, rareSequences) {
		for at := 1; at < len(s); at++ {
			pause := sequenceTimeout
			if s[0] == esc && at == 1 {
				pause = escapeDelay
			} else if s[0] == esc && at == 2 {
				pause = introducerDelay
			}

			wantReads(t, []chunk{{0, "a" + s[:at]}, {pause, s[at:] + "b"}}, "a", s+"b")
		}

		var single []chunk
		for i := range len(s) {
			single = append(single, chunk{escapeDelay, s[i : i+1]})
		}

		wantReads(t, single, s)
	}
}

func TestLateRestAfterEscapeIsNotTyped(t *testing.T) {
	for _, s := range sequences {
		wantReads(t, []chunk{{0, s[:1]}, {time.Second, s[1:]}}, escapeReport, s)
	}
}

func TestEscapeKeyIsQuick(t *testing.T) {
	reads, times := play(t, 0, chunk{0, "\x1b"}, chunk{time.Minute, "a"})
	if reads[0] != escapeReport || times[0] != uv.DefaultEscTimeout {
		t.Errorf("read %q after %v", reads, times)
	}

	var decoder uv.EventDecoder
	_, event := decoder.Decode([]byte(escapeReport))
	if key, ok := event.(uv.KeyPressEvent); !ok || key.Code != uv.KeyEscape || key.Mod != 0 || key.Text != "" {
		t.Errorf("the report is decoded as %#v", event)
	}
}

func TestTypedKeysAreNoSequence(t *testing.T) {
	const typing = 80 * time.Millisecond

	wantReads(t, []chunk{{0, "\x1b"}, {typing, "["}, {typing, "A"}}, escapeReport, "[", "A")
	wantReads(t, []chunk{{0, "\x1b"}, {typing, "OPEN"}}, escapeReport, "OPEN")
	wantReads(t, []chunk{{0, "\x1b"}, {time.Minute, "[A"}}, escapeReport, "[A")
	wantReads(t, []chunk{{0, "\x1b["}, {time.Second, "A"}}, escapeReport+"[", "A")
	wantReads(t, []chunk{{0, "\x1bP"}, {typing, "ort"}}, escapeReport+"Port")
	wantReads(t, []chunk{{0, "\x1bXy\x1b[\r"}}, escapeReport+"Xy"+escapeReport+"[\r")
	wantReads(t, []chunk{{0, "\x1bb\x1b\x7f\x1b\x1b[D"}}, "\x1bb\x1b\x7f\x1b\x1b[D")
}

func TestUnfinishedSequenceDoesNotBlockInput(t *testing.T) {
	for _, begun := range []string{"\x1b[<65;1", "\x1bO2", "\x1b]11;rgb", "\x1bP>|tm"} {
		wantReads(t, []chunk{{0, begun}, {sequenceTimeout + 1, "q"}}, "q")
		wantReads(t, []chunk{{0, begun}, {time.Millisecond, "\x11"}}, "\x11")
		wantReads(t, []chunk{{0, begun}, {time.Millisecond, "\x1b[A"}}, "\x1b[A")
	}

	// Typing does not extend the timeout.
	wantReads(t, []chunk{{0, "\x1b]11;"}, {sequenceTimeout, "a"}, {time.Second, "b"}}, "b")
	wantReads(t, []chunk{{0, pasteStart + "a"}, {pasteTimeout + 1, "\x11"}}, pasteStart+"a", pasteEnd+"\x11")
}

func TestBusyProgramLosesNothing(t *testing.T) {
	flood := strings.Repeat("\x1b[<65;12;5M", 1000) + pasteStart + strings.Repeat("é", 5000) + pasteEnd
	if reads, _ := play(t, time.Minute, chunk{0, flood}); strings.Join(reads, "") != flood {
		t.Errorf("the input has changed: %q", reads)
	}
}

func TestPasteIsUnchanged(t *testing.T) {
	const paste = pasteStart + "a\x1bPb\x1b]0;c\né\x1b[2" + pasteEnd
	for at := len(pasteStart); at < len(paste); at++ {
		reads, _ := play(t, 0, chunk{0, paste[:at]}, chunk{pasteTimeout, paste[at:]})
		if strings.Join(reads, "") != paste || !strings.HasSuffix(reads[len(reads)-1], pasteEnd) {
			t.Errorf("split at %d, it is read as %q", at, reads)
		}
	}
}

func TestLargestReadFits(t *testing.T) {
	begun := "\x1b]1" + strings.Repeat("a", maxHeld-3)
	reads, _ := play(t, 0, chunk{0, begun}, chunk{0, "\a" + strings.Repeat("\x1bX", readSize)})
	if want := begun + "\a" + strings.Repeat(escapeReport+"X", readSize); strings.Join(reads, "") != want {
		t.Errorf("read %q", reads)
	}
}

// Without a pause, the place of a split has no effect. After any input, ^Q gets through.
func FuzzReader(f *testing.F) {
	for i, s := range slices.Concat(sequences, rareSequences, []string{pasteStart + "\x1b[20", "\x1b\x1b]1\x1b"}) {
		f.Add([]byte(s+s), uint(i))
	}

	f.Fuzz(func(t *testing.T, input []byte, at uint) {
		input = input[:min(len(input), maxHeld)]
		at %= uint(len(input) + 1)
		quit := chunk{time.Minute, "\x11"}

		whole, _ := play(t, 0, chunk{0, string(input)}, quit)
		split, _ := play(t, 0, chunk{0, string(input[:at])}, chunk{0, string(input[at:])}, quit)
		if strings.Join(whole, "") != strings.Join(split, "") {
			t.Fatalf("whole: %q, split: %q", whole, split)
		}

		out := strings.Join(whole, "")
		inPaste := strings.LastIndex(out, pasteStart) > strings.LastIndex(out, pasteEnd)
		if !strings.HasSuffix(out, quit.bytes) || inPaste {
			t.Fatalf("^Q is lost in %q", out)
		}
	})
}
