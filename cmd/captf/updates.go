package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/journal"
)

// updateRecord has the cut-off updates and actions of one state.
type updateRecord interface {
	read(context.Context) (approval.Ledger, error)
	dismiss(ctx context.Context, addresses []string) error
}

type updatesInCluster struct {
	store  store.Store
	suffix string
}

func (u updatesInCluster) read(ctx context.Context) (approval.Ledger, error) {
	return u.store.Approvals(ctx, u.suffix)
}

func (u updatesInCluster) dismiss(ctx context.Context, addresses []string) error {
	return u.store.DismissUpdates(ctx, u.suffix, addresses)
}

type updatesInFile struct{ file journal.File }

func updatesBeside(journalFile string) updatesInFile {
	return updatesInFile{journal.File(approval.FileName(strings.TrimSuffix(journalFile, ".journal")))}
}

func (u updatesInFile) load(ctx context.Context) (record approval.Ledger, version string, err error) {
	data, version, err := u.file.Load(ctx)
	if err != nil {
		return record, "", err
	}
	record, err = approval.Decode[approval.Ledger](data)
	if err != nil {
		return record, "", fmt.Errorf("%s: %w", u.file, err)
	}
	return record, version, nil
}

func (u updatesInFile) read(ctx context.Context) (approval.Ledger, error) {
	record, _, err := u.load(ctx)
	return record, err
}

func (u updatesInFile) dismiss(ctx context.Context, addresses []string) error {
	record, version, err := u.load(ctx)
	if err != nil {
		return err
	}
	record.Dismiss(addresses...)
	_, err = u.file.Swap(ctx, version, record.Stored())
	return err
}
