package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/journal"
)

func TestDismissForgetsAnUpdateOnlyIfEveryAddressIsKnown(t *testing.T) {
	file := filepath.Join(t.TempDir(), "default.journal")
	stored := filepath.Join(filepath.Dir(file), "default.approvals")
	var record approval.Ledger
	record.NoteDoubt("vm.a", approval.Unchecked)
	record.NoteDoubt("vm.b", approval.Unchecked)
	if err := os.WriteFile(stored, record.Stored(), 0o600); err != nil {
		t.Fatal(err)
	}
	dismiss := func(addresses ...string) error {
		return (&recoverEdits{dismiss: addresses}).record(t.Context(), &journal.Handle{Store: journal.File(file)}, updatesBeside(file))
	}
	if err := dismiss("vm.a", "vm.typo"); err == nil {
		t.Error("an unknown address was ignored")
	}
	if err := errors.Join(dismiss("vm.a"), dismiss("vm.b")); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(stored); err == nil {
		t.Error("an empty record is left")
	}
}
