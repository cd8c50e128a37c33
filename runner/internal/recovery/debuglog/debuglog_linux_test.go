package debuglog

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// sink keeps what it takes, once it may.
type sink struct {
	bytes.Buffer
	may  chan struct{}
	gaps int
}

func (s *sink) Take(piece []byte) { <-s.may; s.Write(piece) }
func (s *sink) Gap()              { s.gaps++ }

// open returns a log, and its other end as a runtime opens it.
func open(t *testing.T, r Reader, file io.Writer) (*Log, *os.File) {
	t.Helper()
	l, err := Open(filepath.Join(t.TempDir(), "log"), r, file)
	if err != nil {
		t.Fatal(err)
	}
	writer, err := os.OpenFile(strings.TrimPrefix(l.Env()[1], "TF_LOG_PATH="), os.O_CREATE|os.O_RDWR|os.O_APPEND|syscall.O_NOCTTY, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	return l, writer
}

func TestEveryByteArrivesUnchanged(t *testing.T) {
	var sent, file bytes.Buffer
	for i := range 100_000 {
		sent.WriteByte(byte(i))
	}
	got := &sink{may: make(chan struct{})}
	close(got.may)
	l, writer := open(t, got, &file)
	if _, err := writer.Write(sent.Bytes()); err != nil {
		t.Fatal(err)
	}
	writer.Close()
	l.Close()
	if !bytes.Equal(got.Bytes(), sent.Bytes()) || !bytes.Equal(file.Bytes(), sent.Bytes()) || got.gaps > 0 {
		t.Errorf("of %d bytes, %d were read with %d gaps, and %d copied", sent.Len(), got.Len(), got.gaps, file.Len())
	}
}

func TestSlowReaderLosesWhatItCannotKeep(t *testing.T) {
	got := &sink{may: make(chan struct{})}
	l, writer := open(t, got, io.Discard)
	if _, err := writer.Write(make([]byte, 3*maxChunks*chunkSize)); err != nil { // it would never return if the reader held it up
		t.Fatal(err)
	}
	close(got.may)
	if _, err := writer.Write(make([]byte, maxChunks*chunkSize)); err != nil {
		t.Fatal(err)
	}
	writer.Close()
	l.Close()
	if got.gaps == 0 || got.Len() > 3*maxChunks*chunkSize {
		t.Errorf("%d bytes were kept, with %d gaps", got.Len(), got.gaps)
	}
}

func TestDeadReaderFailsTheWrite(t *testing.T) {
	l, writer := open(t, &sink{}, io.Discard)
	defer writer.Close()
	l.master.Close() // as the end of the process does
	if _, err := writer.Write(make([]byte, 2<<20)); err == nil {
		t.Error("the write has succeeded")
	}
	l.Close()
}

func TestSealedLogTakesNoNewWriter(t *testing.T) {
	got := &sink{may: make(chan struct{})}
	close(got.may)
	l, writer := open(t, got, io.Discard)
	l.Seal()
	if err := os.WriteFile(l.link, []byte("inner"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := writer.WriteString("outer"); err != nil {
		t.Fatal(err)
	}
	writer.Close()
	l.Close()
	if got.String() != "outer" {
		t.Errorf("the log is %q", got.String())
	}
}
