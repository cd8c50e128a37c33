//go:build integration || matrix

package compat

import (
	"os"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

func TestMain(m *testing.M) { os.Exit(kubetest.Run(m)) }
