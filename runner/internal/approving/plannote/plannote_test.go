package plannote

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestOnlyItsPlanOpensANote(t *testing.T) {
	var stored [][]byte
	for i := range byte(kept + 1) {
		stored = Add(stored, Key{i}.Seal(Note{Suffix: fmt.Sprint("secret", i)}))
	}
	stored = append(Key{2}.Remove(stored), nil, []byte("damaged"))
	for i := range byte(kept + 2) {
		isKept := i != 0 && i != 2 && i <= kept
		if note := (Key{i}).Find(stored...); (note != nil) != isKept || isKept && note.Suffix != fmt.Sprint("secret", i) {
			t.Errorf("plan %d finds %+v", i, note)
		}
	}
	if bytes.Contains(bytes.Join(stored, nil), []byte("secret")) {
		t.Error("a note can be read without its plan")
	}
}

func TestStoredNoteOpens(t *testing.T) {
	key := KeyOf(filetest.Tree(t, map[string]string{"plan": "a plan"}) + "/plan")
	sealed, _ := base64.StdEncoding.DecodeString("ZyrdRD74wAdB+uVpKR0PuV51nraTnX4jCFMeDy4tY11D4yau9yuOIgnXIJGXsmrJkTIkxZeDtzuq+hCAnS1in5vYc6e7N/WnXCkZ4uygb4vwfctJPEUpt/g7Yqysusy/LACIUunB")
	if note := key.Find(sealed); note == nil || note.Suffix != "s" || note.Inputs.All != "a" || note.Inputs.Lasting != "l" || !note.Scope.Destroy {
		t.Errorf("the note is %+v", note)
	}
}

func TestNotesFitIntoASecret(t *testing.T) {
	for size, want := range map[int]int{300: 100, 100 << 10: 6, 600 << 10: 1} {
		var stored [][]byte
		for range 120 {
			stored = Add(stored, make([]byte, size))
		}
		if len(stored) != want {
			t.Errorf("%d notes of %d bytes are kept, want %d", len(stored), size, want)
		}
	}
}
